//! Attributes with `within`.

use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime};

use crate::editing::Checkout;
use crate::programs::polls;
use crate::project::assert_contains;

const POLLS: &str = include_str!("programs/polls.rs");
const OF_VIEW: &str = r#"#[invalidates(tags = ["polls.id:{id}"], within = "10s")]"#;
const SPARE_QUERY: &str = "select 1 from others";

fn edited(edits: &[(&str, &str)]) -> String {
    edits.iter().fold(POLLS.to_owned(), |text, (old, new)| {
        assert_contains(&text, old);
        text.replace(old, new)
    })
}

fn copy(edits: &[(&str, &str)]) -> Checkout {
    Checkout::of("polls", &edited(edits), &[])
}

#[test]
fn a_lagging_target_counts_as_invalidated() {
    let copy = copy(&[]);
    for report in [copy.check(), copy.fix(), copy.prune()] {
        let report = report.unwrap();
        assert_contains(&report, "compared the tables of 3 reads and 3 writes");
        assert!(!report.contains("trusted") && !report.contains("surplus_tag"), "{report}");
    }
    assert_eq!(copy.linked_text(), POLLS);
}

#[test]
fn the_first_fix_for_a_counter_works() {
    // The copy's `view` has a new name, so the linked attribute is not its own.
    let report = copy(&[(OF_VIEW, ""), ("fn view", "fn bare_view")]).fix().unwrap_err();
    assert_contains(
        &report,
        &format!("[counter_write]\n  fix, if it may lag: add `{OF_VIEW}` to `bare_view`\n  or,"),
    );

    let clock = ManualClock::new();
    let runtime = Runtime::builder().cache(HydraCache::local().clock(clock.clone())).build().unwrap();
    runtime.sync_scope(|| {
        polls::poll(1);
        polls::view(1);
        assert!(polls::poll::peek(1).is_some());
        clock.advance(Duration::from_secs(10));
        assert!(polls::poll::peek(1).is_none());
    });
}

#[test]
fn each_counter_of_a_column_gets_all_three_fixes() {
    let counter = |name| {
        format!(
            r#"fn {name}(id: i64) {{ query("update polls set views = views + 1 where id = ?").bind(id).execute(); }}"#
        )
    };
    let text = [POLLS, &counter("open"), &counter("share")].join("\n");
    let report = Checkout::of("polls", &text, &[]).fix().unwrap_err();
    assert_eq!(report.matches(&format!("fix, if it may lag: add `{OF_VIEW}`")).count(), 2, "{report}");
}

#[test]
fn a_new_tag_goes_into_an_exact_attribute() {
    let read = (SPARE_QUERY, "select 1 from ballots where poll = ?");
    let delete = ("update polls set title = 'a' where id = ?", "delete from ballots where poll = ?");
    let copy = copy(&[read, delete]);
    copy.fix().unwrap_err();
    let lagging = r#"#[invalidates(tags = ["polls.id:{id}", "polls.rows"], within"#;
    let fixed = [
        read,
        delete,
        ("#[cached]", r#"#[cached(tags = ["ballots.poll:{id}"])]"#),
        (
            r#"#[invalidates(tags = ["polls.id:{id}"])]"#,
            r#"#[invalidates(tags = ["polls.id:{id}", "ballots.poll:{id}"])]"#,
        ),
        (lagging, &format!("#[invalidates(tags = [\"ballots.poll:{{id}}\"])]\n{lagging}")),
    ];
    assert_eq!(copy.linked_text(), edited(&fixed));
}

#[test]
fn a_lagging_counter_gets_no_exact_tag_without_a_question() {
    let read = (SPARE_QUERY, "select sum(views) from polls");
    let copy = copy(&[read]);
    let report = copy.fix().unwrap_err();
    assert_contains(&report, r#"invalidates(tags = ["polls.rows"], within = "10s")]` to `view`"#);
    assert_eq!(copy.linked_text(), edited(&[read]));
}

#[test]
fn a_new_read_gets_the_tag_that_a_lagging_counter_has() {
    let read = (SPARE_QUERY, "select views from polls where id = ?");
    let copy = copy(&[read]);
    let report = copy.check().unwrap_err();
    assert_contains(&report, r#"fix, if it may lag: add `"polls.id:{id}"` to the tags of `spare`"#);
    assert_contains(&report, "and if `view` has a tag of these reads already, move it to an attribute");
    copy.fix().unwrap_err();
    assert_eq!(copy.linked_text(), edited(&[read, ("#[cached]", r#"#[cached(tags = ["polls.id:{id}"])]"#)]));
}

#[test]
fn prune_leaves_a_function_with_within_alone() {
    // Nothing needs the exact tag of `vote` now.
    let read = ("select title, views, votes from", "select title, views from");
    let copy = copy(&[read]);
    copy.prune().unwrap();
    assert_eq!(copy.linked_text(), edited(&[read]));
}

#[test]
fn a_variant_for_another_cfg_is_compared() {
    let variant = |tag| {
        format!(
            r#"{POLLS}#[cfg(feature = "other")] #[invalidates(tags = ["{tag}"], within = lag(1, 2))]
            fn view(id: i64) {{ query("update polls set views = 0 where id = ?").bind(id).execute(); }}"#
        )
    };
    Checkout::of("polls", &variant("polls.id:{id}"), &[]).check().unwrap();
    let report = Checkout::of("polls", &variant("ballots.rows"), &[]).check().unwrap_err();
    assert_contains(&report, "`view` updates `polls.views`, but does not invalidate `poll`");
}
