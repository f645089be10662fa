//! The names of the functions and methods of drivers and ORMs. Without types, only a name shows a query.

/// The functions of sqlx that `bind` continues.
pub(crate) fn begins_sqlx_query(function: &str) -> bool {
    matches!(function, "query" | "query_as" | "query_scalar")
}

/// The methods that run a query of sqlx on their argument.
pub(crate) fn runs_sqlx_query(method: &str) -> bool {
    matches!(method, "execute" | "fetch" | "fetch_all" | "fetch_one" | "fetch_optional")
}

/// The functions that make a statement of a string.
pub(crate) fn makes_statement(function: &str) -> bool {
    begins_sqlx_query(function) || makes_sea_orm_statement(function) || function == "sql_query"
}

pub(crate) fn makes_sea_orm_statement(function: &str) -> bool {
    matches!(function, "from_string" | "from_sql_and_values")
}

/// The calls whose string may be a `BEGIN` or a `COMMIT`.
pub(crate) fn takes_plain_sql(name: &str) -> bool {
    name.starts_with("exec")
        || matches!(
            name,
            "batch_execute"
                | "query"
                | "query_drop"
                | "raw_sql"
                | "simple_query"
                | "sql_query"
                | "from_string"
        )
}

/// The methods of rusqlite, tokio-postgres and mysql that take a list of parameters.
pub(crate) fn takes_parameter_list(method: &str) -> bool {
    matches!(method, "exec" | "exec_drop" | "exec_first" | "exec_map" | "execute" | "exists" | "insert")
        || matches!(
            method,
            "query" | "query_and_then" | "query_map" | "query_one" | "query_opt" | "query_row"
        )
}

/// The methods of a connection, as in `db.execute(sql, parameters)`.
pub(crate) fn runs_on_receiver(method: &str, arguments: usize) -> bool {
    matches!(
        (method, arguments),
        ("batch_execute" | "execute_raw" | "execute_unprepared", 1)
            | ("exec_drop" | "execute" | "query" | "query_one" | "query_opt", 2)
    )
}

/// The methods that may take a whole query, as in `db.execute(query(..))`.
pub(crate) fn runs_argument(method: &str) -> bool {
    method.starts_with("execute") || method.starts_with("fetch")
}

/// The methods that run the string in their receiver or their argument.
pub(crate) fn runs_string(method: &str) -> bool {
    runs_argument(method)
        || ["batch_execute", "get_result", "load", "query_"].iter().any(|start| method.starts_with(start))
}

/// The calls that hardly mean anything else than sending a statement.
pub(crate) fn sends_statement(name: &str) -> bool {
    name.starts_with("exec") || name.starts_with("fetch_")
}

/// Each call that may run a statement. Collections have the names of SeaORM too, but nobody awaits them.
pub(crate) fn may_run_statement(name: &str, is_async: bool) -> bool {
    const PARTS: [&str; 11] = [
        "block_on",
        "commit",
        "exec",
        "fetch",
        "first",
        "get_result",
        "load",
        "query",
        "run",
        "save",
        "transaction",
    ];
    let is_of_sea_orm = is_async && matches!(name, "insert" | "update" | "delete" | "one" | "all");
    is_of_sea_orm || PARTS.iter().any(|part| name.contains(part))
}

/// The words that suggest a statement of an ORM, in tokens that are not code.
pub(crate) fn suggests_orm_statement(word: &str) -> bool {
    matches!(word, "ActiveModel" | "Entity" | "find_by_id" | "table")
        || matches!(word, "cascade_delete" | "delete" | "delete_many" | "update" | "update_many")
        || matches!(word, "exec" | "exec_with_returning" | "execute" | "get_result" | "get_results")
        || matches!(word, "insert_into" | "insert_many" | "replace_into" | "save" | "save_changes")
}

/// Whether the method begins a transaction, or runs a closure in one.
pub(crate) fn begins_transaction(method: &str) -> bool {
    method == "begin"
        || method.starts_with("begin_with")
        || method.starts_with("savepoint")
        || method.ends_with("transaction")
        || method.starts_with("transaction_")
}

/// The calls that return an open transaction. `create_transaction` may well be about a payment.
pub(crate) fn opens_transaction(name: &str) -> bool {
    name.starts_with("begin_with")
        || matches!(name, "begin" | "savepoint" | "transaction" | "transaction_with_behavior")
        || matches!(name.strip_suffix("_transaction"), Some("begin" | "build" | "start" | "unchecked"))
}

/// The methods that return an error if their query finds no row.
pub(crate) fn fails_without_row(method: &str, arguments: usize) -> bool {
    // Diesel's `first` takes a connection, and that of a slice gives an `Option`.
    matches!(method, "fetch_one" | "get_result" | "query_one" | "query_row")
        || (method, arguments) == ("first", 1)
}

/// The methods that return `Ok(None)` instead.
pub(crate) fn returns_optional_row(method: &str) -> bool {
    matches!(method, "fetch_optional" | "one" | "query_opt")
}

/// The calls that end when the database has answered.
pub(crate) fn waits_for_database(name: &str) -> bool {
    sends_statement(name)
        || runs_string(name)
        || matches!(
            name,
            "all" | "count" | "delete" | "first" | "insert" | "one" | "query" | "save" | "update"
        )
        || matches!(name, "cascade_delete" | "interact" | "save_changes" | "simple_query" | "stream")
}

/// The calls that get a connection or give it back, and that run no statement of the program.
pub(crate) fn manages_connection(name: &str) -> bool {
    name.starts_with("prepare")
        || matches!(name, "acquire" | "close" | "connect" | "get" | "get_conn" | "rollback")
}

pub(crate) fn is_pool(type_name: &str) -> bool {
    type_name.ends_with("Pool") || matches!(type_name, "DatabaseConnection" | "DbConn")
}
