//! The checks inside one check. They find the innermost function that is outdated.

use std::cell::RefCell;
use std::collections::HashSet;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::engine::track_in;
use crate::memory::HiddenFront;
use crate::nested::Reads;
use crate::sync::stack::with_room;
use crate::sync::{Arc, PlainMutex};

thread_local! {
    static CURRENT: RefCell<Option<Arc<Round>>> = const { RefCell::new(None) };
}

#[derive(Debug, Default)]
pub(super) struct Round {
    /// The hashes of the keys. Each is checked once, or a recursion would take exponential time.
    checked: PlainMutex<HashSet<u64>>,
    differences: AtomicU32,
}

impl Round {
    pub(super) fn current() -> Option<Arc<Self>> {
        CURRENT.try_with(|current| current.borrow().clone()).ok()?
    }

    pub(super) fn is_new(&self, key: u64) -> bool {
        self.checked.lock().insert(key)
    }

    pub(super) fn differences(&self) -> u32 {
        self.differences.load(Ordering::Relaxed)
    }

    pub(super) fn note_difference(&self) {
        self.differences.fetch_add(1, Ordering::Relaxed);
    }

    /// Runs the loader of a check, or polls it once. No entry depends on what it reads.
    pub(super) fn enter<R>(self: &Arc<Self>, reads: Option<&Arc<Reads>>, loader: impl FnOnce() -> R) -> R {
        struct Restore(Option<Arc<Round>>);
        impl Drop for Restore {
            fn drop(&mut self) {
                let _ = CURRENT.try_with(|current| current.replace(self.0.take()));
            }
        }
        let _restore =
            Restore(CURRENT.try_with(|current| current.replace(Some(Arc::clone(self)))).ok().flatten());
        let _front = HiddenFront::new();
        track_in(reads, || with_room(loader))
    }
}
