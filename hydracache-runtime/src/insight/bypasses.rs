//! [`Bypasses`]: the functions that an operator runs without their cache for a while.

use std::collections::BTreeMap;
use std::time::Duration;

use super::rows::Rows;
use crate::base::sync::{Arc, PlainMutex};

pub(super) struct Bypasses {
    rows: Arc<Rows>,
    /// When the bypass of each row ends, as a time since the start.
    ends: PlainMutex<BTreeMap<usize, Duration>>,
}

impl Bypasses {
    pub(super) fn new(rows: Arc<Rows>) -> Self {
        Self { rows, ends: PlainMutex::default() }
    }

    /// Starts or replaces the bypass of a row. `None` ends it.
    pub(super) fn set(&self, row: usize, duration: Option<Duration>) {
        // The lock also covers the switch, so that `end_expired` cannot undo it for an earlier bypass.
        let mut ends = self.ends.lock();
        ends.remove(&row);
        ends.extend(duration.map(|duration| (row, self.rows.elapsed() + duration)));
        self.switch(row, duration.is_some());
    }

    /// How long the bypass of a row still lasts.
    pub(super) fn left(&self, row: usize) -> Option<Duration> {
        let end = *self.ends.lock().get(&row)?;
        Some(end.saturating_sub(self.rows.elapsed()))
    }

    /// Lets the functions whose bypass has expired use their caches again.
    pub(super) fn end_expired(&self) {
        self.end_until(self.rows.elapsed());
    }

    fn end_until(&self, time: Duration) {
        let mut ends = self.ends.lock();
        for (row, _) in ends.extract_if(.., |_, end| *end <= time) {
            self.switch(row, false);
        }
    }

    fn switch(&self, row: usize, is_bypassed: bool) {
        if let Some(state) = self.rows[row].state() {
            state.bypass(is_bypassed);
        }
    }
}

impl Drop for Bypasses {
    /// Ends all bypasses, because nobody could end them later.
    fn drop(&mut self) {
        self.end_until(Duration::MAX);
    }
}
