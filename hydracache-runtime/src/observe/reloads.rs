//! [`Reloads`]: stored values, so that an observer can compare them with the value before.

use std::mem;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::base::sync::{Arc, PlainMutex};
use crate::entry::Entry;
use crate::key::StoreKey;

/// How many values can wait for the observer.
const LIMIT: usize = 256;

/// Recently stored entries. Empty unless an observer asks for them.
#[derive(Debug, Default)]
pub(crate) struct Reloads {
    wanted: AtomicBool,
    stored: PlainMutex<Vec<(StoreKey, Arc<Entry>)>>,
}

impl Reloads {
    /// Starts or stops recording.
    pub(crate) fn want(&self, wanted: bool) {
        self.wanted.store(wanted, Ordering::Relaxed);
    }

    /// Records a stored entry. Left out if too many wait, or if the list is used at that moment.
    ///
    /// It only adds to the list, so it is safe under a lock of the engine: no value is dropped.
    pub(crate) fn add(&self, key: &StoreKey, entry: &Arc<Entry>) {
        if self.wanted.load(Ordering::Relaxed)
            && let Some(mut stored) = self.stored.try_lock()
            && stored.len() < LIMIT
        {
            stored.push((key.clone(), Arc::clone(entry)));
        }
    }

    /// The entries since the last call. Dropping them may run user code.
    pub(crate) fn take(&self) -> Vec<(StoreKey, Arc<Entry>)> {
        mem::take(&mut *self.stored.lock())
    }
}
