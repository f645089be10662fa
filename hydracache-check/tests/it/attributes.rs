//! Programs whose reads and writes are both linked.

use crate::project::{Project, assert_contains, failures, pairs, program};

#[test]
fn the_report_has_each_gap_with_its_fixes() {
    assert_eq!(program("shelf").report().unwrap_err(), include_str!("programs/shelf.txt").trim_end());
}

#[test]
#[should_panic(expected = "`lend` inserts into `loans`, but does not invalidate `loans`")]
fn run_panics_with_the_report() {
    program("shelf").run();
}

#[test]
fn a_read_follows_the_cached_functions_that_it_tracks() {
    assert_eq!(pairs(program("nested")), "reprice>independent reprice>not_tracked reprice>past_the_cache");
}

#[test]
fn a_computed_tag_fails_on_a_read_and_is_trusted_on_a_write() {
    assert_contains(&failures(program("computed")), "computed.rs:10: `amount` has a computed tag");
    assert_eq!(
        program("computed").allow_read("amount", "audited").allow_read("rates", "audited").report().unwrap(),
        "compared the tables of 1 read and 1 write; the audit compares ids\n  no query found: rates [read_without_query]\n  \
         trusted: import (computed tag) [trusted_invalidation]\n  \
         not understood: rates (a table's name is computed) [not_understood]"
    );
}

#[test]
fn an_attribute_that_is_not_linked_fails_until_it_is_allowed() {
    let project = Project::with_code(
        r#"use hydracache::cached as keep;
        #[keep] fn read() {}
        #[cfg_attr(feature = "cache", hydracache::invalidates(all(read)))] fn write() { query("delete from users"); }
        #[cached::proc_macro::cached] fn of_another_crate() {}"#,
    );
    let report = failures(project.with_club());
    assert_contains(&report, "app/lib.rs:2: `read` has `#[cached]`, but is not linked into this test");
    assert_contains(&report, "app/lib.rs:3: `write` has `#[invalidates]`");
    assert_contains(&report, "move the test to the binary, add `use app as _;`");
    project.with_club().allow_read("read", "a worker's").allow_write("write", "a worker's").run();
}

#[test]
fn a_check_that_compares_nothing_fails() {
    assert_contains(&failures(Project::with_code("").alone()), "no cached function has a query");
}

#[test]
fn a_call_through_a_trait_goes_through_its_caching_decorator() {
    assert_eq!(pairs(program("decorated")), "directly>Cached::text Stored::remove>Cached::text");
    assert_contains(&program("decorated").report().unwrap_err(), "trusted: Cached::edit (decorator)");
}
