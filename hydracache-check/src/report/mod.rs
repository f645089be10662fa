//! Step 6: words the result.
//!
//! A failed test prints the gaps, the doubts, the mistakes in its exceptions, and the summary. A passing test
//! prints only the summary. `tables.rs` is for our own tests.

mod bindings;
mod doubts;
mod gaps;
mod summary;
mod tables;

pub(crate) use self::bindings::bindings;
pub(crate) use self::tables::tables;
use crate::comparison::Gap;
use crate::exceptions::Exceptions;
use crate::program::Program;

/// The summary if the test passes, and the whole report if it fails.
pub(crate) fn write(program: &Program, gaps: &[Gap], exceptions: &Exceptions) -> Result<String, String> {
    let mut failures = gaps::describe(program, gaps);
    failures.extend(doubts::describe(program, exceptions));
    failures.extend(exceptions.errors());
    let summary = summary::write(program);
    if failures.is_empty() { Ok(summary) } else { Err(format!("{}\n\n{summary}", failures.join("\n"))) }
}

fn join(items: impl IntoIterator<Item = String>, separator: &str) -> String {
    items.into_iter().collect::<Vec<_>>().join(separator)
}
