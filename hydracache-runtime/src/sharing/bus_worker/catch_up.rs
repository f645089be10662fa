//! `catch_up` for a cache with a bus: it waits for the subscription, and may flush if that fails.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::sleep::{first_of, system_sleep};
use crate::engine::{Engine, Initiator};
use crate::event::Count;
use crate::sharing::bus::{CatchUp, ReadProgress};
use crate::sharing::catch_up::Fallback;

/// What the callers and the subscriber of one cache share.
#[derive(Debug)]
pub(super) struct CatchingUp {
    /// That of the current subscription.
    handle: PlainMutex<Arc<dyn CatchUp>>,
    timeout: Duration,
    /// The last call did not reach the end of the bus.
    has_failed: AtomicBool,
    /// The number of flushes that calls have begun. Each flush is known by that number.
    flushes_begun: AtomicU64,
    /// The highest number of a finished flush.
    last_flush: AtomicU64,
    /// The number of messages that could not be decoded. Each may have been an invalidation.
    undecodable: AtomicU64,
    /// How many of them a flush has covered.
    covered: AtomicU64,
}

impl CatchingUp {
    pub(super) fn new(handle: Arc<dyn CatchUp>, timeout: Duration) -> Self {
        Self {
            handle: PlainMutex::new(handle),
            timeout,
            has_failed: AtomicBool::new(false),
            flushes_begun: AtomicU64::new(0),
            last_flush: AtomicU64::new(0),
            undecodable: AtomicU64::new(0),
            covered: AtomicU64::new(0),
        }
    }

    /// Follows a new subscription. Call it only after the cache has made up for the messages before that one.
    pub(super) fn follow(&self, handle: Arc<dyn CatchUp>) {
        *self.handle.lock() = handle;
    }

    /// Call it before the subscription is asked for its next message.
    pub(super) fn count_undecodable(&self) {
        self.undecodable.fetch_add(1, Ordering::AcqRel);
    }

    /// Makes every invalidation final here that the bus has accepted before this call. Returns `false` if it
    /// has needed the fallback.
    pub(super) async fn run(
        &self,
        engine: &Engine,
        progress: Option<ReadProgress>,
        fallback: Fallback,
    ) -> bool {
        let earlier_flushes = self.flushes_begun.load(Ordering::SeqCst);
        let has_all = self.reach_end(progress).await;
        let needs_flush = if has_all {
            self.covered.load(Ordering::Acquire) < self.undecodable.load(Ordering::Acquire)
        } else {
            fallback == Fallback::Flush
        };
        // A flush that began after this call covers it. Another one would keep callers from sharing loads.
        let is_covered = self.last_flush.load(Ordering::SeqCst) > earlier_flushes;
        if needs_flush && !is_covered {
            self.flush(engine);
        }
        has_all
    }

    async fn reach_end(&self, progress: Option<ReadProgress>) -> bool {
        // Only the first callers of an outage wait for the timeout.
        let is_down = self.has_failed.load(Ordering::Relaxed)
            && progress.is_some_and(|progress| progress.read_problem().is_some());
        let handle = Arc::clone(&self.handle.lock());
        let has_all = !is_down && first_of(handle.wait(), system_sleep(self.timeout)).await == Some(true);
        self.has_failed.store(!has_all, Ordering::Relaxed);
        has_all
    }

    fn flush(&self, engine: &Engine) {
        // Both numbers are taken before the flush, and recorded after it. So no call relies on an unfinished
        // flush.
        let undecodable = self.undecodable.load(Ordering::Acquire);
        let number = self.flushes_begun.fetch_add(1, Ordering::SeqCst) + 1;
        engine.tally.count(None, Count::BusFlush);
        engine.writer().flush(Initiator::Bus);
        self.last_flush.fetch_max(number, Ordering::SeqCst);
        self.covered.fetch_max(undecodable, Ordering::AcqRel);
    }
}
