//! What a call adds to the statistics and the events.

use super::Call;
use crate::engine::{Fact, LoadMode};
use crate::entry::Entry;
use crate::entry::read::ReadError;
use crate::event::{CacheEventKind, Count};
use crate::load::admit;

impl Call {
    /// Counts the call as a hit, a miss or a join and emits the event. `entry` is the entry of a hit. Does
    /// nothing from the second time on, so that a call which joins several flights is counted once.
    #[allow(clippy::inline_always, reason = "each miss calls it")]
    #[inline(always)]
    pub(in crate::load) fn count_call(&mut self, count: Count, entry: Option<&Entry>) {
        if !self.count_once(count) {
            return;
        }
        let engine = &self.claim.engine;
        let key = self.claim.key.as_ref();
        if let Some(entry) = entry {
            entry.record_hits(1);
            return engine.reporter().report_read(CacheEventKind::Hit, key, Some(entry));
        }
        // A dry run reports why the cache would have missed.
        let is_forced = match self.request.mode {
            LoadMode::FromSource => !admit::is_dry_run(engine),
            mode => mode.reloads(),
        };
        engine.reporter().tell(&Fact::Miss { function: self.claim.counters.as_ref(), key, is_forced });
        engine.reporter().report_read(CacheEventKind::Miss, key, None);
    }

    /// Counts the call without an event. Returns `false` if it was counted before.
    #[inline]
    pub(in crate::load) fn count_once(&mut self, count: Count) -> bool {
        let is_first = !std::mem::replace(&mut self.counted, true);
        if is_first {
            self.count(count);
        }
        is_first
    }

    pub(super) fn count_read_error(&self, error: &ReadError) {
        if let Some(count) = error.counts_as() {
            self.count(count);
        }
    }

    pub(in crate::load) fn count(&self, count: Count) {
        self.claim.count(count);
    }
}
