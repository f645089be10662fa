//! Warnings go to stderr, because this crate has no logger.

use std::fmt::Display;
use std::io::{Write, stderr};

pub(crate) fn warn(problem: &dyn Display) {
    // `eprintln!` would panic if nobody reads the output, and a passing test would hide it.
    let _ = writeln!(stderr(), "hydracache: {problem}");
}
