//! How long callers wait in `catch_up`.

use std::sync::atomic::{AtomicU64, Ordering};

use super::recording::recorder_of;
use crate::base::time::clock::Tick;
use crate::engine::Engine;

/// The waits of one cache.
#[derive(Debug, Default)]
pub(crate) struct CatchUps {
    pub(crate) count: AtomicU64,
    pub(crate) nanos: AtomicU64,
}

/// The wait of one caller. It is recorded when it is dropped, so a cancelled caller counts too.
pub(crate) struct CatchUpWait<'a> {
    engine: &'a Engine,
    all: &'a CatchUps,
    began: Tick,
}

impl<'a> CatchUpWait<'a> {
    /// `None` if nobody observes the cache, or if it has no server to wait for.
    pub(crate) fn begin(engine: &'a Engine) -> Option<Self> {
        let all = &recorder_of(engine)?.catch_ups;
        let is_in_cluster = engine.config().lease.is_some();
        let has_server = engine.has_second_tier() || (engine.has_bus() && !is_in_cluster);
        if has_server { Some(Self { engine, all, began: engine.now() }) } else { None }
    }
}

impl Drop for CatchUpWait<'_> {
    fn drop(&mut self) {
        self.all.count.fetch_add(1, Ordering::Relaxed);
        self.all.nanos.fetch_add(self.engine.now().nanos_since(self.began), Ordering::Relaxed);
    }
}
