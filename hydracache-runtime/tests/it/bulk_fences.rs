//! Bulk loads that overlap with writes and invalidations: each key has its own fence, and no old row is
//! stored.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::Arc;

use futures_util::poll;
use hydracache_runtime::{Eviction, HydraCache};
use tokio::sync::Barrier;

use crate::manual_bulk_source::{ManualBulkSource, rows};
use crate::refresh_scene::{ManualSource, settle};
use crate::support::{EVICTIONS, cache, plain};

over_all_stores! {
    soak:
    invalidating_one_key_during_a_bulk_load_discards_only_its_row,
    invalidating_a_tag_during_a_bulk_load_discards_all_rows,
    a_value_put_during_a_bulk_load_stays,
    a_bulk_call_rejects_a_shared_load_that_began_before_an_invalidation,
    a_single_call_rejects_a_bulk_load_that_began_before_an_invalidation,
    a_detached_bulk_load_does_not_store_invalidated_rows,
}

const KEYS: [&str; 3] = ["a", "b:1", "c"];
const ROWS: [(&str, u32); 3] = [("a", 1), ("b:1", 2), ("c", 3)];

async fn invalidating_one_key_during_a_bulk_load_discards_only_its_row(eviction: Eviction) {
    type Overtake = fn(&HydraCache);
    let ways: [(&str, Overtake); 4] = [
        ("remove", |cache| cache.remove("b:1").fire()),
        ("expire_key", |cache| cache.expire_key("b:1").fire()),
        ("invalidate_prefix", |cache| cache.invalidate_prefix("b").fire()),
        ("a dropped intent", |cache| drop(cache.write_intent("b:1").unwrap())),
    ];
    for (name, overtake) in ways {
        let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
        let mut many = pin!(bulk.call(&cache, &KEYS));
        assert!(poll!(many.as_mut()).is_pending());
        overtake(&cache);
        bulk.answer(&ROWS);
        assert_eq!(
            many.await.unwrap(),
            HashMap::from(ROWS),
            "the caller started before `{name}` and may get the old row"
        );
        assert_eq!(cache.peek::<u32>("b:1").unwrap(), None, "after `{name}`");
        assert_eq!(cache.peek::<u32>("a").unwrap(), Some(1), "after `{name}`");
        assert_eq!(cache.peek::<u32>("c").unwrap(), Some(3), "after `{name}`");
        assert_eq!(cache.stats().stale_discards, 1, "after `{name}`");
    }
}

async fn invalidating_a_tag_during_a_bulk_load_discards_all_rows(eviction: Eviction) {
    for flush in [false, true] {
        let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
        let mut many = pin!(bulk.call(&cache, &KEYS));
        assert!(poll!(many.as_mut()).is_pending());
        if flush {
            cache.flush().await.unwrap();
        } else {
            cache.invalidate_tag("t").await.unwrap();
        }
        bulk.answer(&ROWS);
        assert_eq!(many.await.unwrap().len(), 3);
        for key in KEYS {
            assert!(!cache.contains_key(key).await, "`{key}`");
        }
    }
}

async fn a_value_put_during_a_bulk_load_stays(eviction: Eviction) {
    let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
    let mut many = pin!(bulk.call(&cache, &KEYS));
    assert!(poll!(many.as_mut()).is_pending());
    cache.put("a", 99_u32, plain()).await.unwrap();
    bulk.answer(&ROWS);
    many.await.unwrap();
    assert_eq!(cache.peek::<u32>("a").unwrap(), Some(99));
    assert_eq!(cache.peek::<u32>("c").unwrap(), Some(3));
}

async fn a_bulk_call_rejects_a_shared_load_that_began_before_an_invalidation(eviction: Eviction) {
    for by_tag in [false, true] {
        let (cache, one, other) = (cache(eviction), ManualBulkSource::default(), ManualBulkSource::default());
        let mut old = pin!(one.call(&cache, &["a", "b"]));
        assert!(poll!(old.as_mut()).is_pending());
        if by_tag {
            cache.invalidate_tag("t").await.unwrap();
        } else {
            cache.remove("a").await.unwrap();
        }
        let mut new = pin!(other.call(&cache, &["b", "a"]));
        assert!(poll!(new.as_mut()).is_pending());
        let own = if by_tag { vec!["b", "a"] } else { vec!["a"] };
        assert_eq!(other.requested(), std::slice::from_ref(&own), "invalidated keys are loaded again");
        one.answer(&[("a", 1), ("b", 2)]);
        old.await.unwrap();
        other.answer(&own.into_iter().map(|key| (key, 9)).collect::<Vec<_>>());
        let found = new.await.unwrap();
        assert_eq!((found["a"], found["b"]), (9, if by_tag { 9 } else { 2 }));
        assert_eq!(cache.peek::<u32>("a").unwrap(), Some(9));
    }
}

async fn a_single_call_rejects_a_bulk_load_that_began_before_an_invalidation(eviction: Eviction) {
    let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
    let mut old = pin!(bulk.call(&cache, &["a", "b"]));
    assert!(poll!(old.as_mut()).is_pending());
    cache.invalidate_prefix("a").await.unwrap();
    let mut new = pin!(cache.get_or_load("a", plain(), || source.load()));
    assert!(poll!(new.as_mut()).is_pending());
    assert_eq!(source.runs(), 1);
    bulk.answer(&[("a", 1), ("b", 2)]);
    old.await.unwrap();
    source.answer(9);
    assert_eq!(new.await.unwrap(), 9);
    assert_eq!(cache.peek::<u32>("a").unwrap(), Some(9));
}

async fn a_detached_bulk_load_does_not_store_invalidated_rows(eviction: Eviction) {
    let (cache, bulk) = (cache(eviction), ManualBulkSource::default());
    let mut many = Box::pin(bulk.call(&cache, &KEYS));
    assert!(poll!(many.as_mut()).is_pending());
    drop(many);
    cache.remove("a").await.unwrap();
    bulk.answer(&ROWS);
    settle().await;
    assert_eq!(cache.peek::<u32>("a").unwrap(), None);
    assert_eq!(cache.peek::<u32>("c").unwrap(), Some(3));
}

/// Two calls that each lead a key the other waits for would block each other until the wait timeout of 30
/// seconds. No round takes that long.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn bulk_calls_with_overlapping_keys_do_not_block_each_other() {
    const ALL: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
    for eviction in EVICTIONS {
        let cache = cache(eviction);
        let barrier = Arc::new(Barrier::new(8));
        let tasks = (0..8_usize).map(|number| {
            let (cache, barrier) = (cache.clone(), Arc::clone(&barrier));
            tokio::spawn(async move {
                for round in 0..300_usize {
                    barrier.wait().await;
                    if number == 0 {
                        cache.invalidate_tag("t").fire();
                    }
                    let mut keys = ALL.to_vec();
                    keys.rotate_left((number + round) % ALL.len());
                    if number % 2 == 1 {
                        keys.reverse();
                    }
                    keys.truncate(2 + (number + round) % 5);
                    let load = |missing: Vec<&'static str>| async move {
                        tokio::task::yield_now().await;
                        Ok::<_, std::io::Error>(rows(missing))
                    };
                    let options = plain().tag("t");
                    let found = cache.get_many_or_load(keys.clone(), options, load).await.unwrap();
                    assert_eq!(found.len(), keys.len());
                }
            })
        });
        let all = futures_util::future::join_all(tasks.collect::<Vec<_>>());
        let ended = tokio::time::timeout(std::time::Duration::from_secs(120), all).await;
        ended.expect("the calls block each other").into_iter().for_each(|task| task.unwrap());
        let stats = cache.stats();
        assert_eq!((stats.wait_timeouts, stats.load_cycles), (0, 0));
        assert!(stats.joins > 0, "some calls must have shared a load");
    }
}
