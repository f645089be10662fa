//! The warning for a cache whose callers lose most of their time in `catch_up`.

use super::Examination;
use super::warnings::{FEWEST_CALLS, Severity, Warning};
use crate::insight::numbers::{float, millis, spell};
use crate::insight::rows::savings::Savings;
use crate::insight::rows::totals::Totals;

const FIX: &str = "Catch up only for a client that has just written: let each write set a short-lived cookie, and \
                   check for it. Other clients then see a write when its invalidation arrives. If you already do \
                   that, check the latency to Redis";

impl Examination<'_> {
    /// The warning for the cache of a row. Only the row of its direct calls can have one.
    pub(super) fn catch_up_warning(&self, row: usize) -> Option<Warning> {
        let subject = &self.rows[row];
        if !subject.is_direct() {
            return None;
        }
        let Totals { catch_ups, catch_up_wait, .. } = self.rows.span(row).0.totals;
        if catch_ups < FEWEST_CALLS {
            return None;
        }
        let cache = subject.cache.as_deref()?;
        let savings = self.savings_in(cache);
        let lost_in_loads_ms: f64 = savings.iter().map(|one| one.lost_ms).sum();
        let saved_ms: f64 = savings.iter().map(|one| one.saved_ms).sum();
        let waited = float(catch_up_wait);
        let lost_ms = millis(waited);
        if lost_ms <= lost_in_loads_ms {
            return None;
        }
        // At a high hit ratio, even a few waits are the main loss.
        let severity = if 2.0 * lost_ms > saved_ms { Severity::Warning } else { Severity::Hint };
        let mean = spell(waited / float(catch_ups));
        Some(Warning {
            severity,
            kind: "catch_up_waits",
            function: format!("catch_up of {cache}"),
            text: format!("{catch_ups} calls waited {mean} on average, and together longer than all loads"),
            cure: FIX.to_owned(),
            since: None,
            lost_ms,
        })
    }

    fn savings_in(&self, cache: &str) -> Vec<Savings> {
        let reports = self.reports.iter().flatten();
        reports
            .filter(|report| report.declared.cache.as_deref() == Some(cache))
            .map(|one| one.savings)
            .collect()
    }
}
