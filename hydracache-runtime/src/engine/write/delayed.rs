//! Invalidations that wait for a timer: the repeats of writes in doubt, and targets with `within`.
//!
//! If the process dies meanwhile, others invalidate them. For that, they share one announcement.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::InDoubtWrite;
use super::lagging::{LaggingTargets, Taken};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::PlainMutex;
use crate::engine::{Delayed, Engine, Initiator};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;

/// With more delayed invalidations, their announcement is left as it is. Writes wait while it is replaced.
const MAX_REVIEWED: usize = 1000;

#[derive(Default)]
pub(in crate::engine) struct State {
    lagging: LaggingTargets,
    /// Held while delayed invalidations are sent. Their pauses and their announcement must not end before.
    sending: PlainMutex<()>,
}

/// Keeps the invalidations of one cache that wait for a timer, and sends them.
#[derive(Clone, Copy)]
pub(crate) struct Delayer<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl<'a> Delayer<'a> {
    /// Invalidates a target at most `within` nanoseconds from now.
    pub(crate) fn invalidate_within(self, what: &CacheInvalidation, within: u64) {
        self.add_lagging(what, within, 0);
    }

    /// For a write in doubt: invalidates it once more, at most that long after the write may have committed.
    pub(crate) fn repeat_within(self, what: &CacheInvalidation, within: u64) {
        if self.engine.config.abandoned_write_timeout != 0 {
            self.add_lagging(what, within, self.engine.config.abandoned_write_timeout);
        }
    }

    fn add_lagging(self, what: &CacheInvalidation, within: u64, delay: u64) {
        if self.engine.writer().is_needless(what) {
            return;
        }
        // In standby, no thread would send it.
        self.engine.config.standby.end();
        let is_full = self.engine.delayed.lagging.add(self.engine, what.clone(), within, delay);
        if let Some(announcer) = self.engine.announcer() {
            announcer.add_delayed(self.engine, what, Delayed::Lagging);
        }
        // The caller may be a value that is dropped while its thread sends, so it must not wait. The next
        // write tries again.
        if is_full && let Some(_sending) = self.engine.delayed.sending.try_lock() {
            self.send_lagging_early();
        }
    }

    /// Sends the delayed invalidations whose time has come.
    pub(in crate::engine) fn send_due(self) {
        let _sending = self.turn_to_send();
        if self.engine.in_doubt_writes.is_empty() && self.engine.delayed.lagging.is_empty() {
            return;
        }
        let now = self.engine.now();
        let mut due = self.engine.in_doubt_writes.take_due(now);
        due.extend(self.engine.delayed.lagging.take_due(now));
        self.send(&due);
        self.engine.in_doubt_writes.end_pauses(now);
    }

    /// Sends all delayed invalidations now, because the process may exit before they are due. Writes in doubt
    /// are still repeated at their time.
    pub(crate) fn send_early(self) {
        let _sending = self.turn_to_send();
        if !planted(PlantedBug::DrainLeavesPending) {
            self.send_lagging_early();
        }
        // A cache that is alone ends with its process.
        if self.engine.remote().is_some() {
            self.send(&self.engine.in_doubt_writes.all_early());
        }
        if let Some(announcer) = self.engine.announcer() {
            announcer.review_delayed(self.engine);
        }
    }

    /// Sends the pending targets. Those of writes in doubt become ordinary repeats.
    fn send_lagging_early(self) {
        let Taken { pending, repeats } = self.engine.delayed.lagging.take_all();
        for what in &repeats {
            self.engine.in_doubt().mark(what, InDoubtWrite::Failed);
        }
        self.send(&pending);
    }

    /// [`send_early`](Self::send_early) for a cache that is dropped. Its memory needs no
    /// invalidation.
    pub(in crate::engine) fn publish_at_end(self) {
        if self.engine.delayed.lagging.is_empty() && self.engine.announcer().is_none() {
            return;
        }
        let Taken { pending, repeats } = self.engine.delayed.lagging.take_all();
        let all = [pending, repeats, self.engine.in_doubt_writes.all_early()].concat();
        if !all.is_empty() {
            self.engine.writer().publish_change(CacheInvalidation::Batch(all));
        }
        self.review();
    }

    /// Stops announcing the delayed invalidations that were sent, unless some are being sent just now.
    pub(crate) fn review(self) {
        if let Some(announcer) = self.engine.announcer()
            && let Some(_sending) = self.engine.delayed.sending.try_lock()
        {
            announcer.review_delayed(self.engine);
        }
    }

    fn turn_to_send(self) -> Option<std::sync::MutexGuard<'a, ()>> {
        // In models no write expires, and they cannot schedule a thread that waits for this lock.
        if cfg!(hydracache_shuttle) { None } else { Some(self.engine.delayed.sending.lock()) }
    }

    fn send(self, all: &[CacheInvalidation]) {
        // A store of the user that panics must not stop the sweeper.
        let _ = catch_unwind(AssertUnwindSafe(|| {
            self.engine.writer().invalidate_all(all, Initiator::Sweep).fire();
        }));
    }

    /// The delayed invalidations that other processes should know of. `None` if they are many.
    pub(crate) fn few(self) -> Option<Vec<(CacheInvalidation, Delayed)>> {
        let repeats = self
            .engine
            .in_doubt_writes
            .announced(MAX_REVIEWED)
            .into_iter()
            .map(|what| (what, Delayed::Repeat));
        let lagging =
            self.engine.delayed.lagging.some(MAX_REVIEWED).into_iter().map(|what| (what, Delayed::Lagging));
        Some(Vec::from_iter(repeats.chain(lagging))).filter(|all| all.len() < MAX_REVIEWED)
    }

    /// Whether a target with `within` is going to invalidate an entry.
    pub(crate) fn is_pending(self, key: &str, entry: &Entry) -> bool {
        !self.engine.delayed.lagging.is_empty() && self.engine.delayed.lagging.reach(key, entry)
    }
}
