//! [`ListLease`]: until when the last list of the open writes in a second tier counts as current.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::base::platform::Instant;
use crate::base::sync::Arc;
use crate::base::time::clock::{SystemClock, Tick, nanos};

/// A process that has not read the list for a while may have missed that a writer fell silent. Clones are the
/// same lease.
#[derive(Debug, Clone, Default)]
pub(crate) struct ListLease {
    /// Not the clock of the cache: the leases of writes end in real time.
    clock: SystemClock,
    /// 0 until the list is first read.
    until: Arc<AtomicU64>,
}

impl ListLease {
    pub(crate) fn renew(&self, since: Instant, length: Duration) {
        let until = self.clock.tick().plus(nanos(length)).minus(nanos(since.elapsed()));
        self.until.fetch_max(until.raw(), Ordering::AcqRel);
    }

    #[inline]
    pub(crate) fn is_valid(&self) -> bool {
        self.clock.tick() < Tick::from_raw(self.until.load(Ordering::Acquire))
    }

    /// Whether it was valid once, and is not now. Before the first list, there are no copies to protect.
    pub(crate) fn has_expired(&self) -> bool {
        self.until.load(Ordering::Acquire) != 0 && !self.is_valid()
    }
}
