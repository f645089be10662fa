//! How long callers wait in `catch_up`.

use std::sync::atomic::{AtomicU64, Ordering};

/// The waits of one cache.
#[derive(Debug, Default)]
pub(crate) struct CatchUps {
    pub(crate) count: AtomicU64,
    pub(crate) nanos: AtomicU64,
}

impl CatchUps {
    pub(super) fn add(&self, nanos: u64) {
        self.count.fetch_add(1, Ordering::Relaxed);
        self.nanos.fetch_add(nanos, Ordering::Relaxed);
    }
}
