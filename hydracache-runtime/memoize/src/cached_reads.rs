//! Notices that a body has read a cache. Its result must not be stored, because nothing would invalidate it.

use std::cell::Cell;

// No thread-local that a call needs has a destructor, so memoized functions still work while a thread exits.
thread_local!(static CACHED_READS: Cell<u32> = const { Cell::new(0) });

/// Keeps the memoized calls that are running on this thread from storing their results.
#[inline]
pub fn note_cached_read() {
    CACHED_READS.with(|reads| reads.set(reads.get().wrapping_add(1)));
}

/// Hides the reads in `calls` from the memoized calls around it.
pub fn ignore_cached_reads<R>(calls: impl FnOnce() -> R) -> R {
    let before = cached_reads();
    let result = calls();
    CACHED_READS.set(before);
    result
}

/// A number that changes whenever this thread reads a cache.
#[inline]
pub(crate) fn cached_reads() -> u32 {
    CACHED_READS.with(Cell::get)
}
