//! [`Hider`]: a hiding in one cache.

use std::panic::Location;
use std::sync::Weak;

use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::engine::{Engine, Write};

/// What reports say of a write that hides an entry.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HidingWrite {
    /// The attribute, or the call that has added the target to a transaction.
    pub(crate) place: &'static Location<'static>,
    /// By the clock of the cache in which it hides.
    pub(crate) since: Tick,
}

/// The caches that were first used during a write, and have taken over its hiding. `None` once it is closed.
pub(super) type Adopters = PlainMutex<Option<Vec<Weak<Engine>>>>;

/// A hiding in one cache.
#[derive(Debug, Clone)]
pub(super) struct Hider {
    pub(super) targets: Arc<Write>,
    pub(super) write: HidingWrite,
    /// A write with several caches is reported only in the first.
    pub(super) is_reported_here: bool,
    pub(super) adopters: Option<Arc<Adopters>>,
}

impl Hider {
    pub(super) fn is_of(&self, write: &Arc<Write>) -> bool {
        Arc::ptr_eq(&self.targets, write)
    }
}
