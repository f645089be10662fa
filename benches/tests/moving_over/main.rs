//! Runs the tables of the page `moving_over`. The tests are here because this package has the other caches.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(clippy::unnecessary_wraps, reason = "the return types are what is tested")]

mod from_cached;
mod from_others;

#[test]
fn all_rust_code_of_the_tables_is_tested() {
    let dense = |code: &str| code.replace([' ', '\n', '\\'], "").replace(",crate=::hydracache", "");
    let tests = dense(concat!(include_str!("from_cached.rs"), include_str!("from_others.rs")));
    let page = include_str!("../../../docs/reference/moving_over.md");
    let (rust, other_languages) = page.split_once("# From Spring").unwrap();
    for (text, first_column) in [(rust, 0), (other_languages, 1)] {
        let rows = text.lines().filter(|line| line.starts_with("| `"));
        for cell in rows.flat_map(|row| row.split(" | ").take(2).skip(first_column)) {
            for code in cell.split('`').skip(1).step_by(2) {
                assert!(tests.contains(&dense(code)), "no test contains `{code}`");
            }
        }
    }
}

/// Caches for one test.
fn runtime() -> hydracache::Runtime {
    hydracache::Runtime::builder().build().unwrap()
}
