//! Runs the tables of the page `moving_over`. The tests are here because this package has the other caches.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(clippy::unnecessary_wraps, reason = "the return types are what is tested")]

mod from_cached;
mod from_moka;
mod from_others;
mod to_memoize;

/// The sections whose other side is not run.
const ONLY_OUR_SIDE: [&str; 2] = ["From Spring", "From FusionCache"];

#[test]
fn all_rust_code_of_the_tables_is_tested() {
    let dense = |code: &str| code.replace([' ', '\n', '\\'], "").replace(",crate=::hydracache", "");
    let tests = dense(concat!(
        include_str!("from_cached.rs"),
        include_str!("from_others.rs"),
        include_str!("to_memoize.rs"),
        include_str!("../../../hydracache/tests/it/moving_over.rs"),
    ));
    for text in include_str!("../../../docs/reference/moving_over.md").split("## ") {
        let first_column = usize::from(ONLY_OUR_SIDE.iter().any(|heading| text.starts_with(heading)));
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
