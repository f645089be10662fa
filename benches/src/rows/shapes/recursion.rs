//! The edit distance of two words, as a memoized recursion.

use std::convert::Infallible;
use std::hint::black_box;
use std::sync::LazyLock;

use quick_cache::sync::Cache;

use super::case::{Call, LETTERS, LOADS, Who};

/// Enough for all rounds.
pub(super) const CAPACITY: usize = 1_000_000;

pub(super) fn play(who: Who, calls: &[Call<'_>]) {
    let distance = match who {
        Who::Ours => ours,
        Who::Cached => of_cached,
        Who::Quick => of_quick_cache,
        Who::Moka => of_moka,
    };
    for call in calls {
        black_box(distance(call.id, LETTERS, LETTERS));
    }
}

/// The distance of the first `i` and `j` letters of two words, which are drawn from the seed `words`.
fn step(words: u64, i: u32, j: u32, next: impl Fn(u64, u32, u32) -> u32) -> u32 {
    LOADS.set(LOADS.get() + 1);
    if i == 0 || j == 0 {
        return i + j;
    }
    let letter = |at: u32| (u64::from(at) + words).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 62;
    let replaced = next(words, i - 1, j - 1) + u32::from(letter(i) != letter(7 * j + 1_000));
    replaced.min(next(words, i - 1, j) + 1).min(next(words, i, j - 1) + 1)
}

#[hydracache::cached(crate = ::hydracache, name = "back_office::distance", cache = "recursion")]
fn ours(words: u64, i: u32, j: u32) -> u32 {
    step(words, i, j, ours)
}

#[cached::macros::cached(max_size = 1_000_000, sync_writes = false)]
fn of_cached(words: u64, i: u32, j: u32) -> u32 {
    step(words, i, j, of_cached)
}

fn of_quick_cache(words: u64, i: u32, j: u32) -> u32 {
    static CACHE: LazyLock<Cache<(u64, u32, u32), u32>> = LazyLock::new(|| Cache::new(CAPACITY));
    let load = || Ok::<_, Infallible>(step(words, i, j, of_quick_cache));
    let Ok(distance) = CACHE.get_or_insert_with(&(words, i, j), load);
    distance
}

fn of_moka(words: u64, i: u32, j: u32) -> u32 {
    type Moka = moka::sync::Cache<(u64, u32, u32), u32>;
    static CACHE: LazyLock<Moka> = LazyLock::new(|| Moka::new(CAPACITY as u64));
    if let Some(distance) = CACHE.get(&(words, i, j)) {
        return distance;
    }
    let distance = step(words, i, j, of_moka);
    CACHE.insert((words, i, j), distance);
    distance
}
