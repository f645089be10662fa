//! Events of invalidations that concern several entries, and of the sweeper.

use std::collections::BTreeSet;

use hydracache_runtime::CacheEventKind::{
    Expired, Flushed, NamespaceInvalidated, PrefixInvalidated, Removed, Stored, TagInvalidated,
};
use hydracache_runtime::{CacheEvent, CacheEventKind, CacheEventOrigin, Eviction};

use crate::support::{cache, kinds, only, plain, read_all, seconds, tagged, timed};

over_all_stores! {
    soak:
    invalidating_a_tag_has_an_event_even_if_the_tag_is_unused,
    each_invalidated_tag_has_its_own_event,
    the_event_of_a_namespace_contains_it_as_in_the_keys,
    the_event_of_a_prefix_contains_the_prefix,
    the_event_of_a_flush_contains_no_name,
    invalidated_entries_have_no_events_of_their_own,
    a_tag_that_is_too_long_has_the_event_of_a_short_one,
    the_sweeper_publishes_an_event_for_each_expired_entry,
    the_events_match_the_state_of_the_cache,
}

/// Checks the fields of an event that concerns several entries.
#[track_caller]
fn assert_of_many(event: &CacheEvent, kind: CacheEventKind) {
    assert_eq!((event.kind(), event.key()), (kind, None));
    assert_eq!(event.tags().count(), 0);
    assert_eq!((event.origin(), event.source()), (CacheEventOrigin::Local, None));
}

async fn invalidating_a_tag_has_an_event_even_if_the_tag_is_unused(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u8, tagged("used")).await.unwrap();
    let mut events = cache.subscribe();
    for tag in ["used", "unused", "used"] {
        cache.invalidate_tag(tag).await.unwrap();
        let event = only(&mut events);
        assert_of_many(&event, TagInvalidated);
        assert_eq!((event.tag(), event.namespace(), event.prefix()), (Some(tag), None, None));
    }
}

async fn each_invalidated_tag_has_its_own_event(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    cache.invalidate_tags(["a", "b"]).await.unwrap();
    cache.typed::<u8>("v").invalidate_tags(["c"]).await.unwrap();
    cache.invalidate_tags([""; 0]).await.unwrap();
    let received = read_all(&mut events);
    assert_eq!(received.iter().filter_map(CacheEvent::tag).collect::<Vec<_>>(), ["a", "b", "c"]);
    assert_eq!(received.len(), 3);
}

async fn the_event_of_a_namespace_contains_it_as_in_the_keys(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u8>("a:b");
    view.put("k", 1, plain()).await.unwrap();
    let mut events = cache.subscribe();
    view.clear().await.unwrap();
    let event = only(&mut events);
    assert_of_many(&event, NamespaceInvalidated);
    assert_eq!((event.namespace(), event.tag(), event.prefix()), (Some("a%3Ab"), None, None));
    cache.invalidate_namespace("plain").await.unwrap();
    assert_eq!(only(&mut events).namespace(), Some("plain"));
}

async fn the_event_of_a_prefix_contains_the_prefix(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    cache.invalidate_prefix("user:1").await.unwrap();
    let event = only(&mut events);
    assert_of_many(&event, PrefixInvalidated);
    assert_eq!((event.prefix(), event.tag(), event.namespace()), (Some("user:1"), None, None));
    cache.typed::<u8>("v").invalidate_prefix("user:1").await.unwrap();
    assert_eq!(only(&mut events).prefix(), Some("v:user:1"));
}

async fn the_event_of_a_flush_contains_no_name(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    cache.flush().await.unwrap();
    let event = only(&mut events);
    assert_of_many(&event, Flushed);
    assert_eq!((event.tag(), event.namespace(), event.prefix()), (None, None, None));
}

/// One event covers all invalidated entries. Neither a later read nor the sweeper publishes another one for
/// them.
async fn invalidated_entries_have_no_events_of_their_own(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u8>("v");
    for n in 0..20_u8 {
        cache.put(format!("t:{n}"), n, tagged("t")).await.unwrap();
        cache.put(format!("p:{n}"), n, plain()).await.unwrap();
        view.put(n.to_string(), n, plain()).await.unwrap();
    }
    let mut events = cache.subscribe();
    cache.invalidate_tag("t").await.unwrap();
    assert_eq!(cache.invalidate_prefix("p").await.unwrap(), 20);
    view.clear().await.unwrap();
    cache.get::<u8>("t:0").await.unwrap();
    cache.get::<u8>("p:0").await.unwrap();
    view.get("0").await.unwrap();
    cache.sweep();
    assert_eq!(kinds(&mut events), [TagInvalidated, PrefixInvalidated, NamespaceInvalidated]);
    cache.put("k", 1_u8, plain()).await.unwrap();
    cache.flush().await.unwrap();
    assert!(!cache.contains_key("k").await);
    cache.sweep();
    assert_eq!(kinds(&mut events), [Stored, Flushed]);
}

async fn a_tag_that_is_too_long_has_the_event_of_a_short_one(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe();
    let long = "t".repeat(5_000);
    assert!(cache.invalidate_tag(&long).await.is_err());
    // Lists must still reload, so the cache invalidates a shortened tag instead.
    let short = "t".repeat(128) + "?";
    assert_eq!(only(&mut events).tag(), Some(&*short));
    assert!(cache.invalidate_tags([&*long, "t"]).await.is_err());
    let all = read_all(&mut events);
    let tags: Vec<_> = all.iter().map(|event| event.tag()).collect();
    assert_eq!(tags, [Some(&*short), Some("t")], "the valid tag is invalidated all the same");
}

/// The background sweeper may be faster than the test. It publishes the same event.
async fn the_sweeper_publishes_an_event_for_each_expired_entry(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    for n in 0..50_u32 {
        let options = if n < 30 { tagged("t").ttl(seconds(1)) } else { plain() };
        cache.put(n.to_string(), n, options).await.unwrap();
    }
    cache.put("idle", 1_u8, tagged("t").time_to_idle(seconds(1))).await.unwrap();
    let mut events = cache.subscribe();
    clock.advance(seconds(1));
    cache.sweep();
    let received = read_all(&mut events);
    for event in &received {
        assert_eq!((event.kind(), event.origin()), (Expired, CacheEventOrigin::Sweep));
        assert_eq!(event.tags().collect::<Vec<_>>(), ["t"]);
    }
    let keys: BTreeSet<_> = received.iter().filter_map(CacheEvent::key).map(str::to_owned).collect();
    let expected: BTreeSet<_> = (0..30).map(|n| n.to_string()).chain(["idle".to_owned()]).collect();
    assert_eq!((received.len(), keys), (31, expected));
    cache.sweep();
    assert_eq!(kinds(&mut events), []);
}

async fn the_events_match_the_state_of_the_cache(eviction: Eviction) {
    let cache = cache(eviction);
    let mut events = cache.subscribe_mutations();
    for n in 0..10_u8 {
        cache.put(n.to_string(), n, tagged("t")).await.unwrap();
        cache.invalidate_tags(["a", "b"]).await.unwrap();
        cache.remove(n.to_string()).await.unwrap();
        cache.put("k", n, plain()).await.unwrap();
        cache.expire_key("k").await.unwrap();
        cache.invalidate_namespace("n").await.unwrap();
        cache.invalidate_prefix("p").await.unwrap();
        cache.flush().await.unwrap();
    }
    let received = kinds(&mut events);
    let count = |kind| received.iter().filter(|other| **other == kind).count() as u64;
    let stats = cache.stats();
    assert_eq!(count(Stored), stats.puts);
    assert_eq!(count(Removed) + count(Expired), stats.key_invalidations);
    assert_eq!(count(TagInvalidated), stats.tag_invalidations);
    assert_eq!(count(NamespaceInvalidated), stats.namespace_invalidations);
    assert_eq!(count(PrefixInvalidated), stats.prefix_invalidations);
    assert_eq!(count(Flushed), stats.flushes);
    assert_eq!((received.len(), stats.events_published), (90, 90));
}
