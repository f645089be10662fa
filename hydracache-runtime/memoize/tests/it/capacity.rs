//! How many entries a function keeps, with and without recursion.

use std::panic::catch_unwind;
use std::sync::Arc;

use hydracache_memoize::memoize;

use crate::site;

/// The number of ways through a grid. It has `(east + 1) * (south + 1) - 1` states.
fn ways(east: u32, south: u32, recurse: impl Fn(u32, u32) -> u32) -> u32 {
    if east == 0 || south == 0 { 1 } else { recurse(east - 1, south).wrapping_add(recurse(east, south - 1)) }
}

#[test]
fn the_capacity_is_exact() {
    #[memoize]
    fn usual(_n: u32) {}
    #[memoize(max_capacity = "unlimited")]
    fn unlimited(_n: u32) {}
    #[memoize(max_capacity = 0)]
    fn none(_n: u32) {}
    for n in 0..10_005 {
        usual(n);
        unlimited(n);
        none(n);
    }
    let counts =
        [usual::stats(), unlimited::stats(), none::stats()].map(|stats| (stats.entries, stats.evictions));
    assert_eq!(counts, [(10_000, 5), (10_005, 0), (0, 10_005)]);
    assert_eq!(site("it::capacity::unlimited").max_capacity(), None);
}

#[test]
fn eviction_and_clear_drop_values_at_once() {
    #[memoize(max_capacity = 1)]
    fn model(n: u8) -> Arc<u8> {
        Arc::new(n)
    }
    let first = Arc::downgrade(&model(1));
    let second = Arc::downgrade(&model(2));
    assert_eq!((first.strong_count(), second.strong_count()), (0, 1));
    model::clear();
    assert_eq!(second.strong_count(), 0);
}

#[test]
fn a_large_recursion_computes_each_state_once_and_then_shrinks() {
    #[memoize]
    fn routes(city: &str, east: u32, south: u32) -> u32 {
        ways(east, south, |east, south| routes(city, east, south))
    }
    assert_eq!(routes("Oslo", 110, 110), routes("Oslo", 110, 110));
    assert_eq!(routes::stats().loads, 12_320);
    assert!(routes::stats().entries <= 5_000);
}

#[test]
fn a_mutual_recursion_with_small_entries_has_more_room() {
    #[memoize]
    fn left(east: u32, south: u32) -> u32 {
        ways(east, south, right)
    }
    #[memoize]
    fn right(east: u32, south: u32) -> u32 {
        left(east, south) ^ helper(east, south)
    }
    #[memoize]
    fn helper(east: u32, south: u32) -> u32 {
        east + south
    }
    left(110, 110);
    assert_eq!(
        [left::stats().entries, right::stats().entries, helper::stats().entries],
        [12_320, 12_319, 10_000]
    );
    assert_eq!(site("it::capacity::left").max_capacity(), Some(200_000));
}

#[test]
fn a_given_capacity_holds_inside_a_recursion() {
    #[memoize(max_capacity = 50)]
    fn fullest(level: u32) -> u64 {
        if level == 0 { 0 } else { fullest(level - 1).max(fullest::stats().entries) }
    }
    assert_eq!(fullest(200), 50);
}

#[test]
fn calls_that_share_states_keep_them_until_they_stop() {
    #[memoize]
    fn sum(job: &str, part: Option<u32>) -> u32 {
        part.unwrap_or_else(|| (0..12_000).map(|part| sum(&job[..1], Some(part))).sum())
    }
    for job in ["a1", "a2", "a3", "a4", "a5"] {
        sum(job, None);
    }
    assert!(sum::stats().loads < 24_000, "{:?}", sum::stats());
    for job in ["b", "c"] {
        sum(job, None);
    }
    assert!(sum::stats().entries <= 10_000, "{:?}", sum::stats());
}

#[test]
fn a_panic_ends_a_recursion() {
    #[memoize]
    fn failing(part: u32) -> String {
        if part == 0 {
            let bytes: usize = (1..12_000).map(|part| failing(part).len()).sum();
            panic!("after {bytes} bytes");
        }
        part.to_string()
    }
    assert!(catch_unwind(|| failing(0)).is_err());
    assert!(failing::stats().entries <= 5_000);
}
