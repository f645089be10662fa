//! `HYDRACACHE_CHECK=explain` says why a tag is coarse. The fix mode only counts such reads.

use crate::editing::Checkout;
use crate::project::{assert_cases, assert_contains, program};

const LIBRARY: &str = include_str!("programs/library.rs");
const FIXED: &str = include_str!("programs/library_fixed.rs");

const NAMES: &str = r#"fn boat(id: i64) -> Result<Vec<String>> {
    query_scalar("select name from boats where views = ?").bind(id).fetch_all(db) }"#;
const COUNT: &str = r#"fn boat(id: i64) -> Result<i64> {
    query_scalar("select count(name) from boats where views = ?").bind(id).fetch_one(db) }"#;
const RENAME: &str =
    r#"fn f(id: i64) { query("update boats set name = 'a' where id = ?").bind(id).execute(db); }"#;
const TRIPS: &str = r#"const TRIPS: &str = "create table trips (id integer primary key, views integer)";"#;
const UNKNOWN_VIEWS: &str = "`f`, the check cannot tell which values of `boats.views` the changed rows have";

/// The lines below the first read, without their places.
fn reasons(code: &str) -> String {
    let report = Checkout::with_boat(code, &[]).explain();
    let below = report.lines().skip_while(|line| !line.contains("reloads all")).skip(1);
    let lines = below.take_while(|line| line.starts_with("  "));
    lines
        .map(|line| line.split_once(": in ").map_or(line.trim(), |(_, rest)| rest))
        .collect::<Vec<_>>()
        .join("\n")
}

#[test]
fn the_fix_mode_only_counts_the_coarse_reads() {
    let first = Checkout::of("library", LIBRARY, &[]).fix().unwrap_err();
    let second = Checkout::of("library_fixed", FIXED, &[]).prune().unwrap();
    for report in [first, second] {
        assert_contains(
            &report,
            "\n3 reads with coarse tags: `HYDRACACHE_CHECK=explain cargo test` says why [coarse_tag]\n",
        );
        assert!(!report.contains("reloads all"), "{report}");
    }
    assert!(!program("library_fixed").report().unwrap().contains("coarse"));
}

#[test]
fn explain_gives_each_reason_and_changes_no_file() {
    for (name, text) in [("library", LIBRARY), ("library_fixed", FIXED)] {
        let line_of = |part: &str| text.lines().position(|line| line.contains(part)).expect("the text") + 1;
        let copy = Checkout::of(name, text, &[]);
        let report = copy.explain();
        assert_contains(&report, "`on_rack` reloads all its entries after `empty` [coarse_tag]\n");
        for (code, reason) in [
            ("rack - 1", "in `empty`, the check cannot follow `rack - 1` to an argument"),
            ("delete from", "in `discard`, the check cannot tell which values of `novels.writer`"),
            ("year + 1", "in `of_next_year`, the check cannot follow `year + 1` to an argument"),
        ] {
            assert_contains(&report, &format!(":{}: {reason}", line_of(code)));
        }
        assert_contains(&report, "tags by hand pay off");
        assert_eq!(copy.linked_text(), text);
    }
}

#[test]
fn it_names_a_write_that_has_the_tag_for_another_read() {
    let letters = include_str!("programs/letters.rs").replace("select subject from", "select 1 from");
    let report = Checkout::of("letters", &letters, &[]).explain();
    assert_contains(&report, "`in_tray` reloads all its entries after `burn`, `retitle` [coarse_tag]\n");
    assert_contains(&report, "\n  it shares `letters.tray` with `retitle`\n");
}

#[test]
fn a_reason_says_what_the_check_did_not_understand() {
    let code = format!(
        "fn boat(id: i32) {{\n boats::table.filter(boats::id.is(id)).select(boats::name).first(db)\n }}
        use diesel::prelude::*; table! {{ boats {{ id -> Integer, name -> Text }} }} {RENAME}"
    );
    assert_contains(
        &reasons(&code),
        "`boat`, the check did not recognize a filter of `boats` that equals an argument\n\
         boats::table.filter(boats::id.is(id)).select(boats::name).first(db)",
    );
    assert_contains(
        &reasons(&format!("{NAMES} {RENAME}")),
        "`boat`, the check cannot follow `boats.id` from each row of one plain query to the result",
    );
}

#[test]
fn a_count_blames_a_write_that_does_not_filter_by_its_column() {
    let fixed = r#"fn f(id: i64, views: i64) {
        query("update boats set name = 'a' where id = ? and views = ?").bind(id).bind(views).execute(db); }"#;
    assert_contains(&reasons(&format!("{COUNT} {RENAME}")), UNKNOWN_VIEWS);
    assert_eq!(reasons(&format!("{COUNT} {fixed}")), "");
    // With such a filter, the update would skip a row whose value is `NULL` or has just changed.
    assert!(!Checkout::with_boat(&format!("{COUNT} {RENAME}"), &[]).explain().contains("the filter"));
}

#[test]
fn an_argument_that_the_check_does_not_follow_is_not_called_missing() {
    for write in [
        r#"query("delete from boats where views in (?, ?)").bind(a).bind(b).execute(db)"#,
        r#"query("insert into boats (views, name) select ?, name from boats").bind(a).execute(db)"#,
        r#"let mut sql = QueryBuilder::new("delete from boats where views = "); sql.push_bind(a); sql.build().execute(db)"#,
    ] {
        assert_contains(&reasons(&format!("{COUNT} fn f(a: i64, b: i64) {{ {write}; }}")), UNKNOWN_VIEWS);
    }
}

#[test]
fn the_advice_ends_with_the_mode_that_removes_a_coarse_tag() {
    let report = Checkout::of("library_fixed", FIXED, &[]).explain();
    assert!(report.trim_end().ends_with("then run `HYDRACACHE_CHECK=prune cargo test`"), "{report}");
}

#[test]
fn it_names_no_argument_that_may_have_another_value() {
    const LOAD: &str = r#"let trip = query_as("select * from trips where id = ?").bind(id).fetch_one(db);"#;
    const RENAME_OLD: &str =
        r#"query("update boats set name = 'a' where views = ?").bind(trip.views).execute(db);"#;
    let cases = [
        // The argument is the new value, and the field the old one.
        r#"query("update trips set views = ? where id = ?").bind(views).bind(id).execute(db);"#,
        // The argument belongs to another row.
        r#"query("select 1 from trips where views = ?").bind(views).fetch_one(db);"#,
        r#"query("insert into trips (views) values (?)").bind(views).execute(db);"#,
    ];
    assert_cases(
        &cases.map(|code| (code, "`f`, the check cannot follow `trip.views` to an argument")),
        |code| {
            reasons(&format!("{COUNT} {TRIPS} fn f(id: i64, views: i64) {{ {LOAD} {code} {RENAME_OLD} }}"))
        },
    );

    let moves = r#"fn f(id: i64, views: i64) {
        let boat = query_as("select views from boats where id = ?").bind(id).fetch_one(db);
        query("update boats set views = ? where id = ? and views = ?").bind(views).bind(id).bind(boat.views).execute(db); }"#;
    assert_eq!(
        reasons(&format!("{COUNT} {moves}")),
        "`f`, the check cannot follow `boat.views` to an argument"
    );
}

#[test]
fn it_names_the_argument_that_a_row_was_loaded_by() {
    let reason = "`f`, the check cannot follow `trip.views` to an argument";
    let load = |argument| {
        format!(r#"query_as("select * from trips where views = ?").bind({argument}).fetch_one(db);"#)
    };
    let reasons_with = |loads: &str| {
        reasons(&format!(
            r#"{COUNT} {TRIPS} fn f(a: i64, b: i64) {{ let trip = {loads}
            query("update boats set name = 'a' where views = ?").bind(trip.views).execute(db); }}"#
        ))
    };
    assert_eq!(reasons_with(&load("b")), format!("{reason}\nfix, if they are equal: bind `b` instead"));
    assert_eq!(reasons_with(&(load("b") + &load("a"))), reason);
}

#[test]
fn it_names_the_argument_that_a_field_of_an_inserted_row_came_from() {
    let reason = "`f`, the check cannot follow `trip.views` to an argument\n\
        fix, if they are equal: bind `new.views` instead";
    assert_cases(&[("trip.views", reason), ("new.views", "")], |bound| {
        let code = format!(
            r#"{COUNT} {TRIPS}
            struct NewTrip {{ views: i64 }}
            fn f(new: &NewTrip) {{
                let trip = query_as("insert into trips (views) values (?) returning *").bind(new.views).fetch_one(db);
                query("update boats set name = 'a' where views = ?").bind({bound}).execute(db);
            }}"#
        );
        reasons(&code)
    });
}
