//! The checks inside one check. They find the innermost function that is outdated.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::sync::PlainMutex;

#[derive(Debug, Default)]
pub(crate) struct AuditScope {
    /// The hashes of the keys. Each is checked once, or a recursion would take exponential time.
    checked: PlainMutex<HashSet<u64>>,
    differences: AtomicU32,
}

impl AuditScope {
    pub(crate) fn is_new(&self, key: u64) -> bool {
        self.checked.lock().insert(key)
    }

    pub(crate) fn differences(&self) -> u32 {
        self.differences.load(Ordering::Relaxed)
    }

    pub(crate) fn record_difference(&self) {
        self.differences.fetch_add(1, Ordering::Relaxed);
    }
}
