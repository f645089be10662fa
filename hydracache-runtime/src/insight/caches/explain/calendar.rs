//! [`Calendar`]: converts the times of a cache into those of a calendar.

use std::time::SystemTime;

use crate::base::time::clock::Tick;
use crate::engine::Engine;
use crate::insight::numbers::{unix_millis, whole_millis};

/// One moment on both clocks.
#[derive(Clone, Copy)]
pub(super) struct Calendar {
    tick: Tick,
    wall: SystemTime,
}

impl Calendar {
    pub(super) fn of(engine: &Engine) -> Self {
        Self { tick: engine.now(), wall: SystemTime::now() }
    }

    pub(super) fn now(self) -> Tick {
        self.tick
    }

    /// A time of the cache, past or future, in milliseconds since 1970.
    pub(super) fn unix(self, at: Tick) -> u64 {
        // `since` is zero for a later time, so at most one of the two counts.
        let ahead = whole_millis(at.since(self.tick));
        let ago = whole_millis(self.tick.since(at));
        (unix_millis(self.wall) + ahead).saturating_sub(ago)
    }

    /// `None` for a time that never comes.
    pub(super) fn unix_or_never(self, at: Tick) -> Option<u64> {
        if at == Tick::NEVER { None } else { Some(self.unix(at)) }
    }
}
