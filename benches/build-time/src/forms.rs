//! The programs that are measured. Each function has a row type of its own. `@` stands for its number.

/// One way to write a function.
pub(super) struct Form {
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    /// What stands before the function.
    attribute: &'static str,
    function: &'static str,
    /// An expression that calls the function, in an async block with `db` and `id`.
    call: &'static str,
    /// The uncached form that this one is compared with. `None` if this one has no cache.
    uncached: Option<&'static Form>,
}

/// Our forms, with their limits in lines of LLVM IR.
pub(super) const FORMS: &[(Form, u32)] = &[
    (OURS, 5_000),
    (Form { name: "owned", title: "async function with owned arguments", ..OWNED.with(CACHED) }, 5_000),
    (Form { name: "blocking", title: "blocking function", ..BLOCKING.with(CACHED) }, 5_000),
    (Form { name: "windows", title: "function with refresh windows", ..ASYNC.with(WITH_WINDOWS) }, 8_000),
    (Form { name: "bulk", title: "`bulk` function", ..BULK.with(IN_BULK) }, 8_000),
    (Form { name: "manual", title: "`get_or_load`", call: MANUAL, ..OWNED.with("") }, 8_000),
    (Form { name: "query", title: "query of a `DbCache`", call: QUERY, ..OWNED.with("") }, 8_000),
];

pub(super) const OURS: Form = Form { name: "async", title: "async function", ..ASYNC.with(CACHED) };

/// The nearest form of `cached`: bounded, expiring, and with one load for concurrent misses. It has no tags.
pub(super) const PEER: Form = Form {
    name: "peer",
    ..ASYNC.with(
        r#"#[cached::macros::cached(max_size = 10_000, ttl_secs = 300, sync_writes = "by_key", key = "u64", convert = { id })]"#,
    )
};

const CACHED: &str =
    r#"#[hydracache::cached(key = "row@:{id}", tags = ["rows@", "row@:{id}"], ttl = "5m", skip(db))]"#;

const WITH_WINDOWS: &str = r#"#[hydracache::cached(
    key = "row@:{id}", tags = ["rows@", "row@:{id}"], ttl = "5m", refresh_ahead = "1m", stale_on_error = "1h",
    skip(db)
)]"#;

const IN_BULK: &str = r#"#[hydracache::cached(bulk = ids, by = |row| row.id, key = "row@:{ids}", tags = ["rows@"], ttl = "5m", skip(db))]"#;

const MANUAL: &str = r#"db.queries.cache().get_or_load(
    format!("row@:{id}"), hydracache::CacheOptions::new().tag("rows@"), || get_@(db.clone(), id)
).await"#;

const QUERY: &str = r#"db.queries.entity::<Row@>("row@", id).load(|| get_@(db.clone(), id)).await"#;

const ASYNC: &Form = &plain(
    "plain",
    "async fn get_@(db: &Db, id: u64) -> Result<Row@, DbError> { Ok(row_@(id, db.query(id).await?)) }",
    "get_@(db, id).await",
);

const OWNED: &Form = &plain(
    "plain_owned",
    "async fn get_@(db: Db, id: u64) -> Result<Row@, DbError> { Ok(row_@(id, db.query(id).await?)) }",
    "get_@(db.clone(), id).await",
);

const BLOCKING: &Form = &plain(
    "plain_blocking",
    "fn get_@(db: &Db, id: u64) -> Result<Row@, DbError> { Ok(row_@(id, db.read(id)?)) }",
    "get_@(db, id)",
);

const BULK: &Form = &plain(
    "plain_bulk",
    "async fn get_@(db: &Db, ids: &[u64]) -> Result<Vec<Row@>, DbError> {
        let name = db.query(ids[0]).await?;
        Ok(ids.iter().map(|id| row_@(*id, name.clone())).collect())
    }",
    "get_@(db, &[id]).await",
);

const fn plain(name: &'static str, function: &'static str, call: &'static str) -> Form {
    Form { name, title: "", attribute: "", function, call, uncached: None }
}

/// The types of the last field of a row, in turns.
const LAST_FIELDS: [&str; 5] = ["u32", "f64", "Vec<String>", "Option<i64>", "String"];

const ROW: &str = "
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Row@ { id: u64, name@: String, note@: Option<String>, amount@: i64, active: bool, last@: LAST }

fn row_@(id: u64, name@: String) -> Row@ {
    Row@ { id, name@, note@: None, amount@: @, active: true, last@: Default::default() }
}

fn handle_@(db: &Db, id: u64) -> Handling<'_> {
    Box::pin(async move { black_box(CALL).is_ok() })
}
";

const COMMON: &str = r#"#![allow(dead_code)]
use std::hint::black_box;

use serde::{Deserialize, Serialize};

#[derive(Clone)]
struct Db { QUERIES }

#[derive(Debug, Clone)]
enum DbError { NotFound, Down(String) }

impl std::fmt::Display for DbError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result { write!(f, "{self:?}") }
}

impl std::error::Error for DbError {}

impl Db {
    fn read(&self, id: u64) -> Result<String, DbError> {
        if id == 0 { Err(DbError::NotFound) } else { Ok(id.to_string()) }
    }

    async fn query(&self, id: u64) -> Result<String, DbError> {
        tokio::task::yield_now().await;
        self.read(id)
    }
}

type Handling<'a> = std::pin::Pin<Box<dyn Future<Output = bool> + Send + 'a>>;

fn main() {
    let (db, id) = (Db { NEW_QUERIES }, std::env::args().count() as u64);
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
        for handle in HANDLERS {
            assert!(handle(&db, id).await);
        }
    });
}
"#;

impl Form {
    const fn with(&'static self, attribute: &'static str) -> Self {
        Self { attribute, uncached: Some(self), ..*self }
    }

    pub(super) fn uncached(&self) -> &Self {
        self.uncached.unwrap_or(self)
    }

    /// Other forms are built without `hydracache-db`, which enables `sharing`.
    pub(super) fn uses_queries(&self) -> bool {
        self.call.contains("db.queries")
    }

    pub(super) fn program(&self, functions: usize) -> String {
        let (new, field) = if self.uses_queries() {
            (
                r#"queries: hydracache_db::DbCache::new(hydracache::HydraCache::local().build(), "db")"#,
                "queries: hydracache_db::DbCache",
            )
        } else {
            ("", "")
        };
        let one = format!("{}\n{}\n{}\n", ROW.replace("CALL", self.call), self.attribute, self.function);
        let numbered = |at: usize| {
            one.replace('@', &at.to_string()).replace("LAST", LAST_FIELDS[at % LAST_FIELDS.len()])
        };
        let handlers: Vec<_> = (0..functions).map(|at| format!("handle_{at}")).collect();
        format!(
            "{}\nconst HANDLERS: &[fn(&Db, u64) -> Handling<'_>] = &[{}];\n{}",
            COMMON.replace("NEW_QUERIES", new).replace("QUERIES", field),
            handlers.join(", "),
            (0..functions).map(numbered).collect::<String>(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_is_compared_with_the_same_functions_without_a_cache() {
        for form in FORMS.iter().map(|(form, _)| form).chain([&PEER]) {
            let (with, without) = (form.program(3), form.uncached().program(3));
            assert!(with.contains("cache") && !without.contains("cache"), "{}", form.name);
            for program in [with, without] {
                assert_eq!(
                    (program.matches("fn get_").count(), program.contains('@')),
                    (3, false),
                    "{program}"
                );
            }
        }
    }
}
