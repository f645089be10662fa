//! The claim of a leader: counts, events and the end of a load.

use std::ops::Deref;

use tracing::Span;

use crate::engine::{Claim, Ending};
use crate::entry::{Entry, StoredBy};
use crate::event::{CacheEventKind, CacheEventOrigin, Count};
use crate::flights::FlightResult;
use crate::sync::Arc;

/// A claim that is not finished yet. Dropping it finishes the claim as abandoned, or as panicked.
pub(super) struct OpenClaim {
    claim: Arc<Claim>,
    is_finished: bool,
    /// In a background refresh: the entry that callers get meanwhile.
    pub(super) refreshes: Option<Arc<Entry>>,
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
    pub(super) fn new(claim: Arc<Claim>, refreshes: Option<Arc<Entry>>) -> Self {
        Self { claim, is_finished: false, refreshes }
    }

    /// Counts the load. With a second tier it begins only if the tier has no value.
    #[inline]
    pub(super) fn begin_load(&self) {
        self.count(Count::Load);
        self.emit(CacheEventKind::LoadStarted, None);
    }

    /// Leaves the end of the claim to the caller.
    #[inline]
    pub(super) fn close(&mut self) -> StoredBy {
        self.is_finished = true;
        if self.refreshes.is_some() { StoredBy::Refresh } else { StoredBy::Load }
    }

    /// For a value that an invalidation has overtaken.
    #[cold]
    pub(super) fn note_discard(&self, entry: &Arc<Entry>) {
        if !self.engine.validity.is_off() {
            self.count(Count::StaleDiscard);
            self.keep_for_recursion(entry);
            self.engine.record_discard(self.key.as_ref(), entry);
        }
    }

    /// Ends the claim without a value. `error` is the entry of a cached error.
    pub(super) fn finish(&mut self, error: Option<&Arc<Entry>>, result: FlightResult) {
        let by = self.close();
        let mut ending = Ending::new(&self.claim, result);
        ending.store(error, by);
        super::notify(&mut ending);
    }

    #[inline]
    pub(super) fn emit(&self, kind: CacheEventKind, entry: Option<&Entry>) {
        let origin =
            if self.refreshes.is_some() { CacheEventOrigin::Refresh } else { CacheEventOrigin::Local };
        self.engine.emit(kind, origin, self.key.as_str(), entry);
    }

    /// The span of the load. It costs nothing unless a subscriber wants it.
    pub(super) fn span(&self) -> Span {
        tracing::info_span!(
            "cache.load",
            cache.name = self.engine.config().name,
            cache.namespace = self.cells.namespace_name(),
            otel.status_code = tracing::field::Empty,
        )
    }

    /// Records how long a failed load took.
    pub(super) fn record_end(&self) {
        let took = self.engine.now().nanos_since(self.read_stamp.at);
        self.engine.record_load(self.counters.as_ref(), took, self.refreshes.is_none());
    }

    pub(super) fn record_failure(&self, error: impl FnOnce() -> Option<String>) {
        self.engine.record_failure(self.counters.as_ref(), &self.key, error);
    }

    /// Starts the back-off after a failed load, if its callers may get a stale value instead. Until it ends,
    /// they do not load the key.
    pub(super) fn back_off(&self) {
        if self.refreshes.is_none() && self.policy.keep() == 0 {
            return;
        }
        if let Some(entry) = self.engine.peek_valid(self.key.as_ref()) {
            entry.note_failure(self.engine.now(), self.policy.retry_after);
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
            self.finish(None, if panicked { FlightResult::Panicked } else { FlightResult::Abandoned });
        }
    }
}
