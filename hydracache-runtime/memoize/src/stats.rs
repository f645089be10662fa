//! The counters of a function.

/// The counters of a memoized function, for all threads since the process started. `clear` does not reset
/// them.
///
/// ```
/// # use hydracache_memoize as hydracache;
/// #[hydracache::memoize] // or `hydracache_memoize::memoize`, with the standalone crate
/// fn square(n: u64) -> u64 { n * n }
///
/// square(3);
/// square(3);
/// let stats = square::stats();
/// assert_eq!((stats.loads, stats.hits, stats.entries), (1, 1, 1));
/// ```
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemoizeStats {
    /// Calls that returned a stored result.
    pub hits: u64,
    /// Calls that ran the body, including those that returned an `Err`. Panics and audits do not count.
    pub loads: u64,
    /// Entries that were dropped to make room.
    pub evictions: u64,
    /// Results that are stored now.
    pub entries: u64,
}
