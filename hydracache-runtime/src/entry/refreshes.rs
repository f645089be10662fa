//! What an entry knows of its background refreshes. One that succeeds replaces the entry.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering::Relaxed};

/// A second refresh helps if the first one hangs on a dead connection. More would only fill the budget.
const MAX_RUNNING: u32 = 2;

/// One quick failure may be chance. A refresh that hangs counts as this many.
const LASTING_FAILURES: u32 = 2;

/// Counts the refreshes of one entry.
///
/// All accesses are relaxed, because the counts only order the work. A race costs at most one needless place
/// in a queue, or one read that counts for another key.
#[derive(Debug, Default)]
pub(crate) struct Refreshes {
    queued: AtomicU32,
    /// What the queue of the function calls the latest refresh that has waited there.
    number_in_queue: AtomicU64,
    running: AtomicU32,
    failures: AtomicU32,
    /// The sequence number of the latest `expire` of the entry. Used under the lock of its key.
    expired_at: AtomicU64,
}

impl Refreshes {
    /// Whether the entry may get one more refresh: none waits, and fewer than [`MAX_RUNNING`] run.
    pub(crate) fn allow_another(&self) -> bool {
        self.queued.load(Relaxed) == 0 && self.running.load(Relaxed) < MAX_RUNNING
    }

    /// The number of the waiting refresh in the queue of its function. Returns `None` if no refresh waits.
    pub(crate) fn number_in_queue(&self) -> Option<u64> {
        if self.queued.load(Relaxed) > 0 { Some(self.number_in_queue.load(Relaxed)) } else { None }
    }

    pub(crate) fn set_number_in_queue(&self, number: u64) {
        self.number_in_queue.store(number, Relaxed);
    }

    pub(crate) fn is_running(&self) -> bool {
        self.running.load(Relaxed) > 0
    }

    /// Whether refreshes have failed so often that the next one counts as a retry.
    pub(crate) fn keep_failing(&self) -> bool {
        self.failures.load(Relaxed) >= LASTING_FAILURES
    }

    /// Counts a new refresh, which either waits in the queue or runs at once.
    pub(crate) fn add(&self, is_queued: bool) {
        self.count(is_queued).fetch_add(1, Relaxed);
    }

    /// Counts a queued refresh as running.
    pub(crate) fn start(&self) {
        self.running.fetch_add(1, Relaxed);
        self.queued.fetch_sub(1, Relaxed);
    }

    /// Counts the end of a refresh. `is_queued` says that it has never left the queue.
    pub(crate) fn end(&self, is_queued: bool, has_failed: bool, has_hung: bool) {
        let failures = if has_hung { LASTING_FAILURES } else { u32::from(has_failed) };
        self.failures.fetch_add(failures, Relaxed);
        self.count(is_queued).fetch_sub(1, Relaxed);
    }

    pub(super) fn record_expiry(&self, seq: u64) {
        self.expired_at.store(seq, Relaxed);
    }

    /// Whether `expire` has reached the entry after a refresh took this stamp.
    pub(crate) fn was_expired_after(&self, stamp: u64) -> bool {
        self.expired_at.load(Relaxed) > stamp
    }

    fn count(&self, is_queued: bool) -> &AtomicU32 {
        if is_queued { &self.queued } else { &self.running }
    }
}
