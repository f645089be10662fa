//! What fails for doubt, and the ordinary code that must not.

use crate::project::{Project, assert_cases, assert_contains, failures, program};
use crate::schema::facts;

/// The failures of a cached function with this body.
fn of_cached(body: &str) -> String {
    let project = Project::with_code(&format!(r#"fn load() {{ query("select 1 from songs"); {body}; }}"#));
    failures(program("songs").directory(project.path()))
}

#[test]
fn a_message_is_no_table_and_no_trigger() {
    let cases = [
        r#"Error(format!("failed to select the songs from database: {error}"))"#,
        r#"Error(format!("cannot select a mirror from {list}"))"#,
        r#"rows.context("select songs from db")"#,
        r#"label("Select a song from the list")"#,
        r#"label(format!("Select one of {count} songs from your library"))"#,
        r#"help("Create a trigger that executes the job")"#,
        r#"Error("failed to create trigger: can't begin a transaction")"#,
        r#"Error("call init() first")"#,
        r#"Error(format!("call connect() failed: {error}"))"#,
        r#"Error(format!("call load({id}) failed (code {code})"))"#,
    ];
    assert_cases(&cases.map(|body| (body, "")), of_cached);
    assert_contains(&of_cached(r#"query(format!("select {columns} from charts"))"#), "reads `charts`");
    let open = r#"query("create trigger t after update on songs begin delete from picks;")"#;
    assert_contains(&of_cached(open), "does not parse");
}

#[test]
fn a_query_may_define_its_tables_in_another_string() {
    let cases = [
        r#"let last = "select id from near"; query(format!("with near as (select 1 id) {last}"))"#,
        r#"fn near() -> String { "with recursive near (id) as (select 1)".into() }
        query(format!("{} select id from near", near()))"#,
        r#"query(format!("select * from songs {order}, id, {more}"))"#,
        r#"query("create temp table near on commit drop as select 1"); query("select * from near")"#,
        r#"query("create virtual table near using fts5(a, tokenize = 'porter')"); query("select * from near")"#,
    ];
    assert_cases(&cases.map(|body| (body, "")), of_cached);
}

#[test]
fn a_block_in_the_program_is_read_like_a_procedure() {
    let cases = [
        ("do $$ begin if true then delete from b; end if; end $$", "deletes b"),
        ("do language plpgsql $$ begin update a set x = 1; end $$", "updates a.x"),
        ("do $$ begin execute query; end $$", "unknown write"),
        ("do $$ begin delete from {}; end $$", "unknown write"),
        ("do $$ plpy.run(query) $$ language plpython3u", "unknown write"),
        ("do $$ begin create type {} as enum ('a'); exception when duplicate_object then null; end $$", ""),
        ("do $$ begin create trigger t after update on a execute function run(); end $$", ""),
        ("do $$ begin execute format('GRANT insert on a to %I', name); end $$", ""),
        ("call app.elsewhere($1)", "unknown write"),
        ("call elsewhere(lower($1), {})", "unknown write"),
        ("call elsewhere({}", "unknown write"),
    ];
    assert_cases(&cases, |sql| facts("", sql));
}

#[test]
fn a_down_string_drops_no_trigger() {
    let up = r#""create trigger t after delete on a begin delete from b; end""#;
    let cases = [
        format!("fn all() {{ M::up({up})\n.down(\"drop trigger t\"); }}"),
        format!("const UP: &str = {up};\nconst DOWN_SQL: &str = \"drop trigger t\";"),
    ];
    assert_cases(&cases.each_ref().map(|code| (&**code, "deletes a, deletes b")), |code| {
        Project::with_code(&format!(r#"{code} fn f() {{ query("delete from a"); }}"#)).facts()
    });
}

#[test]
fn a_string_that_is_run_does_not_stand_for_another_script() {
    let cases = [
        ("c.batch_execute(\"delete from a\");\nc.batch_execute(script)", "deletes a, unknown write"),
        ("wipe(c);\nc.batch_execute(script)", "unknown write"),
        ("c.batch_execute(&text())", ""),
        (
            "let mut sql = String::new();\nsql.push_str(\"delete from a\");\nc.batch_execute(&sql)",
            "deletes a",
        ),
    ];
    assert_cases(&cases, |body| {
        Project::with_code(&format!(
            r#"use diesel::prelude::*; diesel::table! {{ a (id) {{ id -> Integer }} }}
            fn wipe(c: &mut PgConnection) {{ sql_query(format!("delete from b where id = {{}}", 1)).execute(c); }}
            fn text() -> String {{ "delete from b".to_owned() }}
            fn f(c: &mut PgConnection, script: &str) {{ {body}; }}"#
        ))
        .facts()
    });
}

#[test]
fn ordinary_migrations_pass() {
    let cases = [
        "create or replace function diesel_manage_updated_at(_tbl regclass) returns void as $$ begin\r
            execute format('CREATE TRIGGER set_updated_at BEFORE UPDATE ON %s\r
                FOR EACH ROW EXECUTE PROCEDURE diesel_set_updated_at()', _tbl); end; $$ language plpgsql;\r
        create or replace function diesel_set_updated_at() returns trigger as $$ begin\r
            if (new is distinct from old and new.updated_at is not distinct from old.updated_at) then\r
            new.updated_at := current_timestamp; end if; return new; end; $$ language plpgsql;\r
        select diesel_manage_updated_at('teams');",
        "\u{feff}create extension if not exists \"uuid-ossp\"; create schema app; -- it's ours
        do $$ begin create type mood as enum ('a'); exception when duplicate_object then null; end $$;
        create trigger t before update on teams for each row execute function extensions.moddatetime('at');
        comment on trigger t on teams is 'Executes; don''t create another';",
        "create function tell() returns trigger as $$ declare row record; begin
            if tg_op = 'DELETE' then row := old; else row := new; end if;
            perform pg_notify('a', coalesce(to_jsonb(row), '{}'::jsonb)::text); return row; end $$ language plpgsql;
        create trigger t after insert or update or delete on teams for each row execute function tell();",
        "create virtual table search using fts5(motto, content = 'teams');
        create trigger t after update on teams when old.motto != new.motto begin
            insert into search (search, rowid, motto) values ('delete', old.id, old.motto);
            update teams set updated_at = strftime('%s', 'now') where id = new.id; end;",
    ];
    assert_cases(&cases.map(|migration| (migration, "")), |migration| {
        let code = r#"fn f() { query("update teams set motto = 'a'"); }"#;
        failures(Project::of(&[("1.sql", migration), ("app/lib.rs", code)]).with_club())
    });
}

#[test]
fn a_trigger_with_a_computed_name_can_be_allowed() {
    let project = Project::with_code(
        r#"fn f() { query("update teams set motto = 'a'"); }
        fn setup() { query(format!("create trigger {t}_at after update on {t} begin update {t} set at = 1; end")); }"#,
    );
    assert_contains(&failures(project.with_club()), r#".allow_trigger("{}", "why")"#);
    assert_eq!(failures(project.with_club().allow_trigger("{}", "why")), "");
}

#[test]
fn ordinary_migrations_of_sea_orm_pass() {
    let cases = [
        "use super::m1::{Teams as Parent}; #[derive(DeriveIden)] enum Child { Table, TeamId }",
        "use crate::m1::Teams as Parent; #[derive(sea_query::Iden)] enum Child { Table, TeamId }",
        r#"#[derive(DeriveIden)] enum Parent { #[sea_orm(iden = "teams")] Table, Id }
        #[derive(Clone, Copy, Iden)]
        pub(crate) enum Child { #[iden = "child"] Table, #[iden(rename = "team")] TeamId }"#,
    ];
    assert_cases(&cases.map(|names| (names, "")), |names| {
        let second = format!(
            r#"use sea_orm_migration::{{prelude::*, schema::*}}; {names}
            #[async_trait::async_trait] impl MigrationTrait for Migration {{
                async fn up(&self, manager: &SchemaManager) -> Result<(), DbErr> {{
                    if manager.has_table("child").await? {{ return Ok(()); }}
                    let mut key = ForeignKey::create();
                    key.name(&format!("fk-{{}}", 1)).from(Child::Table, Child::TeamId).to(Parent::Table, Parent::Id);
                    let table = Table::create().table(Child::Table).if_not_exists().col(pk_auto(Child::TeamId))
                        .foreign_key(&mut key.on_delete(sea_query::ForeignKeyAction::Cascade).to_owned()).to_owned();
                    match manager.get_database_backend() {{
                        DbBackend::Sqlite => manager.create_table(table.clone()).await?,
                        _ => manager.create_table(timestamps(table)).await?,
                    }}
                    manager.create_index(Index::create().table(Child::Table).col(Child::TeamId).to_owned()).await
                }}
            }}"#
        );
        let project = Project::of(&[
            ("migration/lib.rs", r#"mod m1; mod m2; fn f() { query("delete from teams"); }"#),
            (
                "migration/m1.rs",
                "use sea_orm_migration::prelude::*; #[derive(DeriveIden)] pub enum Teams { Table, Id }",
            ),
            ("migration/m2.rs", &second),
        ]);
        assert_eq!(project.facts(), "deletes child, deletes teams", "{names}");
        failures(project.with_club().allow_write("f", "why"))
    });
}
