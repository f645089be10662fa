//! The syntax of dumps, clients and migration tools hides no part of the schema.

use crate::project::{Project, assert_cases, assert_contains, failures};
use crate::schema::{CASCADE, NO_CASCADE, TABLES, facts};

const WITH_CASCADE: &str = "deletes a, deletes b";

fn delete_with(files: &[(&str, &str)]) -> String {
    Project::of(&[files, &[("lib.rs", r#"fn f() { query("delete from a"); }"#)]].concat()).facts()
}

#[test]
fn no_syntax_hides_the_next_statement() {
    let cases = [
        "\\connect shop\n",
        "\\set ON_ERROR_STOP on\nselect 1 as one \\gset\n",
        "#it's a comment\n",
        "#-----\ncreate table c (x int, #it's x\n y int);",
        "create view v as select '{}'::jsonb\n  #>> '{a}', '{}'::jsonb #- '{a}', 1#2;",
        "copy a (id) from stdin;\nit's; a (row\n\\.\n",
        r"insert into a values ('Gull\'s Rest');",
        r#"insert into a values ("5\" nail");"#,
        r"insert into a values ('c:\');",
        r"insert into a values ('c:\', E'Gull\'s');",
        "create table c (x text[] default array['a', 'b'], y int[] default array[array[1, 2], array[3, 4]]);",
        "/*M!999999\\- enable the sandbox mode */\n/*!40101 SET NAMES utf8mb4 */;",
        "delimiter $$\ncreate procedure p() begin select 1; end$$\ndelimiter ;\n",
        "create event e on schedule every 1 day do begin if 1 then select 1; end if; end;",
    ];
    assert_cases(&cases.map(|syntax| (syntax, WITH_CASCADE)), |syntax| {
        // With the second one, a quote that is misread finds its end.
        let script = format!("{syntax}{CASCADE}{syntax}");
        let summary = Project::of(&[("1.sql", &script)]).with_club().report().unwrap_or_else(|report| report);
        if summary.contains("does not parse") { summary } else { facts(&script, "delete from a") }
    });
}

#[test]
fn a_dump_of_mysql_has_its_views_in_comments() {
    let dump = "/*!50001 CREATE VIEW `v` AS SELECT 1 AS `id` */;
        /*!50001 DROP VIEW IF EXISTS `v`*/;
        /*!50001 CREATE ALGORITHM=UNDEFINED */
        /*!50013 DEFINER=`app`@`%` SQL SECURITY DEFINER */
        /*!50001 VIEW `v` AS select `a`.`id` AS `id` from `a` */;
        /* create view v as select 1 from b */";
    assert_eq!(facts(dump, "select 1 from v"), "reads a, reads a.id, reads v");
    let altered = format!("{dump} alter view v as select 1 from b");
    assert_eq!(facts(&altered, "select 1 from v"), "reads b, reads v");
}

#[test]
fn the_down_part_of_a_script_is_skipped() {
    let cases = [
        "---- create above / drop below ----",
        "-- migrate:down transaction:false",
        "--+goose Down",
        "-- +migrate Down notransaction",
        "-- //@UNDO",
        "# --- !Downs",
        "-- Up Migration\n-- Down Migration",
    ];
    assert_cases(&cases.map(|marker| (marker, WITH_CASCADE)), |marker| {
        facts(&format!("{CASCADE}{marker}\n{NO_CASCADE}"), "delete from a")
    });
    assert_eq!(facts(&format!("-- +goose Down\n-- +goose Up\n{CASCADE}"), "delete from a"), WITH_CASCADE);
    for comment in ["-- down", "-- Undo", "-- migrate downloads"] {
        assert_eq!(facts(&format!("{CASCADE}{comment}\n{NO_CASCADE}"), "delete from a"), "deletes a");
    }
}

#[test]
fn a_down_script_is_skipped() {
    let cases = [
        ("2.do.sql 2.undo.sql", WITH_CASCADE),
        ("deploy/2.sql revert/2.sql", WITH_CASCADE),
        ("2_a_up.sql 2_a_down.sql", WITH_CASCADE),
        ("V2__a.sql U2__a.sql", WITH_CASCADE),
        ("2_a.sql 3_scale_down.sql", "deletes a"),
    ];
    assert_cases(&cases, |names| {
        let (up, down) = names.split_once(' ').unwrap();
        // Whichever runs last, the down script would win.
        let reset = "create table c (x references a on delete cascade)";
        let down_script = if down.contains("scale") { NO_CASCADE } else { &format!("{NO_CASCADE}{reset}") };
        delete_with(&[(up, &format!("{TABLES}{CASCADE}")), (down, down_script)])
    });
}

#[test]
fn an_old_dump_removes_nothing_that_a_migration_has_added() {
    let migration = ("migrations/1.sql", &*format!("{TABLES}{CASCADE}create view v as select 1 from a"));
    let dump = format!("{NO_CASCADE} drop table b; {TABLES} create view v as select 1 from b");
    for name in ["seeds/demo.sql", "seeds/01_demo.sql", "schema.sql"] {
        assert_eq!(delete_with(&[migration, (name, &dump)]), WITH_CASCADE, "{name}");
    }
    let read = ("lib.rs", r#"fn f() { query("select 1 from v"); }"#);
    assert_eq!(Project::of(&[migration, ("schema.sql", &dump), read]).facts(), "reads a, reads b, reads v");

    let baseline = ("db/schema.sql", &*format!("{TABLES}{CASCADE}"));
    assert_eq!(delete_with(&[baseline, ("migrations/1.sql", NO_CASCADE)]), "deletes a");
}

#[test]
fn a_block_may_build_its_statements() {
    let cases = [
        "execute 'alter table b add foreign key (a_id) references a on delete cascade'",
        "sql := 'alter table b add constraint ' || name || ' foreign key (a_id) '\n'references a on delete cascade'; execute sql",
        "execute format('alter table b add constraint %I foreign key (a_id) references a on delete cascade', name)",
    ];
    assert_cases(&cases.map(|statement| (statement, WITH_CASCADE)), |statement| {
        facts(&format!("do $$ begin {statement}; end $$"), "delete from a")
    });
}

#[test]
fn a_computed_statement_fails_only_if_it_may_hide_a_cascade() {
    let check = |sql: &str| {
        let script = format!(
            "create function prepare(t text) returns void as $$ begin execute format('{sql}', t); end $$;
            select prepare('users')"
        );
        failures(Project::of(&[("1.sql", &script)]).with_club())
    };
    assert_contains(
        &check("alter table %I add x int references users"),
        "1.sql:2: this statement does not parse",
    );
    assert_eq!(check("alter table %I owner to app"), "");
}

/// A time that grows with the square of the size would be minutes here.
#[test]
fn a_dump_with_many_rows_is_read() {
    let rows = "1\tone; two\n".repeat(100_000);
    let broken = "what;\n".repeat(50_000);
    let dump = format!("copy a from stdin;\n{rows}\\.\n{broken}{CASCADE}");
    assert_eq!(facts(&dump, "delete from a"), WITH_CASCADE);
}
