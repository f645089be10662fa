//! Looks for a difference that serde hides, such as a password hash with `#[serde(skip)]`.
//!
//! A skipped field may also hold the time of the load. So such a difference fails no test, and only lists the
//! function in the coverage.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use super::answer::Answer;
use crate::audit::{Comparison, View, printed, process};
use crate::base::side_thread::{self, NoAnswer};
use crate::base::sync::Arc;
use crate::base::type_names::may_contain_structs;
use crate::entry::content::{AnyValue, AsDebug};
use crate::entry::encoding::read_back::ReadBack;

/// How long a test waits for `Debug`. After a timeout, the function is not probed again.
const PATIENCE: Duration = Duration::from_secs(3);

impl Answer {
    /// Compares the values by `Debug`, after the usual `comparison` has found no difference. It does not ask
    /// `==`: serde often skips locks and cycles, and nothing can stop a comparison of those.
    pub(super) fn compare_skipped_fields(&self, now: &AnyValue, comparison: &Comparison) {
        let Some(function) = self.function else { return };
        // The program may never call `Debug` itself, so production must not run it. And no release build
        // should link the parser of its texts.
        if !cfg!(debug_assertions)
            || !self.auditor().is_test()
            || process::has_hidden_difference(function.name())
        {
            return;
        }
        let Some((cached, info)) = self.entry.stored.value() else { return };
        if matches!(comparison, Comparison::Differs(_)) || !may_contain_structs(info.name()) {
            return;
        }
        let as_debug =
            ReadBack::of(cached).and_then(ReadBack::as_debug).or_else(|| function.value_as_debug());
        let Some(as_debug) = as_debug else { return };
        let entry = Arc::clone(&self.entry);
        let probe = move || text_of(as_debug, entry.value());
        let may_be_stale = match side_thread::run("hydracache-audit", PATIENCE, probe) {
            Ok(Some(cached)) => text_of(as_debug, now).is_some_and(|now| differ(&cached, &now)),
            Ok(None) | Err(NoAnswer::NoThread) => false,
            Err(NoAnswer::TimedOut) => true,
        };
        if may_be_stale {
            process::record_hidden_difference(function.name());
        }
    }
}

/// `None` if the text is too large, as that of a cycle is, or if `Debug` panics.
fn text_of(as_debug: AsDebug, value: &AnyValue) -> Option<String> {
    catch_unwind(AssertUnwindSafe(|| printed::whole_text(as_debug(value)))).ok()?
}

fn differ(cached: &str, now: &str) -> bool {
    // Equal texts need no parsing. Other texts prove nothing, because a map may have any order.
    if cached == now {
        return false;
    }
    match (View::of_text(cached), View::of_text(now)) {
        (Some(cached), Some(now)) => matches!(Comparison::of_views(cached, now), Comparison::Differs(_)),
        _ => false,
    }
}
