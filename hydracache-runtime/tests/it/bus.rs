//! Which operations are sent to other caches, and which are not.

use std::sync::Arc;

use hydracache_runtime::CacheEventKind::{
    Expired, Flushed, NamespaceInvalidated, PrefixInvalidated, Removed, TagInvalidated,
};
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheEventKind, CacheEventOrigin, CacheInvalidationBus, HydraCache};
use tokio::sync::oneshot;

use crate::bus_support::{Node, driven, join, three, three_of, two};
use crate::support::{plain, soon, tagged};

over_every_bus! {
    an_invalidation_removes_exactly_the_same_entries_in_other_caches,
    each_of_several_invalidated_tags_has_its_own_event,
    a_load_or_a_fill_is_not_sent_to_other_caches,
    values_are_never_sent,
    a_cache_ignores_its_own_messages,
    a_rejected_call_is_not_published,
    counters_match_the_messages,
    an_invalidation_is_published_even_if_its_caller_does_not_await_it,
    a_remote_invalidation_during_a_load_discards_the_loaded_value,
    a_new_cache_receives_only_later_invalidations,
    every_cache_receives_the_messages_of_all_others,
}

type Invalidate = fn(&HydraCache);

const KEYS: [&str; 4] = ["ns:k", "ns:k:posts", "ns:kk", "other"];

/// Each kind of invalidation, the event that other caches publish for it, and the keys that they keep.
const INVALIDATIONS: [(&str, Invalidate, CacheEventKind, &[&str]); 14] = [
    ("remove", |cache| cache.remove("ns:k").fire(), Removed, &["ns:k:posts", "ns:kk", "other"]),
    (
        "invalidate_key",
        |cache| cache.invalidate_key("ns:k").fire(),
        Removed,
        &["ns:k:posts", "ns:kk", "other"],
    ),
    ("expire_key", |cache| cache.expire_key("ns:k").fire(), Expired, &["ns:k:posts", "ns:kk", "other"]),
    (
        "typed remove",
        |cache| cache.typed::<u8>("ns").remove("k").fire(),
        Removed,
        &["ns:k:posts", "ns:kk", "other"],
    ),
    (
        "typed expire",
        |cache| cache.typed::<u8>("ns").expire_key("k").fire(),
        Expired,
        &["ns:k:posts", "ns:kk", "other"],
    ),
    ("tag", |cache| cache.invalidate_tag("u").fire(), TagInvalidated, &["ns:k", "ns:k:posts", "ns:kk"]),
    (
        "typed tag",
        |cache| cache.typed::<u8>("ns").invalidate_tag("u").fire(),
        TagInvalidated,
        &["ns:k", "ns:k:posts", "ns:kk"],
    ),
    ("tags", |cache| cache.invalidate_tags(["u"]).fire(), TagInvalidated, &["ns:k", "ns:k:posts", "ns:kk"]),
    ("prefix", |cache| cache.invalidate_prefix("ns:k").fire(), PrefixInvalidated, &["ns:kk", "other"]),
    (
        "prefix with a separator",
        |cache| cache.invalidate_prefix("ns:k:").fire(),
        PrefixInvalidated,
        &["ns:kk", "other"],
    ),
    (
        "typed prefix",
        |cache| drop(cache.typed::<u8>("ns").invalidate_prefix("k")),
        PrefixInvalidated,
        &["ns:kk", "other"],
    ),
    (
        "a dropped write intent",
        |cache| drop(cache.write_intent("ns:k")),
        Removed,
        &["ns:k:posts", "ns:kk", "other"],
    ),
    (
        "a write intent with a put",
        |cache| cache.write_intent("ns:k").unwrap().put(2_u8, plain()).fire(),
        Removed,
        &["ns:k:posts", "ns:kk", "other"],
    ),
    ("flush", |cache| cache.flush().fire(), Flushed, &[]),
];

/// Stores the key of the typed cache, its neighbours, and an entry with its own tag.
fn fill(node: &mut Node) {
    node.hold(&KEYS[..3]);
    crate::bus_support::store(&node.cache, "other", 1_u8, tagged("u"));
    crate::support::read_all(&mut node.events);
}

async fn an_invalidation_removes_exactly_the_same_entries_in_other_caches(
    bus: Arc<impl CacheInvalidationBus>,
) {
    for (name, invalidate, kind, kept) in INVALIDATIONS {
        let [a, mut b, mut c] = three_of(&bus, name);
        let source = format!("{name}a");
        fill(&mut b);
        fill(&mut c);
        invalidate(&a.cache);
        for other in [&mut b, &mut c] {
            // No time may pass: a dropped intent invalidates again after the `abandoned_write_timeout`.
            let event = soon(other.events.recv()).await.unwrap();
            assert_eq!((event.kind(), event.source()), (kind, Some(&*source)), "{name}");
            assert_eq!(event.origin(), CacheEventOrigin::DistributedBus, "{name}");
            assert_eq!(other.held(&KEYS), kept, "{name}");
            assert_eq!(other.stats().distributed_invalidations_applied, 1, "{name}");
        }
    }
    // An invalidated namespace hides entries only from its typed cache.
    for way in ["clear", "invalidate_namespace"] {
        let [a, mut b, mut c] = three_of(&bus, way);
        for other in [&b, &c] {
            crate::bus_support::store_in(&other.cache.typed::<u8>("n:s"), "k", 1);
            crate::bus_support::store_in(&other.cache.typed::<u8>("n"), "k", 1);
        }
        match way {
            "clear" => a.cache.typed::<u8>("n:s").clear().fire(),
            _ => a.cache.invalidate_namespace("n:s").fire(),
        }
        for other in [&mut b, &mut c] {
            let event = other.remote().await;
            assert_eq!((event.kind(), event.namespace()), (NamespaceInvalidated, Some("n%3As")), "{way}");
            assert_eq!(other.cache.typed::<u8>("n:s").peek("k").unwrap(), None, "{way}");
            assert_eq!(other.cache.typed::<u8>("n").peek("k").unwrap(), Some(1), "{way}");
        }
    }
}

async fn each_of_several_invalidated_tags_has_its_own_event(bus: Arc<impl CacheInvalidationBus>) {
    let (a, mut b) = two(&bus);
    a.cache.invalidate_tags(["one", "two", "three"]).await.unwrap();
    for tag in ["one", "two", "three"] {
        assert_eq!(b.remote().await.tag(), Some(tag));
    }
    a.cache.invalidate_prefix("a:b").await.unwrap();
    assert_eq!(b.remote().await.prefix(), Some("a:b"));
    assert_eq!(a.stats().distributed_invalidations_published, 4);
}

async fn a_load_or_a_fill_is_not_sent_to_other_caches(bus: Arc<impl CacheInvalidationBus>) {
    let (a, mut b) = two(&bus);
    b.hold(&["k"]);
    a.cache.get_or_insert_with("k", tagged("t"), || async { 9_u8 }).await.unwrap();
    let bytes = a.cache.get_encoded("k").await.unwrap().unwrap();
    assert!(a.cache.fill_encoded(&a.cache.fill_token("k").unwrap(), bytes, tagged("t")).unwrap());
    a.cache.remove("absent before the load").await.unwrap();
    a.cache.get_or_insert_with("loaded", plain(), || async { 9_u8 }).await.unwrap();
    assert!(a.cache.fill(&a.cache.fill_token("filled").unwrap(), 9_u8, plain()).unwrap());
    a.cache.write_intent("k").unwrap().cancel();
    a.cache.sweep();
    let heard = b.caught_up_with(&a).await;
    assert!(heard.iter().all(|event| event.tag().is_some()), "only the fence events are expected: {heard:?}");
    assert_eq!(b.cache.peek::<u8>("k").unwrap(), Some(1));
    // When an invalidation has been confirmed, it and all earlier ones have been counted.
    a.cache.invalidate_tag("last").await.unwrap();
    assert_eq!(a.stats().distributed_invalidations_published, 1 + 2 + 1);
}

async fn values_are_never_sent(bus: Arc<impl CacheInvalidationBus>) {
    let (a, mut b) = two(&bus);
    a.cache.put("k", 9_u8, plain()).await.unwrap();
    a.cache.write_intent("k").unwrap().put(10_u8, plain()).await.unwrap();
    b.caught_up_with(&a).await;
    assert_eq!(b.cache.get::<u8>("k").await.unwrap(), None);
    assert_eq!(b.cache.diagnostics().await.estimated_entries, 0);
    assert_eq!(a.cache.get::<u8>("k").await.unwrap(), Some(10));
}

async fn a_cache_ignores_its_own_messages(bus: Arc<impl CacheInvalidationBus>) {
    let (mut a, mut b) = two(&bus);
    a.cache.invalidate_tag("t").await.unwrap();
    a.cache.flush().await.unwrap();
    a.hold(&["k"]);
    // The other cache has received it, and its reply is received here.
    b.remote_of(Flushed).await;
    a.caught_up_with(&b).await;
    assert_eq!(a.held(&["k"]), ["k"]);
    let stats = a.stats();
    assert_eq!((stats.flushes, stats.distributed_invalidations_published), (1, 2));
    assert_eq!((stats.distributed_invalidations_received, stats.distributed_invalidations_applied), (2, 2));
}

async fn a_rejected_call_is_not_published(bus: Arc<impl CacheInvalidationBus>) {
    let (a, mut b) = two(&bus);
    assert!(a.cache.remove("k".repeat(2 << 20)).await.is_err());
    assert!(a.cache.expire_key("k".repeat(2 << 20)).await.is_err());
    let rejected = a.cache.invalidate_tags(["t".repeat(5_000).as_str(), "fine"]).await;
    assert_eq!(rejected.unwrap_err().kind(), hydracache_runtime::ErrorKind::TagTooLong);
    // Lists must still reload, so the cache invalidates a shortened tag instead.
    assert_eq!(b.remote().await.tag(), Some(&*("t".repeat(128) + "?")));
    assert_eq!(b.remote().await.tag(), Some("fine"));
    assert_eq!(a.stats().distributed_invalidations_published, 2);
    assert_eq!(a.stats().distributed_invalidation_publish_failures, 0);
}

async fn counters_match_the_messages(bus: Arc<impl CacheInvalidationBus>) {
    let [a, mut b, mut c] = three(&bus);
    for cache in [&a, &b, &c] {
        assert!(!cache.stats().has_distributed_invalidation_activity());
    }
    for n in 0..10 {
        a.cache.remove(format!("absent {n}")).await.unwrap();
        a.cache.invalidate_tag("t").await.unwrap();
    }
    assert_eq!(
        a.stats().distributed_invalidations_published,
        20,
        "each invalidation is counted before it is confirmed"
    );
    for other in [&mut b, &mut c] {
        for round in 1..=10 {
            other.remote_of(TagInvalidated).await;
            let applied = other.stats().distributed_invalidations_applied;
            assert!(
                applied >= 2 * round,
                "{applied} invalidations are counted, but {} were applied",
                2 * round
            );
        }
        let stats = other.stats();
        assert_eq!(stats.distributed_invalidations_received, 20);
        assert_eq!((stats.distributed_invalidations_published, stats.tag_invalidations), (0, 10));
        assert!(stats.has_distributed_invalidation_activity());
        assert!(!stats.has_distributed_invalidation_bus_issues());
    }
    assert!(a.stats().has_distributed_invalidation_activity());
    assert!(!a.stats().has_distributed_invalidation_bus_issues());
    assert_eq!(a.stats().distributed_invalidations_received, 0);
}

async fn an_invalidation_is_published_even_if_its_caller_does_not_await_it(
    bus: Arc<impl CacheInvalidationBus>,
) {
    let (a, mut b) = two(&bus);
    a.cache.invalidate_tag("fired").fire();
    drop(a.cache.invalidate_tag("dropped"));
    a.cache.invalidate_tag("local").local().unwrap();
    a.cache.invalidate_tag("awaited").await.unwrap();
    for tag in ["fired", "dropped", "local", "awaited"] {
        assert_eq!(b.remote().await.tag(), Some(tag));
    }
}

async fn a_remote_invalidation_during_a_load_discards_the_loaded_value(bus: Arc<impl CacheInvalidationBus>) {
    for (name, invalidate, ..) in INVALIDATIONS {
        let [a, mut b, _] = three_of(&bus, name);
        let (go, wait) = oneshot::channel::<u8>();
        let cache = b.cache.clone();
        let (key, tag) = if name.contains("tag") { ("other", "u") } else { ("ns:k", "t") };
        let load = tokio::spawn(async move { cache.get_or_load(key, tagged(tag), || wait).await });
        while b.stats().loads == 0 {
            tokio::task::yield_now().await;
        }
        invalidate(&a.cache);
        b.caught_up_with(&a).await;
        go.send(7).unwrap();
        assert_eq!(soon(load).await.unwrap().unwrap(), 7, "{name}");
        assert_eq!(b.cache.get::<u8>(key).await.unwrap(), None, "{name}");
        assert_eq!(b.stats().stale_discards, 1, "{name}");
    }
}

async fn a_new_cache_receives_only_later_invalidations(bus: Arc<impl CacheInvalidationBus>) {
    let (a, mut b) = two(&bus);
    for _ in 0..5 {
        a.cache.invalidate_tag("early").await.unwrap();
    }
    b.caught_up_with(&a).await;
    let mut late = join(&bus, &a.clock, "late");
    late.hold(&["k", "l"]);
    a.cache.remove("k").await.unwrap();
    assert_eq!(late.remote_of(Removed).await.key(), Some("k"));
    assert_eq!(late.held(&["k", "l"]), ["l"]);
    let stats = late.stats();
    assert_eq!((stats.distributed_invalidations_applied, stats.distributed_invalidation_gaps), (1, 0));
    late.cache.invalidate_tag("from the late one").await.unwrap();
    b.until(|event| event.source() == Some("late")).await;
}

async fn every_cache_receives_the_messages_of_all_others(bus: Arc<impl CacheInvalidationBus>) {
    let clock = ManualClock::new();
    let mut nodes: Vec<_> = (0..6).map(|n| join(&bus, &clock, &format!("node {n}"))).collect();
    for node in &mut nodes {
        node.hold(&["0", "1", "2", "3", "4", "5"]);
    }
    for (n, node) in nodes.iter().enumerate() {
        driven(&clock, node.cache.remove(n.to_string())).await.unwrap();
    }
    for node in &mut nodes {
        for _ in 0..5 {
            node.remote_of(Removed).await;
        }
        assert_eq!(node.held(&["0", "1", "2", "3", "4", "5"]), [""; 0]);
    }
}
