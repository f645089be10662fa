//! What the check cannot read is named.

use crate::project::{Project, assert_contains, failures, pairs};

fn with_sql(sql: &str) -> Project {
    Project::with_code(&format!("fn f() {{ query({sql:?}); }}"))
}

#[test]
fn a_rust_file_that_does_not_parse_fails_until_it_is_skipped() {
    let project = Project::of(&[("lib.rs", "mod draft;"), ("draft.rs", "\nfn f() { let = 1; }")]);
    let report = failures(project.alone());
    assert_contains(&report, "draft.rs:2: this file does not parse: expected");
    assert_contains(&report, r#"add `.skip_path("draft.rs", "why")`"#);
    assert!(!failures(project.alone().skip_path("draft.rs", "why")).contains("draft.rs"));
}

#[test]
fn a_broken_migration_is_named_and_fails_if_it_may_hide_a_cascade() {
    for broken in [
        "create table a (b references c",
        "create tabel a (b references c)",
        "create table a (b references c on delete cascad)",
    ] {
        let project = Project::of(&[("1.sql", &format!("select 1;\n{broken}"))]);
        assert_contains(&failures(project.with_club()), "1.sql:2: this statement does not parse");
    }
    let summary = Project::of(&[("1.sql", "craete index a on b")]).with_club().report().unwrap();
    assert_contains(&summary, "1.sql:1 (this statement does not parse)");
}

#[test]
fn utf_16_is_read_and_a_latin_1_comment_is_harmless() {
    let project = Project::of(&[]);
    std::fs::write(project.path().join("1.sql"), b"-- caf\xe9\ncreate table a (b)").unwrap();
    assert_eq!(failures(project.with_club()), "");
    let utf_16 =
        "\u{feff}select 1;\ncreate table c (b references a".encode_utf16().flat_map(u16::to_le_bytes);
    std::fs::write(project.path().join("2.sql"), utf_16.collect::<Vec<_>>()).unwrap();
    assert_contains(&failures(project.with_club()), "2.sql:2: this statement does not parse");
}

#[test]
fn a_write_that_is_not_understood_fails_if_it_mentions_a_cached_table() {
    let project = with_sql("update top (1) users set name = 'a'");
    let report = failures(project.with_club());
    assert_contains(&report, "app/lib.rs:1: `f` has a write that is not understood");
    assert_contains(&report, "None of its callers is checked");
    project.with_club().allow_write("f", "why").run();
    assert_contains(
        &with_sql("update top (1) logs set a = 1").with_club().report().unwrap(),
        "not understood: f",
    );
}

#[test]
fn a_read_that_is_not_understood_is_listed_only_for_a_cached_function() {
    let summary = with_sql("select * from {table}").with_club().report().unwrap();
    assert!(!summary.contains("not understood"), "{summary}");
}

fn nested(open: &str, close: &str, depth: usize) -> String {
    format!("{}1{}", open.repeat(depth), close.repeat(depth))
}

#[test]
fn sql_within_the_limits_is_parsed() {
    for value in
        [nested("(select ", ")", 32), nested("case when a then ", " end", 32), nested("1 + ", "", 4_990)]
    {
        assert_eq!(with_sql(&format!("update teams set motto = {value}")).facts(), "updates teams.motto");
    }
}

#[test]
fn other_sql_is_named_and_counts_with_all_columns() {
    for (value, message) in [
        (nested("(select ", ")", 33), "is nested more than 32 levels deep"),
        (nested("(", ")", 20_000), "has more than 10000 tokens"),
        (nested("1 + ", "", 5_000), "has more than 10000 tokens"),
        (nested("- ", "", 1_000), "does not parse"),
        // A parser that backtracks at each level would never finish these.
        (nested("(select * from (", " = ))", 16), "does not parse"),
        (nested("cast(", " as = )", 30), "does not parse"),
        (format!("(select 1 from {})", nested("(", ")", 30)), "does not parse"),
        ("'open".to_owned(), "does not parse"),
    ] {
        let project = with_sql(&format!("update teams set motto = {value}"));
        assert_eq!(pairs(project.with_club()), "f>card", "{value:.60}");
        assert_contains(
            &project.with_club().report().unwrap_err(),
            &format!("not understood: f (the SQL {message}"),
        );
    }
}

#[test]
fn sql_that_is_cut_anywhere_hides_no_other_write() {
    let sql = r#"create table "é" (a references [b] (c) on delete set null, primary key (a)); do $x$ alter table a $x$;
        /* ü */ update `a`.b set c = 'it\'s', d = {e} where f in (select g from h join i on i.j = h.k where l = $1)"#;
    let parts: Vec<_> = sql.char_indices().flat_map(|(at, _)| [&sql[..at], &sql[at..]]).collect();
    let project =
        Project::with_code(&format!(r#"fn cut() {{ {parts:?}; }} fn f() {{ query("delete from z"); }}"#));
    assert_eq!(project.facts(), "deletes z");
}
