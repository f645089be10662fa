//! A thread-local cache keeps no value that the store has removed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use crate::support::kept::{Reader, kept_by_idle_threads};

#[test]
fn an_invalidation_drops_the_value_before_it_returns() {
    assert_eq!(kept_by_idle_threads(), 0);
}

#[test]
fn an_eviction_drops_the_value() {
    let (reader, value) = (Reader::new(100), Arc::new(()));
    let becomes_hot = |key: &u64| (0..1_000).any(|_| reader.read_with_place(*key, || Arc::clone(&value)).1);
    let hot_keys = (0..300).filter(becomes_hot).count();
    assert!(hot_keys > 200, "only {hot_keys} keys had thread-local hits, so few of them were evicted");
    assert_eq!(Arc::strong_count(&value), 101);
}

#[test]
fn dropping_the_cache_drops_its_values() {
    let (reader, value) = (Reader::new(100), Arc::new(()));
    assert!((0..3).any(|_| reader.read_with_place(1, || Arc::clone(&value)).1));
    drop(reader);
    // The sweeper may hold the cache for a moment.
    while Arc::strong_count(&value) > 1 {
        thread::yield_now();
    }
}

/// More threads than tables read, invalidate and evict. Each read must be as new as the last invalidation
/// that had returned.
#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "a long race")]
fn threads_that_share_tables_get_nothing_stale_and_leave_nothing_behind() {
    let (reader, alive) = (Reader::new(64), Arc::new(()));
    let rows: Vec<[AtomicU64; 2]> = (0..128).map(|_| Default::default()).collect();
    let hot_hits = AtomicU64::new(0);
    let work = |seed: u64| {
        let mut random = seed;
        for _ in 0..20_000 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let key = (random >> 57) >> ((random >> 40) % 6);
            let [written, invalidated] = &rows[usize::try_from(key).unwrap()];
            if (random >> 30).is_multiple_of(16) {
                let version = written.fetch_add(1, Ordering::SeqCst) + 1;
                reader.invalidate(key);
                invalidated.fetch_max(version, Ordering::SeqCst);
            }
            let least = invalidated.load(Ordering::SeqCst);
            let load = || (key, written.load(Ordering::SeqCst), Arc::clone(&alive));
            let ((found, version, _), is_hot) = reader.read_with_place(key, load);
            assert!(found == key && version >= least, "key {key} from {least} on: got {found} at {version}");
            hot_hits.fetch_add(is_hot.into(), Ordering::Relaxed);
        }
    };
    let threads = 2 + 4 * thread::available_parallelism().map_or(1, usize::from).min(4) as u64;
    thread::scope(|scope| (0..threads).for_each(|seed| drop(scope.spawn(move || work(seed)))));
    assert!(hot_hits.into_inner() > 10_000);
    (0..128).for_each(|key| reader.invalidate(key));
    // Without a call of `sweep`: the thread of the cache empties the slots that were in use.
    while Arc::strong_count(&alive) > 1 {
        thread::yield_now();
    }
}
