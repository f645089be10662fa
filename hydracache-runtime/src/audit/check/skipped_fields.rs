//! Looks for a difference that serde hides, such as a password hash with `#[serde(skip)]`.
//!
//! A skipped field may also hold the time of the load. So such a difference fails no test, and only lists
//! the function in the coverage.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::answer::Answer;
use crate::audit::{Comparison, View, printed, process};
use crate::entry::content::{AnyValue, AsDebug};
use crate::entry::encoding::read_back::ReadBack;

impl Answer {
    /// Compares the values with `==` and `Debug`, after the usual `comparison` has found no difference.
    pub(super) fn compare_skipped_fields(&self, now: &AnyValue, comparison: &Comparison) {
        let Some(function) = self.function else { return };
        // The program may never call these traits itself, so production must not run them.
        if !self.auditor().is_test() || process::has_hidden_difference(function.name()) {
            return;
        }
        let cached = self.entry.value();
        let traits = ReadBack::of(cached);
        let as_debug = traits.and_then(ReadBack::as_debug).or_else(|| function.value_as_debug());
        let differs_by_eq = match comparison {
            Comparison::Same => holds(&|| traits.is_some_and(|traits| traits.are_unequal(cached, now))),
            // `==` would see the other order.
            Comparison::Reordered => false,
            Comparison::Differs(_) => return,
        };
        if differs_by_eq || holds(&|| as_debug.is_some_and(|as_debug| differ_by_debug(as_debug, cached, now)))
        {
            process::record_hidden_difference(function.name());
        }
    }
}

/// Runs a test that calls the user's code. A panic counts as `false`.
fn holds(test: &dyn Fn() -> bool) -> bool {
    catch_unwind(AssertUnwindSafe(test)).unwrap_or(false)
}

fn differ_by_debug(as_debug: AsDebug, cached: &AnyValue, now: &AnyValue) -> bool {
    // Otherwise every release build would link the parser of `Debug` texts.
    if !cfg!(debug_assertions) {
        return false;
    }
    let Some(cached) = printed::whole_text(as_debug(cached)) else { return false };
    let Some(now) = printed::whole_text(as_debug(now)) else { return false };
    // Equal texts need no parsing. Other texts prove nothing, because a map may have any order.
    if cached == now {
        return false;
    }
    match (View::of_text(&cached), View::of_text(&now)) {
        (Some(cached), Some(now)) => matches!(Comparison::of_views(cached, now), Comparison::Differs(_)),
        _ => false,
    }
}
