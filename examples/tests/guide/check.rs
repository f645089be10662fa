//! The report of `hydracache-check` that the README quotes.

use super::blocks;

/// `cargo xtask mistakes` compares this file with the real report.
const MISTAKE: &str = include_str!("../../../tests/services/forum/mistakes/column_in_a_read.txt");

#[test]
fn the_quoted_report_is_real() {
    let report = blocks(include_str!("../../../README.md"), "text").pop().unwrap();
    assert!(MISTAKE.contains(report), "{report}");
}
