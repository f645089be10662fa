//! What triggers and routines change. `tests/orms` compares these rules with real databases.

use crate::project::{Project, assert_cases, assert_contains, failures, listed, pairs};
use crate::schema::{CASCADE, facts};

const UPDATE: &str = "update a set x = 1";

/// A trigger of PostgreSQL with this body.
fn postgres(table: &str, body: &str) -> String {
    format!(
        "create function run() returns trigger as $body$ begin {body}; return new; end $body$ language plpgsql;
        create trigger t before update on {table} for each row execute function run();"
    )
}

#[test]
fn a_trigger_fires_only_for_its_events() {
    let cases = [
        ("after update on a", "deletes b, updates a.x"),
        ("before insert or update of y, x or delete on app.a", "deletes b, updates a.x"),
        ("after update of y on a", "updates a.x"),
        ("after insert or delete on a", "updates a.x"),
        ("after update on c", "updates a.x"),
    ];
    assert_cases(&cases, |events| {
        facts(&format!("create trigger t {events} begin delete from b; end"), UPDATE)
    });
}

#[test]
fn each_statement_of_a_function_counts() {
    let cases = [
        (
            "if x then delete from b; else insert into c values (1); end if",
            "deletes b, inserts c, updates a.x",
        ),
        ("update b set n = n + 1 returning n into total", "updates a.x, updates b.n"),
        (
            "with gone as (delete from b returning id) insert into c select 1",
            "deletes b, inserts c, updates a.x",
        ),
        ("for r in delete from b returning * loop truncate c; end loop", "deletes b, deletes c, updates a.x"),
        (
            "insert into b values (1) on conflict (id) do update set n = 1",
            "inserts b, updates a.x, updates b.n",
        ),
        ("refresh materialized view m", "deletes m, inserts m, updates a.x"),
        ("perform 1 from b for update; perform pg_notify('a', 'delete from b')", "updates a.x"),
    ];
    assert_cases(&cases, |body| facts(&postgres("a", body), UPDATE));
}

#[test]
fn an_assigned_column_belongs_to_the_update() {
    let assigned = "updates a.x, updates a.y";
    let cases = [
        ("NEW.y := now()", assigned),
        ("if new.z = 1 then new.\"y\" = 2; end if", assigned),
        ("select 1, 2 into strict total, new.y from b", assigned),
        ("new.y[1] := 1; new.y[i] := 2", assigned),
        ("new := other", "updates a.*, updates a.x"),
        ("return other", "updates a.*, updates a.x"),
        ("insert into c select 1, new.y::text, new.z", "inserts c, updates a.x"),
    ];
    assert_cases(&cases, |body| facts(&postgres("a", body), UPDATE));

    let cases = [
        "create trigger t before update on a for each row set new.x = 1, new.y = 2",
        "create trigger t before update on a for each row execute procedure moddatetime(y)",
        "create trigger t after update on a begin update a set y = 1 where id = new.id; end",
    ];
    assert_cases(&cases.map(|trigger| (trigger, assigned)), |trigger| facts(trigger, UPDATE));
}

#[test]
fn a_body_ends_where_its_database_ends_it() {
    let cases = [
        "create trigger t after update on a begin select case when 1 then 2 end, end from c; delete from b; end;",
        "create trigger t after update on a for each row if 1 then if (2) then set @a = 1; end if; delete from b; end if;",
        "create definer = current_user() trigger t after update on a for each row begin
            while 1 do set @a = if(1, 2, 3); end while; case 1 when 1 then delete from b; end case; end;",
        "DELIMITER ;;\n/*!50003 CREATE*/ /*!50017 DEFINER=`a`@`%`*/ /*!50003 TRIGGER t AFTER UPDATE ON a
            FOR EACH ROW BEGIN SET @a = 1; DELETE FROM b; END */;;\nDELIMITER ;\n",
        "create rule t as on update to a do also (notify a; delete from b);",
        "create function run() returns trigger language plpgsql as 'begin x := ''a''; delete from b; end';
            create trigger t after update on a execute procedure run();",
    ];
    assert_cases(&cases.map(|trigger| (trigger, "deletes b, deletes c, updates a.x")), |trigger| {
        facts(&format!("{trigger} create table c (x references b on delete cascade)"), UPDATE)
    });
}

#[test]
fn triggers_cascades_and_views_lead_to_each_other() {
    let migration = format!(
        "{CASCADE} create view v as select * from c;
        create trigger one after delete on b begin insert into v values (1); end;
        create trigger two after insert on c begin delete from a; update d set n = 1; end"
    );
    assert_eq!(facts(&migration, "delete from a"), "deletes a, deletes b, inserts c, inserts v, updates d.n");

    let migration = "create trigger one after insert on a begin update a set y = 1 where id = new.id; end;
        create trigger two after update of y on a begin delete from b; end";
    assert_eq!(facts(migration, "insert into a values (1)"), "deletes b, inserts a");
}

#[test]
fn a_partition_and_its_table_share_what_their_triggers_assign() {
    for table in ["a", "part"] {
        let migration =
            format!("create table part partition of a default; {}", postgres(table, "new.y := 1"));
        for sql in [UPDATE, "update part set x = 1"] {
            assert_eq!(facts(&migration, sql), "updates a.x, updates a.y, updates part.x, updates part.y");
        }
    }
}

#[test]
fn a_trigger_follows_later_migrations() {
    let cases = [
        ("drop trigger t on a", "updates a.x"),
        ("drop trigger t on b", "deletes b, updates a.x"),
        ("drop function run cascade", "updates a.x"),
        ("drop table a; create table a (x int)", "updates a.x"),
        ("create table new (x int); drop table a; alter table new rename to a", "updates a.x"),
        ("alter table b rename to c", "deletes c, updates a.x"),
        ("alter function run() rename to go", "deletes b, updates a.x"),
        ("create or replace function run() returns trigger as $$ delete from c $$", "deletes c, updates a.x"),
    ];
    let trigger = postgres("a", "delete from b");
    assert_cases(&cases, |later| facts(&format!("{trigger} {later}"), UPDATE));
    let renamed = format!("{trigger} alter table a rename to c");
    assert_eq!(facts(&renamed, "update c set x = 1"), "deletes b, updates c.x");
}

#[test]
fn a_helper_may_create_the_trigger() {
    let helper = "create function touch() returns trigger as $$ begin new.at := now(); return new; end $$;
        create function manage(t regclass) returns void as $$ begin
            execute format('create trigger touch before update on %s for each row execute procedure touch()', t);
        end $$;";
    let cases = [
        ("select manage('\"a\"')", "updates a.at, updates a.x"),
        ("select manage('b')", "updates a.x"),
        (
            "do $$ begin for t in select 1 loop perform manage(t); end loop; end $$",
            "updates a.at, updates a.x",
        ),
        ("select diesel_manage_updated_at('a')", "updates a.updated_at, updates a.x"),
    ];
    assert_cases(&cases, |call| facts(&format!("{helper} {call}"), UPDATE));
}

#[test]
fn the_writes_of_a_routine_belong_to_its_caller() {
    let migration = format!(
        "create procedure tidy() begin delete from b; call tidy(); end;
        create function archive(id int) returns void as $$ call tidy() $$ language sql;
        create function search() returns int stable as $$ begin execute q; end $$; {}",
        postgres("a", "perform archive(new.id)")
    );
    let cases = [
        (UPDATE, "deletes b, updates a.x"),
        ("select archive(1)", "deletes b"),
        ("call app.tidy()", "deletes b"),
        ("call app.other()", "unknown write"),
        ("select search()", ""),
    ];
    assert_cases(&cases, |sql| facts(&migration, sql));
}

fn in_club(migration: &str, sql: &str) -> Project {
    Project::of(&[("1.sql", migration), ("app/lib.rs", &format!("fn f() {{ query({sql:?}); }}"))])
}

#[test]
fn the_report_names_the_trigger() {
    let trigger = "create trigger reward after insert on teams begin insert into badges values (1, 'a'); end";
    assert_contains(
        &failures(in_club(trigger, "insert into teams values (1)").with_club()),
        "app/lib.rs:1: `f` inserts into `badges` (through the trigger reward), but does not invalidate `page`",
    );
}

#[test]
fn a_trigger_that_is_not_understood_fails_if_a_write_fires_it() {
    let missing = "\ncreate trigger run after update on teams execute function elsewhere()";
    for (migration, reason) in [
        (
            postgres("teams", "execute sql"),
            "1.sql:1: `f` runs `run` in the database, which is not understood",
        ),
        (postgres("teams", "perform jobs.add(1)"), "it calls `add`, whose definition was not found"),
        (postgres("teams", "update top (1) b set x = 1"), "SQL that begins with `update top"),
        (postgres("teams", "").replace("plpgsql", "plv8"), "its language is `plv8`"),
        (missing.to_owned(), "1.sql:2: `f` runs `run`"),
    ] {
        let project = in_club(&migration, "update teams set motto = 'a'");
        assert_contains(&failures(project.with_club()), reason);
        assert_contains(&failures(project.with_club()), r#"add `.allow_trigger("run", "why")`"#);
        project.with_club().allow_trigger("run", "why").run();

        let unfired = in_club(&migration, "insert into teams values (1)");
        let summary = unfired.with_club().report().unwrap();
        assert_eq!(summary, "compared the tables of 4 reads and 1 write; the audit compares ids");
        assert_eq!(
            listed(unfired.with_club().allow_trigger("run", "why"), "unneeded_exception"),
            r#"`.allow_trigger("run", ..)`"#
        );
    }
}

#[test]
fn an_allowed_trigger_keeps_the_changes_that_were_found() {
    let project =
        in_club(&postgres("teams", "execute sql; delete from badges"), "update teams set motto = 'a'");
    assert_eq!(pairs(project.with_club().allow_trigger("RUN", "why")), "f>page");
    assert_contains(
        &failures(project.with_club().allow_trigger("walk", "why")),
        "there is no trigger or SQL function `walk`",
    );
}

#[test]
fn a_trigger_that_does_not_parse_fails() {
    let project = in_club("create trigger t after update on users begin delete from badges;", "select 1");
    assert_contains(&failures(project.with_club()), "1.sql:1: this statement does not parse");
}

#[test]
fn the_triggers_of_a_change_feed_are_harmless() {
    let triggers = "../hydracache-db/tests/feeds/pg_change_feed/release_0_1_18/triggers.sql";
    let project = in_club("", "update users set note = 'a'");
    assert_eq!(failures(project.with_club().directory(triggers)), "");
}

/// `AFTER UPDATE OF id` would be the columns that it mentions, and would stop it from copying a new motto.
#[test]
fn the_report_does_not_advise_to_narrow_a_trigger() {
    let trigger = "create trigger copy after update EVENT on teams begin
        insert into badges (name) select motto from teams where id = new.id; end;";
    let report_of = |event: &str| {
        failures(in_club(&trigger.replace("EVENT", event), "update teams set motto = 'a'").with_club())
    };
    assert_contains(&report_of(""), "(through the trigger copy)");
    assert!(!report_of("").contains("UPDATE OF"));
    assert_eq!(report_of("of id, name"), "");
}
