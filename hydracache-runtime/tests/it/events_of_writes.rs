//! Events of writes: their fields, and that operations without effect have none.

use std::collections::BTreeSet;

use hydracache_runtime::CacheEventKind::{Evicted, Expired, Removed, Stored};
use hydracache_runtime::{
    CacheEvent, CacheEventKind, CacheEventOrigin, CacheEventRecvError, CacheEvents, Eviction, HydraCache,
};

use crate::support::{WRAPPED, cache, kinds, only, plain, read_all, seconds, soon, tagged, timed};

over_all_stores! {
    soak:
    a_put_has_an_event_with_its_key_and_tags,
    #[cfg(feature = "sharing")]
    each_kind_of_put_has_one_event,
    #[cfg(feature = "sharing")]
    rejected_writes_have_no_event,
    removing_an_entry_has_an_event_with_its_tags,
    removing_an_absent_key_has_no_event,
    expiring_a_key_has_one_event,
    the_expiry_of_an_entry_has_one_event,
    a_write_intent_has_the_event_of_its_result,
    each_eviction_has_an_event_with_the_evicted_key,
    an_entry_that_is_not_admitted_has_an_evicted_event,
    no_event_is_created_without_subscribers,
    a_subscription_ends_with_the_cache,
}

/// Checks the fields of an event that concerns one entry and was caused by a local call.
#[track_caller]
fn assert_of_entry(event: &CacheEvent, kind: CacheEventKind, key: &str, tags: &[&str]) {
    assert_eq!((event.kind(), event.key()), (kind, Some(key)));
    assert_eq!(event.tags().collect::<Vec<_>>(), tags);
    assert_eq!((event.origin(), event.source()), (CacheEventOrigin::Local, None));
    assert_eq!((event.tag(), event.namespace(), event.prefix()), (None, None, None));
}

async fn a_put_has_an_event_with_its_key_and_tags(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    cache.put("user:42", 1_u8, plain().tag("users").tag("team:7")).await.unwrap();
    assert_of_entry(&only(&mut events), Stored, "user:42", &["users", "team:7"]);
    cache.put("user:42", 2_u8, plain()).await.unwrap();
    assert_of_entry(&only(&mut events), Stored, "user:42", &[]);
    cache.put("user:43", 2_u8, plain()).await.unwrap();
    assert_of_entry(&soon(events.recv()).await.unwrap(), Stored, "user:43", &[]);
    assert!(events.try_recv().unwrap().is_none());
}

#[cfg(feature = "sharing")]
async fn each_kind_of_put_has_one_event(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u8>("v");
    let bytes = {
        cache.put("source", 1_u8, plain()).await.unwrap();
        cache.get_encoded("source").await.unwrap().unwrap()
    };
    let mut events = cache.subscribe();
    cache.put_encoded("bytes", bytes.clone(), tagged("t")).await.unwrap();
    view.put("k", 1, tagged("t")).await.unwrap();
    view.put_encoded("b", bytes.clone(), tagged("t")).await.unwrap();
    assert!(cache.fill(&cache.fill_token("filled").unwrap(), 1_u8, tagged("t")).unwrap());
    assert!(cache.fill_encoded(&cache.fill_token("filled").unwrap(), bytes, tagged("t")).unwrap());
    assert!(cache.write_intent("meant").unwrap().put(1_u8, tagged("t")).await.unwrap());
    cache.typed_memory_only::<u8>("m").put("k", 1, tagged("t")).await.unwrap();
    let received = read_all(&mut events);
    for (event, key) in received.iter().zip(["bytes", "v:k", "v:b", "filled", "filled", "meant", "m:k"]) {
        assert_of_entry(event, Stored, key, &["t"]);
    }
    assert_eq!(received.len(), 7);
    assert_eq!(cache.stats().events_published, 7);
}

#[cfg(feature = "sharing")]
async fn rejected_writes_have_no_event(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, plain()).await.unwrap();
    let token = cache.fill_token("k").unwrap();
    cache.put("k", 2_u8, plain()).await.unwrap();
    let mut events = cache.subscribe();
    assert!(!cache.fill(&token, 3_u8, plain()).unwrap(), "the fill was superseded");
    assert!(cache.put("absent", 3_u8, plain().ttl(WRAPPED)).await.is_err());
    assert!(cache.put("k".repeat(2 << 20), 3_u8, plain()).await.is_err());
    assert!(cache.put("absent", 3_u8, plain().tag("t".repeat(5_000))).await.is_err());
    assert!(cache.put_encoded("k", "noise", plain()).await.is_err());
    assert!(cache.remove("k".repeat(2 << 20)).await.is_err());
    assert!(cache.expire_key("k".repeat(2 << 20)).await.is_err());
    cache.write_intent("k").unwrap().cancel();
    assert_eq!(kinds(&mut events), []);
    assert_eq!(cache.stats().events_published, 0);
    assert!(cache.put("k", 3_u8, plain().ttl(WRAPPED)).await.is_err());
    assert_eq!(kinds(&mut events), [Removed], "the old value is outdated");
}

async fn removing_an_entry_has_an_event_with_its_tags(eviction: Eviction) {
    let cache = cache(eviction);
    for key in ["a", "b", "v:c"] {
        cache.put(key, 1_u8, tagged("t")).await.unwrap();
    }
    let mut events = cache.subscribe();
    assert!(cache.remove("a").await.unwrap());
    assert_of_entry(&only(&mut events), Removed, "a", &["t"]);
    assert!(cache.invalidate_key("b").await.unwrap());
    assert_of_entry(&only(&mut events), Removed, "b", &["t"]);
    assert!(cache.typed::<u8>("v").remove("c").await.unwrap());
    assert_of_entry(&only(&mut events), Removed, "v:c", &["t"]);
}

async fn removing_an_absent_key_has_no_event(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("t")).await.unwrap();
    cache.invalidate_tag("t").await.unwrap();
    let mut events = cache.subscribe();
    for key in ["absent", "k"] {
        assert!(!cache.remove(key).await.unwrap());
        assert!(!cache.expire_key(key).await.unwrap());
        drop(cache.write_intent(key).unwrap());
    }
    assert_eq!(kinds(&mut events), [], "no readable entry was removed");
    assert_eq!(cache.stats().key_invalidations, 6, "the calls are counted all the same");
}

async fn expiring_a_key_has_one_event(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("t")).await.unwrap();
    let mut events = cache.subscribe();
    assert!(cache.expire_key("k").await.unwrap());
    assert_of_entry(&only(&mut events), Expired, "k", &["t"]);
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
    cache.sweep();
    assert_eq!(kinds(&mut events), [], "the entry expired only once");
}

/// The first code that finds the expired entry publishes the event: a read, or the background sweeper.
async fn the_expiry_of_an_entry_has_one_event(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    for key in ["a", "b", "c"] {
        cache.put(key, 1_u8, tagged("t").ttl(seconds(5))).await.unwrap();
    }
    let mut events = cache.subscribe();
    clock.advance(seconds(5));
    assert_eq!(cache.get::<u8>("a").await.unwrap(), None);
    assert!(!cache.contains_key("b").await);
    cache.sweep();
    let received = read_all(&mut events);
    let keys: BTreeSet<_> = received.iter().filter_map(CacheEvent::key).collect();
    assert_eq!((received.len(), keys), (3, BTreeSet::from(["a", "b", "c"])), "{received:?}");
    for event in &received {
        assert_eq!(event.kind(), Expired);
        assert_eq!(event.tags().collect::<Vec<_>>(), ["t"]);
        assert!(matches!(event.origin(), CacheEventOrigin::Local | CacheEventOrigin::Sweep), "{event:?}");
    }
    cache.put("a", 2_u8, plain().ttl(seconds(5))).await.unwrap();
    cache.sweep();
    assert_eq!(kinds(&mut events), [Stored], "the new value has not expired");
}

async fn a_write_intent_has_the_event_of_its_result(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("t")).await.unwrap();
    let mut events = cache.subscribe();
    let intent = cache.write_intent("k").unwrap();
    assert_eq!(kinds(&mut events), [], "nothing was written yet");
    drop(intent);
    assert_of_entry(&only(&mut events), Removed, "k", &["t"]);
    cache.put("k", 1_u8, plain()).await.unwrap();
    let (first, second) = (cache.write_intent("k").unwrap(), cache.write_intent("k").unwrap());
    assert!(!first.put(2_u8, tagged("t")).await.unwrap());
    assert!(!second.put(3_u8, tagged("t")).await.unwrap());
    assert_eq!(kinds(&mut events), [Stored, Removed], "neither of the overlapping intents stored its value");
    cache.put("k", 1_u8, plain()).await.unwrap();
    let intent = cache.write_intent("k").unwrap();
    assert!(intent.put("k".repeat(9), plain().ttl(WRAPPED)).await.is_err());
    assert_eq!(kinds(&mut events), [Stored, Removed], "a rejected value removes the key");
}

fn small(eviction: Eviction, capacity: u64) -> (HydraCache, CacheEvents) {
    let builder = HydraCache::local().eviction(eviction).max_capacity(capacity);
    let cache = builder.event_buffer_capacity(20_000).build();
    let events = cache.subscribe();
    (cache, events)
}

async fn each_eviction_has_an_event_with_the_evicted_key(eviction: Eviction) {
    let (cache, mut events) = small(eviction, 100);
    for n in 0..2_000_u32 {
        cache.put(format!("k:{n}"), n, tagged("t")).await.unwrap();
        // Reads make some keys survive.
        cache.get::<u32>(format!("k:{}", n / 2)).await.unwrap();
    }
    // The first call makes a store with deferred work finish it.
    cache.diagnostics().await;
    let held = cache.diagnostics().await.estimated_entries;
    let mut left = BTreeSet::new();
    let mut stored = BTreeSet::new();
    for event in read_all(&mut events) {
        let key = event.key().unwrap().to_owned();
        assert_eq!(event.tags().collect::<Vec<_>>(), ["t"], "{event:?}");
        assert_eq!(event.origin(), CacheEventOrigin::Local, "{event:?}");
        match event.kind() {
            Stored => assert!(stored.insert(key)),
            Evicted => assert!(stored.contains(&key) && left.insert(key), "{event:?}"),
            _ => panic!("unexpected event: {event:?}"),
        }
    }
    let stats = cache.stats();
    assert_eq!((stored.len(), left.len() as u64), (2_000, stats.evictions));
    assert_eq!(stats.evictions + held, 2_000);
    for n in 0..2_000 {
        let key = format!("k:{n}");
        assert_eq!(cache.contains_key(&key).await, !left.contains(&key), "`{key}`");
    }
}

async fn an_entry_that_is_not_admitted_has_an_evicted_event(eviction: Eviction) {
    let (cache, mut events) = small(eviction, 1);
    for n in 0..100_u32 {
        cache.put(n.to_string(), n, plain()).await.unwrap();
    }
    cache.diagnostics().await;
    let held = cache.diagnostics().await.estimated_entries;
    let received = kinds(&mut events);
    let evicted = received.iter().filter(|kind| **kind == Evicted).count() as u64;
    assert_eq!((evicted, evicted + held), (cache.stats().evictions, 100));
}

async fn no_event_is_created_without_subscribers(eviction: Eviction) {
    let cache = cache(eviction);
    let write = async || {
        cache.put("k", 1_u8, tagged("t")).await.unwrap();
        cache.get_or_insert_with("l", plain(), || async { 1_u8 }).await.unwrap();
        cache.get::<u8>("k").await.unwrap();
        cache.remove("k").await.unwrap();
        cache.invalidate_tag("t").await.unwrap();
        cache.invalidate_prefix("l").await.unwrap();
        cache.flush().await.unwrap();
    };
    write().await;
    let mut events = cache.subscribe();
    events.try_recv().unwrap();
    events.unsubscribe();
    cache.on_mutation(|event| panic!("{event:?} was received after unsubscribing")).unsubscribe();
    write().await;
    // The remaining subscriber wants no mutations.
    let _access = cache.subscribe_access();
    write().await;
    assert_eq!(cache.stats().events_published, 0);
    let _events = cache.subscribe_mutations();
    cache.put("k", 1_u8, plain()).await.unwrap();
    assert_eq!(cache.stats().events_published, 1);
}

async fn a_subscription_ends_with_the_cache(eviction: Eviction) {
    let cache = cache(eviction);
    let (mut events, mut others) = (cache.subscribe(), cache.subscribe_key("k"));
    cache.put("k", 1_u8, plain()).await.unwrap();
    let clone = cache.clone();
    drop(cache);
    clone.put("k", 2_u8, plain()).await.unwrap();
    drop(clone);
    assert_eq!(soon(events.next_event()).await.unwrap().kind(), Stored);
    assert_eq!(soon(events.recv()).await.unwrap().kind(), Stored);
    assert_eq!(soon(events.recv()).await.unwrap_err(), CacheEventRecvError::Closed);
    assert!(soon(events.next_event()).await.is_none());
    assert_eq!(others.recv_blocking().unwrap().kind(), Stored);
    assert_eq!(others.recv_blocking().unwrap().kind(), Stored);
    assert_eq!(others.recv_blocking().unwrap_err(), CacheEventRecvError::Closed);
    assert_eq!(others.try_recv().unwrap_err(), CacheEventRecvError::Closed);
}
