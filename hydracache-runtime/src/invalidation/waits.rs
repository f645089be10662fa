//! How long the writes of a cache wait for their confirmation, and how many get none.

use std::panic::AssertUnwindSafe;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use crate::base::sync::Arc;
use crate::base::time::clock::{Clock, nanos};
use crate::event::Durations;

#[derive(Debug)]
pub(crate) struct WriteWaits {
    pub(crate) times: Durations,
    /// The callers that got `NotConfirmed`.
    pub(crate) unconfirmed: AtomicU64,
    /// The clock is only read, so a panic cannot leave it half changed.
    clock: AssertUnwindSafe<Arc<dyn Clock>>,
}

impl WriteWaits {
    pub(crate) fn new(clock: Arc<dyn Clock>) -> Self {
        Self { times: Durations::default(), unconfirmed: AtomicU64::new(0), clock: AssertUnwindSafe(clock) }
    }
}

/// The wait of one caller. Its time is recorded when it is dropped, so a cancelled caller counts too.
pub(super) struct Wait {
    all: Arc<WriteWaits>,
    began: Duration,
}

impl Wait {
    pub(super) fn begin(all: &Arc<WriteWaits>) -> Self {
        Self { all: Arc::clone(all), began: all.clock.now() }
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        self.all.times.add(nanos(self.all.clock.now().saturating_sub(self.began)));
    }
}
