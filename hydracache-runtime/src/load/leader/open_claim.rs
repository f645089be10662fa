//! The claim of a leader: counts, events and the end of a load.

use std::ops::Deref;

use crate::base::sync::Arc;
use crate::engine::flights::FlightResult;
use crate::engine::{Claim, Completion, Fact};
use crate::entry::{Entry, StoredBy};
use crate::event::{CacheEventKind, CacheEventOrigin, Count};

/// A claim that is not finished yet. Dropping it finishes the claim as abandoned, or as panicked.
pub(in crate::load) struct OpenClaim {
    claim: Arc<Claim>,
    is_finished: bool,
    /// In a background refresh: the entry that callers get meanwhile.
    pub(in crate::load) refreshes: Option<Arc<Entry>>,
}

impl Deref for OpenClaim {
    type Target = Arc<Claim>;

    #[inline]
    fn deref(&self) -> &Arc<Claim> {
        &self.claim
    }
}

impl OpenClaim {
    /// A claim that has just begun. `refreshes` is the entry that callers get during a background refresh.
    #[inline]
    pub(in crate::load) fn new(claim: Arc<Claim>, refreshes: Option<Arc<Entry>>) -> Self {
        Self { claim, is_finished: false, refreshes }
    }

    /// Counts the load. With a second tier it begins only if the tier has no value.
    #[inline]
    pub(in crate::load) fn begin_load(&self) {
        self.count(Count::Load);
        self.emit(CacheEventKind::LoadStarted, None);
    }

    /// The caller must then complete the claim.
    #[inline]
    pub(in crate::load) fn close(&mut self) -> StoredBy {
        self.is_finished = true;
        if self.refreshes.is_some() { StoredBy::Refresh } else { StoredBy::Load }
    }

    /// For a value that an invalidation has overtaken.
    #[cold]
    pub(in crate::load) fn record_discard(&self, entry: &Arc<Entry>) {
        if !self.engine.validity.is_off() {
            self.count(Count::StaleDiscard);
            self.keep_for_recursion(entry);
            self.engine.tell(&Fact::Discard { key: self.key.as_ref(), entry });
        }
    }

    /// Gives up the claim without an outcome.
    pub(in crate::load) fn abandon(&mut self, result: FlightResult) {
        let by = self.close();
        let mut completion = Completion::new(&self.claim, result);
        completion.store(None, false, by);
        completion.notify();
    }

    #[inline]
    pub(in crate::load) fn emit(&self, kind: CacheEventKind, entry: Option<&Entry>) {
        let origin =
            if self.refreshes.is_some() { CacheEventOrigin::Refresh } else { CacheEventOrigin::Local };
        self.engine.emit(kind, origin, self.key.as_key(), entry);
    }

    /// Call it after a look into other processes for this many `keys` at once.
    pub(in crate::load) fn record_look(&self, keys: usize) {
        self.record_sharing(keys, self.refreshes.is_none());
    }

    /// Records how long a failed load took.
    pub(in crate::load) fn record_end(&self) {
        let took = self.engine.now().nanos_since(self.read_stamp.at);
        self.record_time(took, self.refreshes.is_none());
    }

    pub(in crate::load) fn record_failure(&self, error: impl FnOnce() -> Option<String>) {
        if self.engine.observer().is_some() {
            let (function, error) = (self.counters.as_ref(), error());
            self.engine.tell(&Fact::LoadFailure { function, key: &self.key, error: error.as_deref() });
        }
    }

    /// Starts the back-off after a failed load, if its callers may get a stale value instead. Until it
    /// expires, they do not load the key.
    pub(in crate::load) fn back_off(&self) {
        if self.refreshes.is_none() && self.policy.keep() == 0 {
            return;
        }
        if let Some(entry) = self.engine.peek_valid(self.key.as_ref()) {
            entry.record_failure(self.engine.now(), self.policy.retry_after);
        }
    }
}

impl Drop for OpenClaim {
    fn drop(&mut self) {
        if !self.is_finished {
            let panicked = std::thread::panicking();
            self.count(if panicked { Count::LoadPanic } else { Count::Cancelled });
            if panicked {
                self.record_failure(|| Some("the loader panicked".to_owned()));
            }
            // A panic says that the source may have a problem. A dropped caller says nothing about the
            // source.
            if self.refreshes.is_some() || panicked {
                self.back_off();
            }
            self.abandon(if panicked { FlightResult::Panicked } else { FlightResult::Abandoned });
        }
    }
}
