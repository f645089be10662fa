//! Which hits a sample checks. Each thread counts its own.

use std::cell::Cell;
use std::hash::{BuildHasher, RandomState};

thread_local! {
    /// The hits since the last check, plus the random offset of [`restart`].
    static HITS: Cell<i64> = const { Cell::new(0) };
}

/// Counts a hit. Returns whether it is due.
#[inline]
pub(super) fn count(one_in: u32) -> bool {
    HITS.set(HITS.get() + 1);
    HITS.get() >= i64::from(one_in)
}

/// Begins the next period. Its length is random, or a program that repeats its calls would have the same ones
/// checked.
pub(super) fn restart(one_in: u32) {
    let random = RandomState::new().hash_one(0) % u64::from(one_in);
    // The offset is spread evenly around zero, so a period has `one_in` hits on average.
    HITS.set(random.cast_signed() - i64::from(one_in / 2));
}
