//! What is counted to find functions whose values rarely last.

use std::sync::atomic::{AtomicBool, AtomicU64};

use crate::base::sync::{Arc, PlainMutex};

#[derive(Debug, Default)]
pub(crate) struct ShortLives {
    /// The loads whose time to live an inherited deadline has cut short.
    pub(crate) cut_ttls: AtomicU64,
    pub(crate) watched_cache: PlainMutex<WatchedCache>,
    /// How many of the watched caches were dropped.
    pub(crate) dropped_caches: AtomicU64,
}

/// Another cache that a load has read.
#[derive(Debug, Default)]
pub(crate) struct WatchedCache {
    /// Whether it was dropped since.
    pub(crate) is_dropped: Option<Arc<AtomicBool>>,
    /// The loads since a watched cache was last dropped.
    pub(crate) loads: u64,
}
