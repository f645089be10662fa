//! The tags of a read's rows: what the fix mode writes, proves and prunes.

use crate::editing::Checkout;
use crate::project::{assert_cases, assert_contains, failures, listed, pairs, program};

const LIBRARY: &str = include_str!("programs/library.rs");
const FIXED: &str = include_str!("programs/library_fixed.rs");

fn edited(edit: &str) -> Checkout {
    let (old, new) = edit.split_once(" => ").expect("an edit");
    assert_contains(FIXED, old);
    Checkout::of("library_fixed", &FIXED.replace(old, new), &[])
}

#[test]
fn the_fix_mode_writes_the_tags_of_rows() {
    let copy = Checkout::of("library", LIBRARY, &[]);
    copy.fix().unwrap_err();
    assert_eq!(copy.linked_text(), FIXED);
    assert_eq!(failures(program("library_fixed")), "");
    Checkout::of("library_fixed", FIXED, &[]).prune().unwrap();
}

#[test]
fn each_run_proves_the_tags_of_rows_again() {
    let cases = [
        ("set title = 'a' => set title = 'b'", ""),
        // The order of a page, and a filter.
        ("set title = 'a' => set year = 1", "retitle"),
        ("n.writer where rack = ? => n.writer where name <> '' and rack = ?", "rename"),
        // The key is no longer where the tag takes it from.
        ("select n.id, n.writer, => select n.id, n.year,", "rename"),
        (
            "select id, title from novels where writer => select distinct id, title from novels where writer",
            "retitle",
        ),
        // A list becomes a page.
        ("n.writer where rack = ?\" => n.writer where rack = ? limit 9\"", "shelve discard"),
        (".bind(rack).bind(id) => .bind(rack + 1).bind(id)", "shelve"),
        ("bind(writer as i64) => bind(writer as i32)", "acquire"),
        ("values (?) returning => values (?), (1) returning", "acquire"),
    ];
    assert_cases(&cases, |edit| {
        let report = edited(edit).check().err().unwrap_or_default();
        let writes = ["retitle", "rename", "shelve", "discard", "acquire", "empty"];
        let failing = writes.into_iter().filter(|write| report.contains(&format!(": `{write}` ")));
        failing.collect::<Vec<_>>().join(" ")
    });
}

#[test]
fn prune_removes_a_loop_that_nothing_needs() {
    let copy = edited(
        "select id, title from novels where writer => select distinct id, title from novels where writer",
    );
    copy.prune().unwrap_err();
    let expected = r#"#[cached(ttl = "1h", tags = ["novels.writer", "novels.writer:{writer as i64}"])]"#;
    assert_contains(&copy.linked_text(), expected);

    let copy = edited("set name = 'a' => set id = id");
    copy.prune().unwrap_err();
    assert_contains(
        &copy.linked_text(),
        "for each in result.iter() { tags = [\"novels.id:{each.0}\"] })]\nfn on_rack",
    );
}

#[test]
fn a_tag_from_the_result_covers_no_new_row_and_a_helper_only_the_row_that_it_gets() {
    assert_eq!(pairs(program("crates")), "unload>on_dock unload_any>on_dock");
    assert_eq!(
        listed(program("crates"), "possibly_stale"),
        "in_bay (after weigh_next; the fix mode covers it), in_bay (after weigh_other; the fix mode covers it)"
    );
}
