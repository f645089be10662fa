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

/// How long a test waits for `==` and `Debug`. After a timeout, the function is not probed again.
const PATIENCE: Duration = Duration::from_secs(3);

/// Which traits work on a cached value. Serde often skips locks and cycles, where they may never return.
#[derive(Default)]
struct Probe {
    text: Option<String>,
    /// Also `false` for a value with a `NaN`, which does not equal itself.
    has_usable_eq: bool,
}

impl Answer {
    /// Compares the values with `==` and `Debug`, after the usual `comparison` has found no difference.
    pub(super) fn compare_skipped_fields(&self, now: &AnyValue, comparison: &Comparison) {
        let Some(function) = self.function else { return };
        // The program may never call these traits itself, so production must not run them.
        if !self.auditor().is_test() || process::has_hidden_difference(function.name()) {
            return;
        }
        let Some((cached, info)) = self.entry.stored.value() else { return };
        if matches!(comparison, Comparison::Differs(_)) || !may_contain_structs(info.name()) {
            return;
        }
        let as_debug =
            ReadBack::of(cached).and_then(ReadBack::as_debug).or_else(|| function.value_as_debug());
        let entry = Arc::clone(&self.entry);
        let probe = move || Probe::of(entry.value(), as_debug);
        let may_be_stale = match side_thread::run("hydracache-audit", PATIENCE, probe) {
            Ok(probe) => {
                // `==` would see another order.
                let asks_eq = probe.has_usable_eq && matches!(comparison, Comparison::Same);
                (asks_eq && holds(&|| equals(cached, now) == Some(false)))
                    || holds(&|| as_debug.is_some_and(|as_debug| probe.differs_by_debug(as_debug, now)))
            }
            Err(NoAnswer::TimedOut) => true,
            Err(NoAnswer::NoThread) => false,
        };
        if may_be_stale {
            process::record_hidden_difference(function.name());
        }
    }
}

impl Probe {
    fn of(cached: &AnyValue, as_debug: Option<AsDebug>) -> Self {
        let print =
            |as_debug: AsDebug| catch_unwind(AssertUnwindSafe(|| printed::whole_text(as_debug(cached))));
        let text = match as_debug.map(print) {
            // The text of a cycle is cut, but nothing would stop its `==`.
            Some(Ok(None)) => return Self::default(),
            Some(Ok(text)) => text,
            Some(Err(_)) | None => None,
        };
        // `==` would lock it for both sides, and never release it.
        let has_mutex = text.as_ref().is_some_and(|text| text.contains("Mutex {"));
        Self { text, has_usable_eq: !has_mutex && holds(&|| equals(cached, cached) == Some(true)) }
    }

    fn differs_by_debug(&self, as_debug: AsDebug, now: &AnyValue) -> bool {
        // Otherwise every release build would link the parser of `Debug` texts.
        if !cfg!(debug_assertions) {
            return false;
        }
        let Some(cached) = &self.text else { return false };
        let Some(now) = printed::whole_text(as_debug(now)) else { return false };
        // Equal texts need no parsing. Other texts prove nothing, because a map may have any order.
        if *cached == now {
            return false;
        }
        match (View::of_text(cached), View::of_text(&now)) {
            (Some(cached), Some(now)) => matches!(Comparison::of_views(cached, now), Comparison::Differs(_)),
            _ => false,
        }
    }
}

fn equals(one: &AnyValue, other: &AnyValue) -> Option<bool> {
    ReadBack::of(one)?.equals(one, other)
}

/// Runs a test that calls the user's code. A panic counts as `false`.
fn holds(test: &dyn Fn() -> bool) -> bool {
    catch_unwind(AssertUnwindSafe(test)).unwrap_or(false)
}
