//! The settings of functions that decide which values leave the process, and which come in.
//!
//! A tier knows only keys, and no runtime. So each runtime lists them here while it lives.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use super::function::function_of;
use crate::base::sync::PlainMutex;

static ALL: PlainMutex<Vec<Weak<Listed>>> = PlainMutex::new(Vec::new());

/// Spares most programs the lock.
static ARE_USED: AtomicBool = AtomicBool::new(false);

/// The settings of one function.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Overrides {
    pub(crate) memory_only: bool,
    pub(crate) version: Option<u64>,
    pub(crate) independent: Option<bool>,
}

/// Keeps the settings of one function in force until it is dropped.
#[derive(Debug)]
pub(crate) struct Listed {
    cache: Option<u64>,
    function: &'static str,
    overrides: Overrides,
}

impl Overrides {
    /// Puts these settings in force while the result lives. Returns `None` if there is nothing to list.
    /// `cache` is the id of an engine, or `None` for a function that may use any.
    pub(crate) fn list(self, cache: Option<u64>, namespace: &'static str) -> Option<Arc<Listed>> {
        if self == Self::default() {
            return None;
        }
        let listed = Arc::new(Listed { cache, function: function_of(namespace)?, overrides: self });
        let mut all = ALL.lock();
        all.retain(|earlier| earlier.strong_count() > 0);
        all.push(Arc::downgrade(&listed));
        ARE_USED.store(true, Ordering::Release);
        Some(listed)
    }

    /// Whether any runtime has listed settings.
    pub(super) fn are_used() -> bool {
        ARE_USED.load(Ordering::Acquire)
    }

    /// The settings for a key or a namespace in one cache.
    pub(crate) fn of_key(cache: u64, key: &str) -> Self {
        function_of(key).map_or_default(|function| Self::of(Some(cache), function))
    }

    /// The settings of the function with this escaped name. Of several runtimes with one cache, the latest
    /// wins. But `memory_only` holds if any of them has set it.
    pub(super) fn of(cache: Option<u64>, function: &str) -> Self {
        let mut found = Self::default();
        if !Self::are_used() {
            return found;
        }
        for listed in ALL.lock().iter().filter_map(Weak::upgrade) {
            let is_for_this_cache = match (cache, listed.cache) {
                (Some(asked), Some(own)) => asked == own,
                _ => true,
            };
            if listed.function == function && is_for_this_cache {
                found = Self {
                    memory_only: found.memory_only || listed.overrides.memory_only,
                    ..listed.overrides
                };
            }
        }
        found
    }
}
