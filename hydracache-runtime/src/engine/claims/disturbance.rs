//! [`Disturbance`]: what a load remembers of the running writes that it has met.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

#[derive(Default)]
pub(in crate::engine) struct Disturbance {
    /// See [`disturbed`](crate::engine::disturbed).
    is_spoiled: AtomicBool,
    /// The id of the outermost load of its recursion, once a hidden state has needed it. 0 before.
    recursion_began: AtomicU64,
}

impl Disturbance {
    pub(in crate::engine) fn is_spoiled(&self) -> bool {
        self.is_spoiled.load(Relaxed)
    }

    /// Returns whether the load was spoiled before.
    pub(in crate::engine) fn spoil(&self) -> bool {
        self.is_spoiled.swap(true, Relaxed)
    }

    pub(in crate::engine) fn recursion_began(&self) -> Option<u64> {
        Some(self.recursion_began.load(Relaxed)).filter(|id| *id != 0)
    }

    pub(in crate::engine) fn set_recursion_began(&self, id: u64) {
        self.recursion_began.store(id, Relaxed);
    }
}
