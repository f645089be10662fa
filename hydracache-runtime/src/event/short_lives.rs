//! What is counted to find functions whose values rarely last.

use std::sync::atomic::{AtomicBool, AtomicU64};

use crate::base::sync::{Arc, PlainMutex};

#[derive(Debug, Default)]
pub(crate) struct ShortLives {
    /// The loads whose time to live an inherited deadline has cut short.
    pub(crate) cut_ttls: AtomicU64,
    /// Whether another cache that a load has read was dropped since.
    pub(crate) watched_cache: PlainMutex<Option<Arc<AtomicBool>>>,
    /// How many of the watched caches were dropped.
    pub(crate) dropped_caches: AtomicU64,
}
