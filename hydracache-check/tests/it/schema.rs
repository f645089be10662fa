//! Keys, cascades and views from migrations.

use crate::project::{Project, assert_cases, assert_contains, failures, pairs, program};

const TABLES: &str = "create table a (id int primary key); create table b (id int primary key, a_id int);\n";
const CASCADE: &str =
    "alter table b add constraint owner foreign key (a_id) references a on delete cascade;\n";
const NO_CASCADE: &str = "alter table b drop constraint if exists owner;\n";

fn facts(migration: &str, sql: &str) -> String {
    Project::of(&[
        ("1.sql", TABLES),
        ("2.sql", migration),
        ("lib.rs", &format!("fn f() {{ query({sql:?}); }}")),
    ])
    .facts()
}

#[test]
fn a_delete_follows_the_foreign_keys() {
    let cases = [
        ("alter table b add c int references a on delete restrict on update cascade", "deletes a"),
        ("alter table b add column c int references a (id) on delete set null", "deletes a, updates b.c"),
        (
            "CREATE TABLE IF NOT EXISTS app.\"C\" (x REFERENCES app.`A` ON DELETE CASCADE) STRICT",
            "deletes a, deletes c",
        ),
        (
            r"create table c (x int comment 'it\'s' references a on delete cascade) engine = InnoDB",
            "deletes a, deletes c",
        ),
        (
            &format!("{CASCADE} create table c (x references b on delete cascade)"),
            "deletes a, deletes b, deletes c",
        ),
        (&format!("{CASCADE} alter table a add x references b on delete cascade"), "deletes a, deletes b"),
        (&format!("{CASCADE} {NO_CASCADE}"), "deletes a"),
        (&format!("{CASCADE} alter table b drop column a_id"), "deletes a"),
        (&format!("{CASCADE} alter table b rename to c"), "deletes a, deletes c"),
        (
            &format!("{CASCADE} create table new (a_id); drop table b; alter table new rename to b"),
            "deletes a",
        ),
        (&format!("do $$ begin if true then {CASCADE} end if; end $$"), "deletes a, deletes b"),
    ];
    assert_cases(&cases, |migration| facts(migration, "delete from a"));
    assert_eq!(facts(&format!("{CASCADE} rename table a to z"), "delete from z"), "deletes b, deletes z");
}

#[test]
fn an_update_follows_cascades_and_generated_columns() {
    let cases = [
        ("alter table b add c references a on update cascade", "updates a.id, updates b.c"),
        ("alter table a add twice int generated always as (id * 2) stored", "updates a.id, updates a.twice"),
    ];
    assert_cases(&cases, |migration| facts(migration, "update a set id = 2"));
}

#[test]
fn a_view_stands_for_its_tables() {
    let view = "create or replace view v as select id from a;";
    let cases = [
        (view, "reads a, reads a.id, reads v"),
        ("create view w as select 1 from b; create view v as select 1 from w", "reads b, reads v, reads w"),
        (
            &format!("{view} alter table a rename to c; alter table c rename id to n"),
            "reads c, reads c.id, reads c.n, reads v",
        ),
        ("create view v as select 1 from v", "reads v"),
        ("create materialized view v as select id from a", "reads v"),
    ];
    assert_cases(&cases, |migration| facts(migration, "select 1 from v"));
    assert_eq!(facts(view, "delete from v"), "deletes a, deletes v");
}

#[test]
fn an_insert_is_harmless_only_if_its_key_is_new() {
    let cases = [
        ("create table sessions (id int, primary key (id))", ""),
        ("create table sessions (id int, day int, primary key (id, day))", "f>session"),
        ("create table sessions (id int primary key references users)", "f>session"),
        ("create table logins (n int primary key); create view sessions as select n as id from logins", ""),
        (
            "create table logins (n int primary key, id int); create view sessions as select * from logins",
            "f>session",
        ),
    ];
    assert_cases(&cases, |schema| {
        let table = schema.split(' ').nth(2).unwrap();
        let code = format!(r#"fn f() {{ query("insert into {table} values (1)"); }}"#);
        let project = Project::of(&[("1.sql", schema), ("lib.rs", &code)]);
        pairs(program("club").directory(project.path()))
    });
}

#[test]
fn each_migration_tool_gives_the_same_schema() {
    let first = &*format!("{TABLES} {NO_CASCADE}");
    let with_down = format!("-- migrate:up\n{CASCADE}-- migrate:down\n{NO_CASCADE}");
    let in_rust = format!("pub fn migration() -> String {{ {CASCADE:?}.into() }}");
    let layouts: [&[_]; 7] = [
        &[("9_a.sql", first), ("10_b.sql", CASCADE)],
        &[("9_a.up.sql", first), ("10_b.up.sql", CASCADE), ("11_c.down.sql", NO_CASCADE)],
        &[
            ("20240101000000_a/up.sql", first),
            ("2024-02-01-000000-0000_b/up.sql", CASCADE),
            ("2024-03-01-000000_c/down.sql", NO_CASCADE),
        ],
        &[("V9__a.sql", first), ("U10__b.sql", CASCADE)],
        &[("V9__a.sql", first), ("V10__b.rs", &in_rust)],
        &[("1.sql", first), ("2.sql", &with_down)],
        &[("m/1.sql", first), ("m/2.sql", CASCADE), ("scripts/reset.sql", "drop table b")],
    ];
    for layout in layouts {
        let project = Project::of(&[layout, &[("lib.rs", r#"fn f() { query("delete from a"); }"#)]].concat());
        assert_eq!(project.facts(), "deletes a, deletes b", "{layout:?}");
    }
}

#[test]
fn triggers_are_listed() {
    let script = "create trigger count_badges after insert on badges begin
            update users set visits = case when 1 then 2 end; delete from sessions; end;
        create function touch() returns trigger as $body$ begin return new; end $body$ language plpgsql;
        create trigger touched before update on users for each row execute function touch();
        create trigger gone before update on teams for each row execute function touch();
        drop trigger gone on teams;";
    assert_eq!(
        Project::of(&[("1.sql", script)]).with_club().report().unwrap(),
        "compared the tables of 4 reads and 0 writes; the audit compares ids\n  not followed: trigger count_badges, trigger touched"
    );
}

#[test]
fn a_missing_schema_fails_until_it_is_allowed() {
    assert_contains(&failures(program("club")), "no `CREATE TABLE` was found, so cascades are unknown");
    program("club").allow_no_schema("it has no foreign keys").run();
}

#[test]
fn each_update_changes_an_automatic_timestamp() {
    let schema = "create table a (x int, b_id int references b on update cascade, at timestamp on update current_timestamp)";
    let project = Project::of(&[("1.sql", schema), ("lib.rs", r#"fn f() { query("update a set x = 1"); }"#)]);
    assert_eq!(project.facts(), "updates a.at, updates a.x");
}
