//! Events of annotated functions.

use std::sync::Arc;

#[cfg(feature = "sharing")]
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::event::CacheEventKind::{
    Hit, LoadFailed, LoadStarted, LoadSucceeded, Miss, NamespaceInvalidated, Removed, Stored, TagInvalidated,
};
use hydracache::event::{CacheEvent, CacheEventKind, CacheEventOrigin, CacheEvents};
use hydracache::{HydraCache, cached};

use crate::support::runtime_over;

#[cached(name = "events.square", key = "{id}", tags = ["squares", "square:{id}"])]
async fn square(id: u64) -> u64 {
    id * id
}

#[cached(name = "events.sync", key = "{id}")]
fn cube(id: u64) -> u64 {
    id * id * id
}

#[cached(name = "events.half", key = "{id}")]
async fn half(id: u64) -> Result<u64, String> {
    if id.is_multiple_of(2) { Ok(id / 2) } else { Err(format!("{id} is odd")) }
}

/// Runs a test with a default cache that publishes all events.
async fn with_events<F: Future>(test: impl FnOnce(HydraCache, CacheEvents) -> F) -> F::Output {
    let cache = HydraCache::local().enable_access_events(true).build();
    let events = cache.subscribe();
    runtime_over(cache.clone()).scope(test(cache, events)).await
}

fn received(events: &mut CacheEvents) -> Vec<CacheEvent> {
    std::iter::from_fn(|| events.try_recv().unwrap()).collect()
}

fn kinds(events: &mut CacheEvents) -> Vec<CacheEventKind> {
    received(events).iter().map(CacheEvent::kind).collect()
}

#[tokio::test]
async fn events_of_a_function_contain_its_keys_and_tags() {
    with_events(|_, mut events| async move {
        assert_eq!(square(7).await, 49);
        let first = received(&mut events);
        let steps: Vec<_> = first.iter().map(CacheEvent::kind).collect();
        assert_eq!(steps, [Miss, LoadStarted, LoadSucceeded, Stored]);
        for event in &first {
            assert_eq!((event.key(), event.origin()), (Some("events.square@0:7"), CacheEventOrigin::Local));
        }
        assert_eq!(first[3].tags().collect::<Vec<_>>(), ["squares", "square:7"]);
        assert_eq!(square(7).await, 49);
        let second = received(&mut events);
        assert_eq!((second.len(), second[0].kind()), (1, Hit));
        assert_eq!(second[0].key(), Some("events.square@0:7"));
        assert_eq!(cube(3), 27);
        assert_eq!(cube(3), 27);
        assert_eq!(kinds(&mut events), [Miss, LoadStarted, LoadSucceeded, Stored, Hit]);
    })
    .await;
}

#[tokio::test]
async fn a_failing_function_has_a_load_failed_event() {
    with_events(|cache, mut events| async move {
        assert!(half(3).await.is_err());
        assert_eq!(kinds(&mut events), [Miss, LoadStarted, LoadFailed]);
        assert_eq!(half(4).await.unwrap(), 2);
        assert_eq!(kinds(&mut events), [Miss, LoadStarted, LoadSucceeded, Stored]);
        assert_eq!(cache.stats().events_published, 7);
        assert_eq!(half::stats().events_published, 0, "events are counted for the cache");
    })
    .await;
}

#[tokio::test]
async fn operations_of_a_functions_module_have_events() {
    with_events(|cache, mut events| async move {
        square::put(2, 4).await.unwrap();
        assert_eq!(kinds(&mut events), [Stored]);
        assert!(square::invalidate(2).await.unwrap());
        let removed = received(&mut events);
        assert_eq!((removed[0].kind(), removed[0].key()), (Removed, Some("events.square@0:2")));
        square(3).await;
        kinds(&mut events);
        cache.invalidate_tag("square:3").await.unwrap();
        square::clear().await.unwrap();
        let many = received(&mut events);
        assert_eq!((many[0].kind(), many[0].tag()), (TagInvalidated, Some("square:3")));
        assert_eq!((many[1].kind(), many[1].namespace()), (NamespaceInvalidated, Some("events.square@0")));
    })
    .await;
}

#[tokio::test]
async fn a_subscription_to_the_namespace_receives_only_events_of_the_function() {
    with_events(|cache, _| async move {
        let mut events = cache.typed::<u64>(square::SITE.namespace()).subscribe_mutations();
        square(1).await;
        cube(1);
        square(2).await;
        let keys: Vec<_> =
            received(&mut events).iter().map(|event| event.key().unwrap().to_owned()).collect();
        assert_eq!(keys, ["events.square@0:1", "events.square@0:2"]);
    })
    .await;
}

/// One function in two processes: a value invalidated in one is loaded again in the other.
#[cfg(feature = "sharing")]
#[tokio::test]
async fn invalidating_a_function_reaches_other_caches_on_the_bus() {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let build = || HydraCache::local().shared_invalidation_bus(bus.clone()).build();
    let caches = [build(), build()];
    let [here, there] = caches.each_ref().map(|cache| runtime_over(cache.clone()));
    let mut events = caches[1].subscribe();
    for invalidate in ["a key", "everything"] {
        here.scope(square(5)).await;
        there.scope(square(5)).await;
        here.scope(async {
            match invalidate {
                "a key" => _ = square::invalidate(5).await.unwrap(),
                _ => square::clear().await.unwrap(),
            }
        })
        .await;
        let remote = async {
            loop {
                let event = events.recv().await.unwrap();
                if event.origin() == CacheEventOrigin::DistributedBus {
                    return event.kind();
                }
            }
        };
        let kind = tokio::time::timeout(std::time::Duration::from_secs(20), remote).await.unwrap();
        assert_eq!(kind, if invalidate == "a key" { Removed } else { NamespaceInvalidated });
        assert_eq!(there.scope(async { square::peek(5) }).await, None, "{invalidate}");
    }
}
