//! The tables and columns in a function's strings.

use crate::project::{Project, assert_cases, assert_contains, failures};
use crate::schema::{facts, reading};

fn of_body(body: &str) -> String {
    Project::of(&[
        ("schema.sql", "create table a (id int primary key, x int, y int); create table b (a_id int references a, z int)"),
        ("queries/wipe.sql", "\u{feff}-- Don't keep any.\r\ndelete from b;\r\n"),
        ("migrations/1.sql", "insert into b values (1, 1)"),
        ("src/lib.rs", &format!(r#"const COLUMNS: &str = "x"; static WIPE: &str = "delete from b"; fn f() {{ {body}; }}"#)),
    ])
    .facts()
}

fn of_sql(sql: &str) -> String {
    of_body(&format!("query({sql:?})"))
}

#[test]
fn a_query_uses_the_columns_that_it_mentions() {
    let cases = [
        ("select count(*) from a", "reads a"),
        ("select x from a order by y", "reads a, reads a.x, reads a.y"),
        ("select b.* from a join b on a_id = id", "reads a, reads a.id, reads b, reads b.*, reads b.a_id"),
        ("select (select z from b where z = x) from a", "reads a, reads a.x, reads b, reads b.z"),
        ("with c as (select x from a) select * from c", "reads a, reads a.x"),
        ("select x from a union select z from b", "reads a, reads a.x, reads b, reads b.z"),
        ("select json_agg(t.*) from a t", "reads a, reads a.*"),
        ("select user from a where id = $1", "reads a, reads a.id, reads a.user"),
        ("select user.x from a user where id = $1", "reads a, reads a.id, reads a.x"),
        ("select 1 from a where match (x, a.y) against (?)", "reads a, reads a.x, reads a.y"),
        ("select x from only a", "reads a, reads a.x"),
        ("select 1 from (a natural join b)", "reads a, reads a.*, reads b, reads b.*"),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn the_writes_of_each_database_are_understood() {
    let cases = [
        ("update a set (x, y) = (1, 2)", "updates a.x, updates a.y"),
        ("insert into a values (?) on duplicate key update x = 1", "inserts a, updates a.x"),
        ("insert or replace into a values (?1)", "deletes a, inserts a"),
        ("with gone as (delete from b returning z) update a set x = 1", "deletes b, updates a.x"),
        ("update a join b t on t.a_id = a.id set t.z = 1", "updates b.z"),
        ("delete t from a join b t on t.a_id = a.id", "deletes b"),
        ("delete from a using b where a_id = id", "deletes a"),
        ("merge into a using b on id = a_id when matched then delete", "deletes a"),
        ("truncate a cascade", "deletes a, deletes b"),
        ("update ignore a set x = 1", "updates a.x"),
        ("update only a set x = 1", "updates a.x"),
        ("update low_priority ignore a t set x = 1", "listed, updates a.*"),
        ("delete from only b", "deletes b"),
        ("delete quick ignore from b", "deletes b, listed"),
        ("insert low_priority ignore into a values ({})", "inserts a"),
        ("copy a (x) from stdin", "inserts a"),
        ("begin; delete from b; update a set x = ';--'; commit", "deletes b, updates a.x"),
        ("call tidy()", "unknown write"),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn quotes_schemas_and_comments_change_nothing() {
    for table in ["a", "A", "\"a\"", "`a`", "[a]", "public.a", "\"public\".\"A\"", "/* it's */ a -- b\r\n"] {
        assert_eq!(of_sql(&format!("-- why\nUPDATE {table} SET x = 1")), "updates a.x", "{table}");
        assert_eq!(of_sql(&format!("/* why */ update {table} set {{}}")), "updates a.*", "{table}");
        assert_eq!(of_sql(&format!("select {{}} from {table}")), "reads a, reads a.*", "{table}");
    }
}

#[test]
fn sql_is_found_in_macros_constants_and_files() {
    let cases = [
        r#"sqlx::query!("delete from b where z = $1", z)"#,
        r#"sqlx::query!("delete " + "from b")"#,
        r#"query(concat!("delete ", "from b"))"#,
        "query(WIPE)",
        r#"query(&format!("{WIPE} where {} = 1", COLUMNS))"#,
        r#"query(include_str!("../queries/wipe.sql"))"#,
        r#"query_file!("queries/wipe.sql")"#,
        r#"query(include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/queries/wipe.sql")))"#,
    ];
    assert_cases(&cases.map(|body| (body, "deletes b")), of_body);
    assert_eq!(of_body(r#"query(format!("select {COLUMNS} from a"))"#), "reads a, reads a.x");
    assert_eq!(of_body(r#"query_file!("missing.sql")"#), "listed");
}

#[test]
fn a_fragment_has_all_columns_of_its_tables() {
    let cases = [
        (r#"let mut q = QueryBuilder::new("update a set x = 1"); more(&mut q)"#, "updates a.*"),
        (r#"let mut q = String::from("update a set x = 1"); q += ", y = 2""#, "updates a.*"),
        (r#"let mut q = "update a set x = 1".to_owned(); write!(q, ", y = {y}")"#, "updates a.*"),
        (r#"let mut q = format!("update a set x = 1"); q = format!("{q}, y = 2")"#, "updates a.*"),
        (r#"let mut q = String::new(); q.push_str("update a "); q.push_str("set x = 1")"#, "updates a.*"),
        (r#"QueryBuilder::<Sqlite>::new("insert or ignore into main.a (x) ")"#, "inserts a"),
        (
            r#"QueryBuilder::new("insert into a ").push_values(v).push("on conflict do update")"#,
            "inserts a, updates a.*",
        ),
        (
            r#"let mut q = QueryBuilder::new("select x from a"); q.push(" join b")"#,
            "reads a, reads a.*, reads b, reads b.*",
        ),
        (
            r#"query(format!("select x from a, b order by {order}"))"#,
            "reads a, reads a.*, reads b, reads b.*",
        ),
        (r#"query(format!("with c as ({c}) delete from b"))"#, "deletes b"),
        (r#"query(format!("delete from {table}"))"#, "unknown write"),
        (r#"query(format!("select x from {table}"))"#, "unknown read"),
    ];
    assert_cases(&cases, of_body);
}

#[test]
fn messages_and_migrations_are_not_writes() {
    let cases = [
        r#"fail("Could not delete from a")"#,
        r#"button("Update a")"#,
        r#"warn!("delete from a failed")"#,
        r#"result.context("delete from a")"#,
        r#"query(include_str!("../migrations/1.sql"))"#,
        r#"query("create trigger t after insert on a begin select 1; delete from b; end")"#,
    ];
    assert_cases(&cases.map(|body| (body, "")), of_body);
}

#[test]
fn a_statement_in_several_strings_is_joined_or_listed() {
    let cases = [
        (r#"query(&["update a", "set x = 1"].join(" "))"#, "updates a.x"),
        (r#"query(&["update a ", changes].concat())"#, "updates a.*"),
        (r#"query(&["delete from a", "delete from b"].join(";"))"#, "deletes a, deletes b"),
        (r#"query(&format!("{} where y = 1", start()))"#, "unknown read"),
        (r#"query(&format!("{sql} order by y"))"#, "unknown read"),
    ];
    assert_cases(&cases, of_body);
}

#[test]
fn a_table_may_be_named_like_a_keyword() {
    let cases = [
        (r#"select {} from "order" order by 1"#, "reads order, reads order.*"),
        ("select {} from a, app.`group` limit 1", "reads a, reads a.*, reads group, reads group.*"),
        ("select {} from (a join `order`)", "reads a, reads a.*, reads order, reads order.*"),
    ];
    assert_cases(&cases, of_sql);
}

#[test]
fn a_computed_name_means_each_table_that_it_matches() {
    let migration =
        "create table kiln_logs (x int); create table oven_logs (x int); create table logs_2 (x int)";
    let cases = [
        ("insert into {}_logs values (1)", "inserts kiln_logs, inserts oven_logs"),
        (r#"update app."{kind}_LOGS" set x = 1"#, "updates kiln_logs.x, updates oven_logs.x"),
        ("delete from logs_{}", "deletes logs_2"),
        ("delete from k{}_{}", "deletes kiln_logs"),
        ("select 1 from {}_logs join logs{} on true", "reads kiln_logs, reads logs_2, reads oven_logs"),
        ("delete from a{}", "deletes a"),
        ("delete from tenant_{}.a", "deletes a"),
        ("delete from {}_notes where x = 1", "unknown write"),
        ("truncate {}", "unknown write"),
        ("update {} set x = 1", "unknown write"),
        ("select 1 from notes{}", "unknown read"),
        ("Update {} {}", "listed"),
        ("delete from {} failed: {}", "listed"),
    ];
    assert_cases(&cases, |sql| facts(migration, sql));
}

#[test]
fn a_computed_table_fails_until_it_is_allowed() {
    let (_project, check) = reading("select 1 from {table}");
    assert_contains(
        &failures(check.clone()),
        "app/lib.rs:1: `playlist` reads a table whose name is computed",
    );
    check.allow_read("playlist", "why").run();

    let project = Project::with_code(r#"fn f() { query(format!("delete from {log} where old")); }"#);
    assert_contains(&failures(project.with_club()), "app/lib.rs:1: `f` has a write that is not understood");
    project.with_club().allow_write("f", "why").run();
}
