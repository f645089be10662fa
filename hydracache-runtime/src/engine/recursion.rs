//! What the claims of a recursion share. `nested/states.rs` has the rules.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

use crate::base::sync::{Arc, PlainMutex};
use crate::entry::Entry;
use crate::key::tag::TagVersion;
use crate::memory::Pins;
use crate::nested::Dependencies;

pub(super) type Recursions = crate::nested::Recursions<Arc<Entry>, States>;

/// What the loads of one function in one recursion share.
#[derive(Default)]
pub(super) struct States {
    pub(super) count: AtomicU64,
    /// In the unit of their limit.
    pub(super) weight: AtomicU64,
    /// The bytes of the last value that was measured.
    pub(super) value_bytes: AtomicU64,
    pub(super) pins: PlainMutex<Option<Pins>>,
    /// Loads that have lost their caller may go on, but pin nothing.
    pub(super) has_ended: AtomicBool,
    /// The version of all keys of the function, once the recursion is large.
    pub(super) all_keys: OnceLock<Arc<TagVersion>>,
    /// From then on most states have the same dependencies: these.
    pub(super) usual: PlainMutex<Option<Arc<Dependencies>>>,
}

impl States {
    #[inline(never)]
    pub(super) fn end(&self) {
        self.has_ended.store(true, Relaxed);
        let _dropped_after_the_lock = self.pins.lock().take();
    }
}
