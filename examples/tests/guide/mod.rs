//! The programs and recipes of the guide that a documentation test cannot run.
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

#[cfg(feature = "actix")]
mod actix_diesel;
mod advice;
mod check;
mod command;
mod computations;
mod fix_mode;
#[cfg(feature = "http")]
mod http;
mod many_threads;
#[cfg(feature = "actix")]
mod own_threads;
#[cfg(feature = "manual-clock")]
mod recipes;
#[cfg(feature = "redis")]
mod renamed_tag;
#[cfg(feature = "redis")]
mod service;
#[cfg(feature = "manual-clock")]
mod tenants;

/// The code blocks of a page whose fence names exactly this language.
fn blocks<'a>(page: &'a str, language: &str) -> Vec<&'a str> {
    let fenced = page.split("```").skip(1).step_by(2);
    fenced.filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n')).collect()
}

/// Checks that each Rust block of a page is a part of `source`, apart from its indentation.
#[cfg(feature = "manual-clock")]
fn assert_contains_blocks(source: &str, page: &str) {
    let dense = |code: &str| code.split_whitespace().collect::<String>();
    let shown = blocks(page, "rust,ignore");
    assert!(!shown.is_empty());
    for block in shown {
        assert!(dense(source).contains(&dense(block)), "the source lacks this block:\n{block}");
    }
}

/// A program without its opening comment.
fn code(source: &str) -> &str {
    source.split_once("\n\n").unwrap().1
}

/// Passes the words of each command in the page's terminal session to `run`, and compares the output.
fn replay(page: &str, mut run: impl FnMut(&[&str]) -> String) {
    for step in blocks(page, "console")[0].strip_prefix("$ ").unwrap().split("$ ") {
        let (command, shown) = step.split_once('\n').unwrap();
        assert_eq!(run(&command.split(' ').collect::<Vec<_>>()).trim(), shown.trim(), "{command}");
    }
}
