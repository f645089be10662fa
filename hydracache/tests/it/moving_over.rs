//! Our side of the page `moving_over`, for `#[once]`, `cached` 0.x and `memoize`.

use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{HydraCache, cached};

use crate::support::runtime_over;

/// Differs in each run of a body.
fn unique() -> u32 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    NEXT.fetch_add(1, SeqCst)
}

/// Runs a test on a cache of 16 entries. Its argument lets seconds pass.
fn in_small_cache(test: impl FnOnce(&dyn Fn(u64))) {
    let clock = ManualClock::new();
    let runtime = runtime_over(HydraCache::local().max_capacity(16).clock(clock.clone()).build());
    runtime.sync_scope(|| test(&|seconds| clock.advance(Duration::from_secs(seconds))));
}

#[cached(ttl = "60s")]
fn row(id: u32) -> (u32, u32) {
    (id, unique())
}

#[cached(max_capacity = 1, independent, none = "cache")]
fn once() -> Option<u32> {
    row(0).0.checked_sub(1)
}

#[test]
fn the_translation_of_once_runs_once() {
    in_small_cache(|advance| {
        assert_eq!(once(), None);
        for id in 0..500 {
            row(id);
            row(id);
        }
        assert_eq!((once(), once::stats().loads), (None, 1), "other functions have evicted the value");
        advance(31);
        assert_eq!((once(), once::stats().loads), (None, 1), "the `None` has expired");
        advance(3_600);
        assert_eq!((once(), once::stats().loads), (None, 1), "the value has expired with the row");
    });
}

#[cached(idle = "60s", skip(db, trace))]
fn session(db: u32, trace: u32) -> (u32, u32) {
    (db + trace, unique())
}

#[test]
fn hits_extend_idle_but_not_ttl() {
    in_small_cache(|advance| {
        let (first_row, first_session) = (row(1), session(1, 1));
        advance(40);
        assert_eq!((row(1), session(2, 2)), (first_row, first_session));
        advance(40);
        assert_ne!(row(1), first_row);
        assert_eq!(session(3, 3), first_session);
        advance(120);
        assert_ne!(session(1, 1), first_session);
    });
}

#[cached(max_capacity = "unlimited")]
fn get(id: u32) -> (u32, u32) {
    (id, unique())
}

#[test]
fn an_unbound_function_keeps_its_values_until_they_are_removed() {
    in_small_cache(|_| {
        let first: Vec<_> = (0..200).map(get).collect();
        assert_ne!(get::uncached(1), first[1]);
        assert_eq!((0..200).map(get).collect::<Vec<_>>(), first);
        get::invalidate(1).fire();
        assert_eq!((get::peek(1), get::peek(2)), (None, Some(first[2])));
        get::clear().fire();
        assert_eq!(get::peek(2), None);
    });
}
