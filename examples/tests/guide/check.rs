//! The reports of `hydracache-check` that the manual quotes.

use super::blocks;

/// `cargo xtask mistakes` compares this file with the real report.
const MISTAKE: &str = include_str!("../../../tests/services/forum/mistakes/column_in_a_read.txt");

#[test]
fn the_quoted_reports_are_real() {
    for page in [include_str!("../../../README.md"), include_str!("../../../docs/guide/fix_mode.md")] {
        let report = blocks(page, "text").pop().unwrap();
        assert!(MISTAKE.contains(report), "{report}");
    }
}
