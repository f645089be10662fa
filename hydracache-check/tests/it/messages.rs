//! The whole message of each rule. The snapshots are in `messages/`: to rewrite them, set
//! `INSTA_UPDATE=always`, and read the difference.

use std::fs;

use hydracache_check::Queries;

use crate::editing::Checkout;
use crate::project::{Project, assert_contains, program};

fn report(check: Queries) -> String {
    check.report().unwrap_or_else(|failure| failure)
}

#[track_caller]
fn assert_message(rule: &str, report: &str) {
    assert_contains(report, &format!(" [{rule}]"));
    // A child process also prints its panics.
    let is_of_panic =
        |line: &str| ["thread '", "note: ", "assertion failed"].iter().any(|start| line.starts_with(start));
    let lines = report.lines().filter(|line| !is_of_panic(line));
    let text = without_directories(lines.collect::<Vec<_>>().join("\n"));
    insta::with_settings!({ snapshot_path => "messages", prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(rule, text.trim());
    });
}

/// The start of a path depends on the machine.
fn without_directories(mut text: String) -> String {
    for end in ["-project/", "tests/it/"] {
        while let Some(at) = text.find(end) {
            let start = text[..at].rfind([' ', '\n', '"']).map_or(0, |before| before + 1);
            text.replace_range(start..at + end.len(), "");
        }
    }
    text
}

#[test]
fn each_rule_has_a_test_and_a_heading_in_the_manual() {
    let manual = fs::read_to_string("../docs/reference/check.md").unwrap();
    let tests = fs::read_to_string("tests/it/messages.rs").unwrap();
    let files = fs::read_dir("src/rules").unwrap().map(|file| file.unwrap().path());
    for rule in files.map(|file| file.file_stem().unwrap().display().to_string()).filter(|name| name != "mod")
    {
        assert!(tests.contains(&format!("fn {rule}()")), "`{rule}` has no test here");
        assert!(manual.contains(&format!("### `{rule}`\n")), "`{rule}` has no heading");
    }
}

#[test]
fn missing_invalidation() {
    let project = Project::with_code(r#"fn end_session() { query("delete from sessions").execute(db); }"#);
    assert_message("missing_invalidation", &report(project.with_club()));
}

#[test]
fn wrong_id() {
    assert_message(
        "wrong_id",
        &report(
            program("bank")
                .allow_write("gift", "why")
                .allow_write("set_pin", "why")
                .allow_write("relocate", "why"),
        ),
    );
}

#[test]
fn early_invalidation() {
    let project = Project::with_code(
        "fn open(db: &Pool) { let mut tx = db.begin(); programs::early::fill(&mut tx, 1); tx.commit(); }",
    );
    assert_message(
        "early_invalidation",
        &report(program("early").directory(project.path()).allow_write("prepare", "why")),
    );
}

#[test]
fn placeholder_in_tag() {
    let project =
        Project::with_code(r#"fn end_session() { cache.invalidate_tag("session:<the row's id>"); }"#);
    assert_message("placeholder_in_tag", &report(project.with_club()));
}

#[test]
fn unreadable_source() {
    let project = Project::with_code("fn broken( {}");
    assert_message("unreadable_source", &report(project.with_club()));
}

#[test]
fn unlinked_attribute() {
    let project = Project::with_code("#[hydracache::cached] fn motto() {}");
    assert_message("unlinked_attribute", &report(project.with_club()));
}

#[test]
fn computed_tag() {
    assert_message("computed_tag", &report(program("computed").allow_read("rates", "why")));
}

#[test]
fn computed_table() {
    assert_message("computed_table", &report(program("computed").allow_read("amount", "why")));
}

#[test]
fn unknown_write() {
    let project =
        Project::with_code(r#"fn clear(table: &str) { query(format!("delete from {table}")).execute(db); }"#);
    assert_message("unknown_write", &report(project.with_club()));
}

#[test]
fn unknown_helper_table() {
    let project = Project::with_code(
        "use sea_orm::*;
        async fn discard<R: ModelTrait>(db: &DbConn, row: R) { row.delete(db).await; }
        async fn tidy(db: &DbConn) { discard(db, other::load()).await; }",
    );
    assert_message("unknown_helper_table", &report(project.with_club()));
}

#[test]
fn unknown_trigger() {
    let trigger =
        "create function audit() returns trigger as $$ begin execute command; end $$ language plpgsql;
        create trigger audited after update on teams execute function audit();";
    let code = r#"fn set_motto() { query("update teams set motto = 'a'").execute(db); }"#;
    let project = Project::of(&[("1.sql", trigger), ("app/lib.rs", code)]);
    assert_message("unknown_trigger", &report(project.with_club()));
}

#[test]
fn undefined_table() {
    let project = Project::with_store(r#"fn load() { query("select title from charts"); }"#, "");
    assert_message("undefined_table", &report(project.with_offers()));
}

#[test]
fn nothing_compared() {
    assert_message("nothing_compared", &report(Project::with_code("").alone()));
}

#[test]
fn missing_schema() {
    // Its tables are in `club.sql`.
    assert_message("missing_schema", &report(program("club")));
}

#[test]
fn invalid_exception() {
    let project = Project::with_code("");
    assert_message("invalid_exception", &report(project.with_club().allow_column("users.vists", "why")));
}

#[test]
fn clock_dependent_read() {
    let project = Project::with_store(
        r#"fn load() { query("select title from offers where ends_at > now()"); }
        fn end() { query("delete from offers").execute(db); }"#,
        "",
    );
    assert_message("clock_dependent_read", &report(project.with_offers()));
}

#[test]
fn counter_write() {
    let project =
        Project::with_code(r#"fn view() { query("update boats set views = views + 1").execute(db); }"#);
    assert_message("counter_write", &report(program("boats").directory(project.path())));
}

#[test]
fn write_in_read() {
    let store = r#"fn add_and_read() { query("select id from offers"); query("delete from clicks"); }"#;
    let copy = Checkout::of("offers", include_str!("programs/offers.rs"), &[("store/lib.rs", store)]);
    assert_message("write_in_read", &copy.fix().unwrap_err());
}

#[test]
fn late_invalidation() {
    let project = Project::with_code(
        r#"async fn sink() { query("delete from boats").execute(db).await; mail().await; }"#,
    );
    assert_message("late_invalidation", &report(program("boats").directory(project.path())));
}

#[test]
fn no_safe_place() {
    let project = Project::with_code(
        r#"fn sink() { tokio::spawn(async { query("delete from boats").execute(db).await }); }"#,
    );
    assert_message("no_safe_place", &report(program("boats").directory(project.path())));
}

#[test]
fn unwritable_function() {
    let project = Project::with_code(
        r#"async fn sink() -> Result<(), Box<dyn std::error::Error>> { query("delete from boats").execute(db).await }"#,
    );
    assert_message("unwritable_function", &report(program("boats").directory(project.path())));
}

#[test]
fn read_without_query() {
    let project = Project::with_store(r#"fn load() { query("select title from offers"); }"#, "");
    assert_message("read_without_query", &report(project.with_offers()));
}

#[test]
fn trusted_invalidation() {
    assert_message(
        "trusted_invalidation",
        &report(program("computed").allow_read("amount", "why").allow_read("rates", "why")),
    );
}

#[test]
fn unproved_id() {
    let writes = ["transfer", "gift", "set_pin", "relocate"];
    let check = writes.into_iter().fold(program("bank"), |check, write| check.allow_write(write, "why"));
    assert_message("unproved_id", &report(check));
}

#[test]
fn possibly_stale() {
    assert_message("possibly_stale", &report(program("released/by_hand")));
}

#[test]
fn advisory_lock() {
    let project = Project::with_code(r#"fn send_mail() { query("select pg_advisory_lock(7)"); }"#);
    assert_message("advisory_lock", &report(project.with_club()));
}

#[test]
fn not_followed() {
    let function =
        "create function rank(id integer) returns integer as $$ select 1 from badges $$ language sql";
    let project = Project::of(&[("1.sql", function)]);
    assert_message("not_followed", &report(project.with_club()));
}

#[test]
fn not_understood() {
    let project = Project::with_code(r#"fn set_motto() { query("update top (1) teams set motto = 1"); }"#);
    assert_message("not_understood", &report(project.with_club().allow_write("set_motto", "why")));
}

#[test]
fn surplus_tag() {
    assert_message("surplus_tag", &report(program("released/v0_1_29")));
}

#[test]
fn unneeded_exception() {
    let project = Project::with_code("");
    assert_message("unneeded_exception", &report(project.with_club().allow_table("badges", "why")));
}

#[test]
fn coarse_tag() {
    let code = r#"fn boat(id: i64) -> Result<i64> { query_scalar("select views from boats where id = ?").bind(id + 1).fetch_one(db) }
        fn sink(id: i64) { query("delete from boats where id = ?").bind(id).execute(db); }"#;
    assert_message("coarse_tag", &Checkout::with_boat(code, &[]).explain());
}
