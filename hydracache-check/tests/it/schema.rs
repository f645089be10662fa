//! Keys, cascades and views from migrations.

use hydracache_check::Queries;

use crate::project::{Project, assert_cases, assert_contains, failures, pairs, program};

pub(crate) const TABLES: &str =
    "create table a (id int primary key); create table b (id int primary key, a_id int);\n";
pub(crate) const CASCADE: &str =
    "alter table b add constraint owner foreign key (a_id) references a on delete cascade;\n";
pub(crate) const NO_CASCADE: &str = "alter table b drop constraint if exists owner;\n";

pub(crate) fn facts(migration: &str, sql: &str) -> String {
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
        pairs(program("club").directory(project.path()).allow_no_schema("only the sessions matter"))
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

#[test]
fn a_column_can_be_redefined() {
    let cases = [
        ("alter table b modify a_id timestamp on update current_timestamp", "updates b.a_id, updates b.id"),
        ("alter table b change column a_id at timestamp on update now()", "updates b.at, updates b.id"),
        ("alter table b add at timestamp on update now(); alter table b modify at int", "updates b.id"),
        ("alter table b alter column a_id set expression as (id + 1)", "updates b.a_id, updates b.id"),
    ];
    assert_cases(&cases, |migration| facts(migration, "update b set id = 2"));
}

#[test]
fn a_foreign_key_is_dropped_under_the_name_that_its_database_gave_it() {
    let unnamed = "alter table b add foreign key (a_id) references a on delete cascade;";
    let second = "alter table b add foreign key (a_id) references a on delete set null;";
    let cases = [
        ("alter table b drop constraint b_a_id_fkey", "deletes a"),
        ("alter table b drop foreign key b_ibfk_1", "deletes a"),
        ("alter table b drop foreign key b_ibfk_2", "deletes a, deletes b"),
        ("alter table b add c references d; alter table b drop foreign key b_ibfk_1", "deletes a, deletes b"),
        ("rename table b to c; alter table c drop foreign key c_ibfk_1", "deletes a"),
        (&format!("{second} alter table b drop foreign key b_ibfk_1"), "deletes a, updates b.a_id"),
        (&format!("{second} alter table b drop constraint b_a_id_fkey"), "deletes a, updates b.a_id"),
        (&format!("{second} alter table b drop constraint b_a_id_fkey1"), "deletes a, deletes b"),
        (&format!("alter table b rename constraint b_a_id_fkey to owner; {NO_CASCADE}"), "deletes a"),
    ];
    assert_cases(&cases, |migration| facts(&format!("{unnamed} {migration}"), "delete from a"));
}

#[test]
fn a_partition_shares_its_rows_with_its_table_but_not_with_other_partitions() {
    let migration = "create table p (id int, day int, x int) partition by range (day);
        create table p1 partition of p default;
        create table p2 (id int); alter table only p attach partition p2 for values from (1) to (2);
        create table p3 partition of p for values in (3); alter table p detach partition p3;
        create table heir (x int) inherits (a); create table c (p_id references p on delete cascade)";
    let cases = [
        ("delete from p1", "deletes c, deletes p, deletes p1"),
        ("insert into p2 values (1)", "inserts p, inserts p2"),
        ("delete from p3", "deletes p3"),
        ("update p set x = 1", "updates p.x, updates p1.x, updates p2.x"),
        (
            "update p set day = 1",
            "deletes p1, deletes p2, inserts p1, inserts p2, updates p.day, updates p1.day, updates p2.day",
        ),
        ("delete from heir", "deletes a, deletes heir"),
    ];
    assert_cases(&cases, |sql| facts(migration, sql));
}

#[test]
fn a_conflict_clause_turns_a_write_into_a_replacement() {
    let migration = "create table c (id int, x int, y int, unique (x) on conflict replace);
        create table d (x int not null on conflict replace default 1)";
    let cases = [
        ("insert into c values (1)", "deletes c, inserts c"),
        ("update c set x = 1", "deletes c, updates c.x"),
        ("update c set y = 1", "updates c.y"),
        ("insert into d values (1)", "inserts d"),
    ];
    assert_cases(&cases, |sql| facts(migration, sql));
}

#[test]
fn a_search_uses_all_columns_of_a_virtual_table() {
    let migration = "create virtual table search using fts5 (name)";
    assert_eq!(facts(migration, "select rowid from search('tern')"), "reads search, reads search.*");
}

#[test]
fn a_join_by_key_is_safe_from_inserts_only_if_the_joined_row_comes_first() {
    let stale = "f>playlist";
    let cases = [
        ("bands t on t.id = s.band_id", ""),
        ("labels t on t.label_id = s.label_id", ""),
        ("genres t on t.code = s.genre", ""),
        ("lyrics t on t.song_id = s.id", stale),
        ("covers t on s.id = t.id", stale),
        ("towns t on t.zip = s.zip", stale),
        ("moods t on t.genre_id = s.genre", stale),
    ];
    let schema = "create table lyrics (song_id int primary key); create table covers (id int primary key);
        create table towns (zip text primary key); create table labels (label_id int primary key);
        create table genres (code text primary key); create table moods (genre_id text primary key);
        alter table songs add genre text references genres";
    for order in ["1", "{}"] {
        assert_cases(&cases, |join| {
            let table = join.split(' ').next().unwrap();
            let code = format!(
                r#"fn load() {{ query("select * from songs s left join {join} order by {order}"); }}
                fn f() {{ query("insert into {table} values (1)"); }}"#
            );
            let project = Project::of(&[("app/lib.rs", &code), ("1.sql", schema)]);
            pairs(program("songs").directory(project.path()))
        });
    }
}

/// Runs the check on a cached function with this query.
pub(crate) fn reading(sql: &str) -> (Project, Queries) {
    let project =
        Project::with_code(&format!(r#"fn load() {{ query("select 1 from songs"); query({sql:?}); }}"#));
    let check = program("songs").directory(project.path());
    (project, check)
}

#[test]
fn a_cached_table_that_the_schema_lacks_fails_until_it_is_allowed() {
    let (_project, check) = reading("select 1 from charts");
    assert_contains(
        &failures(check.clone()),
        "songs.rs:17: `playlist` reads `charts`, but no `CREATE` for it was found",
    );
    check.clone().allow_no_schema("why").run();
    check.clone().allow_table("charts", "why").run();
    let altered = Project::of(&[("1.sql", "alter table charts add x int")]);
    assert_contains(&failures(check.directory(altered.path())), "reads `charts`");
}

#[test]
fn what_is_not_a_table_needs_no_definition() {
    let cases = [
        "select 1 from pg_class, sqlite_master, dual, _sqlx_migrations",
        "select 1 from information_schema.tables",
        "select {} from information_schema.tables",
        "with near as (select 1), far (n) as (select 2) select {} from near, far",
        "with near as materialized (select 1) select {} from near",
        "select extract(year from day), trim(both from {}) from songs",
        "select {} from unnest($1), songs join lateral (select 1) l",
    ];
    assert_cases(&cases.map(|sql| (sql, "")), |sql| {
        let (_project, check) = reading(sql);
        failures(check)
    });
}
