//! Casts, wrappers and strings: a tag spells the value that the database gets.

use super::proved;
use crate::project::{Project, assert_cases};

const WRAPPERS: &str = r#"
    #[derive(sqlx::Type, KeySegment)] #[sqlx(transparent)] struct Plain(i64);
    #[derive(sqlx::Type)] #[sqlx(transparent)] struct NoSegment(i64);
    struct Own(i64);
    fn remove(id: u64) { query("delete from likes where fan = ?").bind(id as i64); }"#;

#[test]
fn a_cast_is_in_the_placeholder_if_it_can_change_the_text() {
    let cases = [
        ("u32 => id as i64", "id"),
        ("u32 => i64::from(id)", "id"),
        ("u64 => id as i64", "id as i64"),
        ("i64 => id as i32", "id as i32"),
        ("i32 => id as u64", "id as u64"),
        ("usize => id as u32 as i64", "id as u32"),
        ("u64 => id as i64 as i32", ""),
        ("Box<u64> => *id as i64", ""),
        ("Box<i64> => *id", "id"),
        ("Arc<u32> => *id as i64", "id"),
        ("f64 => id as i64", ""),
        ("i64 => id as f64", ""),
        ("Plain => id", "id"),
        ("NoSegment => id", "id.0"),
        ("Own => id.0", "id.0"),
        ("Own => id", ""),
    ];
    assert_cases(&cases, |case| {
        let (of_type, bound) = case.split_once(" => ").expect("a type and an expression");
        let schema = "create table numbers (n int)";
        let body = format!("query(\"delete from numbers where n = ?\").bind({bound});");
        let facts = with_manifest("sqlite", schema, &format!("{WRAPPERS} fn f(id: {of_type}) {{ {body} }}"));
        facts.replace("deletes numbers.n:", "")
    });
    assert_eq!(
        proved(&format!("{WRAPPERS} fn f(own: Own, id: u64) {{ remove(id); }}")),
        "deletes likes.fan:id as i64"
    );
    assert_eq!(proved(&format!("{WRAPPERS} fn f(id: i8) {{ remove(id as u64); }}")), "");
}

/// `features` are those of sqlx, and then those of `hydracache`.
fn with_manifest(features: &str, schema: &str, code: &str) -> String {
    let (of_sqlx, of_cache) = features.split_once(" | ").unwrap_or((features, ""));
    let list = |features: &str| format!("{:?}", features.split_whitespace().collect::<Vec<_>>());
    let manifest = format!(
        "[package]\nname = \"app\"\n[workspace]\n[dependencies]\n\
        sqlx = {{ version = \"0.9\", features = {} }}\nhydracache = {{ version = \"0.1\", features = {} }}",
        list(of_sqlx),
        list(of_cache)
    );
    let project = Project::of(&[("Cargo.toml", &manifest), ("1.sql", schema), ("src/lib.rs", code)]);
    Vec::from_iter(project.alone().bindings().remove("f").expect("a statement")).join(", ")
}

#[test]
fn a_string_is_an_id_where_the_database_compares_bytes() {
    let cases = [
        ("sqlite => name text", "deletes inserts updates"),
        ("sqlite => name varchar(9)", "deletes inserts updates"),
        ("postgres => name character varying", "deletes inserts updates"),
        ("postgres => name varchar(9)", "deletes"),
        ("postgres => name text); create unique index i on t (lower(name)", "deletes inserts updates"),
        ("sqlite => name text, unique (name collate nocase)", "deletes inserts"),
        ("sqlite => name text collate nocase", ""),
        ("postgres => name citext", ""),
        ("postgres => name char(9)", ""),
        ("sqlite mysql => name text", ""),
        ("sqlite all-databases => name text", ""),
        ("any => name text", ""),
    ];
    assert_cases(&cases, |case| {
        let (features, column) = case.split_once(" => ").expect("features and a column");
        let code = r#"fn f(name: &str) {
            query("delete from t where name = ?").bind(name);
            query("insert into t (name) values (?) on conflict (name) do update set n = 1").bind(name);
        }"#;
        let facts = with_manifest(features, &format!("create table t (n int, {column})"), code);
        facts.replace(" t.name:name", "").replace(',', "")
    });
}

#[test]
fn a_uuid_as_text_needs_its_feature() {
    let code = r#"fn f(id: Uuid) { query("delete from t where id = ?").bind(id.to_string()); }"#;
    let schema = "create table t (id text primary key)";
    assert_eq!(with_manifest("sqlite | uuid", schema, code), "deletes t.id:id");
    assert_eq!(with_manifest("sqlite", schema, code), "");
    assert_eq!(with_manifest("sqlite", schema, &code.replace("Uuid", "u64")), "deletes t.id:id");
}

#[test]
fn an_upsert_through_an_expression_binds_no_existing_row() {
    let schema = "create table t (n int, name text); create unique index on t (lower(name))";
    let code = r#"fn f(name: &str) {
        query("insert into t (name) values (?) on conflict (lower(name)) do update set n = 1").bind(name);
    }"#;
    assert!(!with_manifest("postgres", schema, code).contains("updates"));
}
