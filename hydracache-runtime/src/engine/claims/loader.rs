//! [`LoaderState`]: what the cache knows of a running loader. A bulk load has one loader for all its keys.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, AtomicU64};

use once_cell::race::OnceBox;

use super::recursion::Recursions;
use crate::base::sync::{Arc, AtomicBool, Ordering};
use crate::dependency::{KeyVersionTable, Reads};
use crate::engine::flights::Progress;

pub(crate) struct LoaderState {
    /// Set if the caller polls the load.
    progress: OnceLock<Arc<Progress>>,
    /// The loader waits for a connection. See [`queue`](crate::engine::queue()).
    is_queued: AtomicBool,
    /// What the loader has read from caches. Set by its first cached call.
    reads: OnceLock<Arc<Reads>>,
    /// What the load shares with the loads around and inside it. Set only for nested calls.
    recursions: OnceBox<Recursions>,
    /// See [`deadlock`](crate::engine::nested_calls::deadlock).
    lowered_rank: AtomicU64,
    is_bulk: std::sync::atomic::AtomicBool,
    /// How many keys its query has loaded.
    share: AtomicU32,
}

impl LoaderState {
    #[inline]
    pub(super) fn new() -> Self {
        Self {
            progress: OnceLock::new(),
            is_queued: AtomicBool::new(false),
            reads: OnceLock::new(),
            recursions: OnceBox::new(),
            lowered_rank: AtomicU64::new(u64::MAX),
            is_bulk: false.into(),
            share: AtomicU32::new(1),
        }
    }

    #[inline]
    pub(super) fn show_progress(&self, progress: &Arc<Progress>) {
        self.progress.get_or_init(|| Arc::clone(progress));
    }

    #[inline]
    pub(super) fn progress(&self) -> Option<&Progress> {
        self.progress.get().map(|progress| &**progress)
    }

    /// Whether the loader queues. For a bulk load, ask the claim that stands for it.
    pub(crate) fn is_queued(&self) -> bool {
        self.is_queued.load(Ordering::SeqCst)
    }

    pub(in crate::engine) fn set_queued(&self, is_queued: bool) {
        self.is_queued.store(is_queued, Ordering::SeqCst);
    }

    /// Where the calls of the loader are tracked. `home` is the table of its own cache.
    #[inline]
    pub(super) fn reads(&self, home: &Arc<KeyVersionTable>) -> &Arc<Reads> {
        self.reads.get_or_init(|| Reads::new(home))
    }

    /// What the loader has read, if it has called a cache.
    #[inline]
    pub(in crate::engine) fn known_reads(&self) -> Option<&Arc<Reads>> {
        self.reads.get()
    }

    /// Whether the loader has called a cache.
    pub(crate) fn has_read(&self) -> bool {
        self.reads.get().is_some()
    }

    /// Whether the loader has read something that only its caller may see.
    pub(crate) fn has_read_private(&self) -> bool {
        self.reads.get().and_then(|reads| reads.track(|all| all.is_private)) == Some(true)
    }

    /// Takes over what `other` has read.
    pub(super) fn follow_reads(&self, other: &Self) {
        if let Some(reads) = other.reads.get() {
            self.reads.get_or_init(|| Arc::clone(reads));
        }
    }

    #[inline]
    pub(in crate::engine) fn recursions(&self) -> Option<&Recursions> {
        self.recursions.get()
    }

    pub(in crate::engine) fn recursions_or(&self, new: impl FnOnce() -> Recursions) -> &Recursions {
        self.recursions.get_or_init(|| Box::new(new()))
    }

    pub(super) fn leave_recursions(&mut self) {
        self.recursions = OnceBox::new();
    }

    pub(in crate::engine) fn lowered_rank(&self) -> u64 {
        self.lowered_rank.load(Ordering::Relaxed)
    }

    pub(in crate::engine) fn lower_rank(&self, rank: u64) {
        self.lowered_rank.fetch_min(rank, Ordering::Relaxed);
    }

    pub(super) fn mark_as_bulk(&self) {
        self.is_bulk.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_bulk(&self) -> bool {
        self.is_bulk.load(Ordering::Relaxed)
    }

    /// Records how many keys the query has loaded. The reports divide its time among them.
    pub(crate) fn set_share(&self, keys: usize) {
        self.share.store(u32::try_from(keys).unwrap_or(u32::MAX), Ordering::Relaxed);
    }

    pub(super) fn share(&self) -> u32 {
        self.share.load(Ordering::Relaxed)
    }
}
