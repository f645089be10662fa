//! Events of background refreshes and of stale values.

use std::io;

use hydracache_runtime::CacheEventKind::{
    Expired, Hit, LoadFailed, LoadStarted, LoadSucceeded, Miss, Refreshed, Removed, StaleServed, Stored,
};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{
    CacheEvent, CacheEventKind, CacheEventOrigin, CacheEvents, CacheOptions, Eviction, HydraCache,
    RefreshOptions,
};

use crate::support::{kinds, plain, read_all, ready, seconds, soon};

over_all_stores! {
    soak:
    a_refresh_ahead_has_a_hit_and_a_refreshed_event,
    stale_while_revalidate_has_a_stale_and_a_refreshed_event,
    a_failed_refresh_has_no_refreshed_event,
    a_discarded_refresh_has_no_refreshed_event,
    a_stale_value_after_a_failed_load_has_an_event,
    a_stale_value_of_an_expired_key_has_an_event,
}

fn open(eviction: Eviction) -> (HydraCache, ManualClock, CacheEvents) {
    let clock = ManualClock::new();
    let builder = HydraCache::local().eviction(eviction).clock(clock.clone());
    let cache = builder.enable_access_events(true).build();
    let events = cache.subscribe();
    (cache, clock, events)
}

fn ten_seconds() -> CacheOptions {
    plain().ttl(seconds(10)).tag("t")
}

async fn load(cache: &HydraCache, windows: RefreshOptions, value: Result<u8, &'static str>) -> u8 {
    let loader = move || async move { value.map_err(io::Error::other) };
    cache.get_or_load_with_refresh("k", ten_seconds(), windows, loader).await.unwrap()
}

/// Reads events up to the first one of this kind.
async fn until(events: &mut CacheEvents, kind: CacheEventKind) -> Vec<CacheEvent> {
    let mut received = Vec::new();
    while received.last().map(CacheEvent::kind) != Some(kind) {
        received.push(soon(events.recv()).await.unwrap());
    }
    received
}

#[track_caller]
fn assert_kinds(received: &[CacheEvent], expected: &[CacheEventKind]) {
    assert_eq!(received.iter().map(CacheEvent::kind).collect::<Vec<_>>(), expected);
}

/// Checks that the last steps happened in the background and concern the key.
#[track_caller]
fn assert_in_background(received: &[CacheEvent]) {
    for event in received {
        assert_eq!((event.origin(), event.key()), (CacheEventOrigin::Refresh, Some("k")), "{event:?}");
    }
}

async fn a_refresh_ahead_has_a_hit_and_a_refreshed_event(eviction: Eviction) {
    let (cache, clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().refresh_ahead(seconds(4));
    assert_eq!(load(&cache, windows, Ok(1)).await, 1);
    assert_kinds(&read_all(&mut events), &[Miss, LoadStarted, LoadSucceeded, Stored]);
    clock.advance(seconds(7));
    assert_eq!(load(&cache, windows, Ok(2)).await, 1);
    let received = until(&mut events, Refreshed).await;
    assert_kinds(&received, &[Hit, LoadStarted, LoadSucceeded, Refreshed]);
    assert_eq!(received[0].origin(), CacheEventOrigin::Local);
    assert_in_background(&received[1..]);
    assert_eq!(received[3].tags().collect::<Vec<_>>(), ["t"]);
    assert_eq!(load(&cache, windows, Ok(3)).await, 2);
    assert_eq!(kinds(&mut events), [Hit]);
    assert_eq!(cache.stats().refreshes, 1);
}

async fn stale_while_revalidate_has_a_stale_and_a_refreshed_event(eviction: Eviction) {
    let (cache, clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().stale_while_revalidate(seconds(60));
    load(&cache, windows, Ok(1)).await;
    kinds(&mut events);
    clock.advance(seconds(11));
    assert_eq!(load(&cache, windows, Ok(2)).await, 1);
    let received = until(&mut events, Refreshed).await;
    assert_kinds(&received, &[StaleServed, LoadStarted, LoadSucceeded, Refreshed]);
    assert_eq!((received[0].key(), received[0].origin()), (Some("k"), CacheEventOrigin::Local));
    assert_in_background(&received[1..]);
    assert_eq!(cache.stats().stale_served, 1);
}

async fn a_failed_refresh_has_no_refreshed_event(eviction: Eviction) {
    let (cache, clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().refresh_ahead(seconds(4));
    load(&cache, windows, Ok(1)).await;
    kinds(&mut events);
    clock.advance(seconds(7));
    assert_eq!(load(&cache, windows, Err("the load failed")).await, 1);
    let received = until(&mut events, LoadFailed).await;
    assert_kinds(&received, &[Hit, LoadStarted, LoadFailed]);
    assert_in_background(&received[1..]);
    assert_eq!(cache.get::<u8>("k").await.unwrap(), Some(1));
    assert_eq!(kinds(&mut events), [Hit]);
}

async fn a_discarded_refresh_has_no_refreshed_event(eviction: Eviction) {
    let (cache, clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().refresh_ahead(seconds(4));
    load(&cache, windows, Ok(1)).await;
    kinds(&mut events);
    clock.advance(seconds(7));
    let loading = cache.clone();
    let loader = move || async move {
        loading.remove("k").fire();
        Ok::<_, io::Error>(2)
    };
    let found = cache.get_or_load_with_refresh("k", ten_seconds(), windows, loader).await;
    assert_eq!(found.unwrap(), 1_u8);
    let received = until(&mut events, LoadSucceeded).await;
    assert_kinds(&received, &[Hit, LoadStarted, Removed, LoadSucceeded]);
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
    assert_eq!(kinds(&mut events), [Miss]);
}

async fn a_stale_value_after_a_failed_load_has_an_event(eviction: Eviction) {
    let (cache, clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().stale_on_loader_error(seconds(60)).retry_after(seconds(5));
    load(&cache, windows, Ok(1)).await;
    kinds(&mut events);
    clock.advance(seconds(11));
    assert_eq!(load(&cache, windows, Err("the load failed")).await, 1);
    let received = read_all(&mut events);
    let steps: Vec<_> = received.iter().map(CacheEvent::kind).filter(|kind| *kind != Expired).collect();
    assert_eq!(steps, [Miss, LoadStarted, LoadFailed, StaleServed]);
    assert!(received.iter().all(|event| event.origin() != CacheEventOrigin::Refresh), "{received:?}");
    assert_eq!(load(&cache, windows, Ok(2)).await, 1, "during the back-off the source is not called");
    let received = read_all(&mut events);
    assert!(received.iter().any(|event| event.kind() == StaleServed), "{received:?}");
    assert!(received.iter().all(|event| event.kind() != LoadStarted), "{received:?}");
    clock.advance(seconds(5));
    assert_eq!(load(&cache, windows, Ok(2)).await, 2);
    let received = kinds(&mut events);
    assert_eq!(received, [Miss, LoadStarted, LoadSucceeded, Stored]);
}

async fn a_stale_value_of_an_expired_key_has_an_event(eviction: Eviction) {
    let (cache, _clock, mut events) = open(eviction);
    let windows = RefreshOptions::new().stale_on_loader_error(seconds(60));
    load(&cache, windows, Ok(1)).await;
    kinds(&mut events);
    assert!(ready(cache.expire_key("k")).unwrap());
    assert_eq!(load(&cache, windows, Err("the load failed")).await, 1);
    assert_eq!(kinds(&mut events), [Expired, Miss, LoadStarted, LoadFailed, StaleServed]);
}
