//! A thread-local hit behaves like one in the store: it expires, it is counted, and subscribers learn of it.

use std::time::Duration;

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheEventKind, CacheOptions, Eviction, HydraCache};

use super::{ROW, Scene};
use crate::support::function::Function;
use crate::support::source::Row;
use crate::support::windows::{Done, calls_at};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn an_entry_expires_at_the_end_of_its_time_to_live() {
    let clock = ManualClock::new();
    let scene = Scene::new(|cache| cache.clock(clock.clone()).default_ttl(10 * SECOND));
    clock.advance(9 * SECOND + Duration::from_nanos(999_999_999));
    assert_eq!(scene.get_without_store(), Some(ROW));
    clock.advance(Duration::from_nanos(1));
    assert_eq!(scene.function.get(1), None);
}

#[test]
fn an_entry_is_refreshed_ahead_of_its_expiry() {
    let calls = calls_at([0, 1, 2, 7, 8, 8, 10]);
    let hits = [Done::Hit; 3];
    // The refresh at 8 seconds is only started by the first call. Here it never completes.
    assert_eq!(calls[1..4], hits);
    assert_eq!(calls[4..], [Done::HitAndRefresh, Done::Hit, Done::Load]);
}

#[test]
fn an_entry_with_a_time_to_idle_lives_as_long_as_it_is_read() {
    let clock = ManualClock::new();
    let scene = Scene::new(|cache| cache.clock(clock.clone()).time_to_idle(10 * SECOND));
    for _ in 0..5 {
        clock.advance(9 * SECOND);
        assert_eq!(scene.get_without_store(), Some(ROW), "it was read 9 seconds ago");
    }
    clock.advance(10 * SECOND);
    assert_eq!(scene.function.get(1), None);
}

#[test]
fn functions_of_two_runtimes_do_not_share_their_entries() {
    let scene = Scene::new(|cache| cache);
    let other = Function::new(HydraCache::local().build());
    assert_eq!(other.get(1), None);
    let of_other = Row { version: 7, ..ROW };
    other.put(of_other).local().unwrap();
    for _ in 0..3 {
        assert_eq!((other.get(1), scene.function.get(1)), (Some(of_other), Some(ROW)));
    }
}

#[test]
fn every_hit_is_counted() {
    let scene = Scene::new(|cache| cache);
    let before = scene.function.cache.stats().hits;
    for _ in 0..1_000 {
        assert_eq!(scene.function.get(1), Some(ROW));
    }
    assert_eq!(scene.function.cache.stats().hits, before + 1_000);
}

#[test]
fn subscribers_receive_every_hit() {
    let scene = Scene::new(|cache| cache.enable_access_events(true));
    assert_eq!(scene.function.get(1), Some(ROW));
    let mut events = scene.function.cache.subscribe();
    for _ in 0..3 {
        assert_eq!(scene.function.get(1), Some(ROW));
        let event = events.try_recv().unwrap().expect("a hit was published");
        assert_eq!((event.kind(), events.try_recv().unwrap().is_none()), (CacheEventKind::Hit, true));
    }
    drop(events);
    assert_eq!(scene.function.get(1), Some(ROW));
    assert_eq!(scene.get_without_store(), Some(ROW), "nobody watches, so the hot cache answers again");
}

#[test]
fn thread_local_hits_keep_an_entry_from_eviction() {
    let scene = Scene::new(|cache| cache.max_capacity(24));
    let others = scene.function.cache.typed::<u64>("others");
    for n in 0..1_000 {
        others.put(n.to_string(), n, CacheOptions::new()).fire();
        assert_eq!(scene.get_without_store(), Some(ROW), "after {n} other entries");
    }
}

#[cfg(feature = "eviction")]
#[test]
fn other_stores_see_every_read() {
    for eviction in [Eviction::S3Fifo, Eviction::TinyLfu] {
        assert_eq!(Scene::new(|cache| cache.eviction(eviction)).get_without_store(), None);
    }
}
