//! Calls of a bus that never return only block callers that wait for the bus.

use std::sync::Arc;
use std::thread;

use futures_util::poll;
use hydracache_runtime::CacheEventKind::{Flushed, Removed, TagInvalidated};
use hydracache_runtime::testing::{FaultyBus, ManualClock};
use hydracache_runtime::{HydraCache, InMemoryInvalidationBus};
use tokio::sync::oneshot;

use crate::bus_support::{Node, assert_linked, faulty_in_memory, join};
use crate::hooked_bus::{Endless, Fate, Stuck};
use crate::support::{plain, soon, tagged};

const BOTH: [Endless; 2] = [Endless::Pends, Endless::Blocks];

/// Two caches on a bus. Some bus calls of the first one never return.
struct Pair {
    well: Node,
    stuck: Node,
    fate: Fate,
    bus: Arc<FaultyBus<InMemoryInvalidationBus>>,
}

fn pair(publish: Option<Endless>, replay: Option<Endless>) -> Pair {
    let clock = ManualClock::new();
    let bus = faulty_in_memory(10_000);
    let (way, fate) = Stuck::new(bus.clone(), publish, replay);
    Pair { well: join(&bus, &clock, "well"), stuck: join(&way, &clock, "stuck"), fate, bus }
}

/// Two caches. A call of `publish` of the first one never returns.
async fn publishing(endless: Endless) -> Pair {
    let pair = pair(Some(endless), None);
    let cache = pair.stuck.cache.clone();
    at_once(move || cache.invalidate_tag("first").fire()).await;
    pair.fate.stuck().await;
    pair
}

/// Two caches. A call of `replay` of the first one never returns.
async fn replaying(endless: Endless) -> Pair {
    let mut pair = pair(None, Some(endless));
    // Now it knows the position of the other cache.
    pair.well.cache.invalidate_tag("before").await.unwrap();
    assert_eq!(pair.stuck.remote_by_itself(TagInvalidated).await.tag(), Some("before"));
    pair.bus.drop_next(1);
    pair.well.cache.invalidate_tag("missed").await.unwrap();
    pair.well.cache.invalidate_tag("next").await.unwrap();
    pair.fate.stuck().await;
    pair
}

/// Runs `work` and checks that it returns. On its own thread, because it would block forever if it waited
/// for the bus.
async fn at_once(work: impl FnOnce() + Send + 'static) {
    let (done, end) = oneshot::channel();
    thread::spawn(move || {
        work();
        let _ = done.send(());
    });
    soon(end).await.expect("the work does not panic");
}

/// Checks that invalidations take effect at once in this cache.
async fn assert_invalidates(cache: &HydraCache) {
    let cache = cache.clone();
    at_once(move || invalidate_in_every_way(&cache)).await;
}

fn invalidate_in_every_way(cache: &HydraCache) {
    type Invalidate = fn(&HydraCache);
    let ways: [(&str, Invalidate); 9] = [
        ("remove", |cache| cache.remove("ns:k").fire()),
        ("expire_key", |cache| cache.expire_key("ns:k").fire()),
        ("invalidate_tag", |cache| cache.invalidate_tag("t").fire()),
        ("invalidate_tags", |cache| cache.invalidate_tags(["u", "t"]).fire()),
        ("invalidate_prefix", |cache| cache.invalidate_prefix("ns").fire()),
        ("a view", |cache| cache.typed::<u8>("ns").remove("k").fire()),
        ("clear", |cache| cache.typed::<u8>("ns").clear().fire()),
        ("an intent", |cache| drop(cache.write_intent("ns:k").unwrap())),
        ("flush", |cache| cache.flush().fire()),
    ];
    for (name, invalidate) in ways {
        let view = cache.typed::<u8>("ns");
        view.put("k", 1_u8, tagged("t")).local().unwrap();
        assert_eq!(view.peek("k").unwrap(), Some(1));
        invalidate(cache);
        assert_eq!(view.peek("k").unwrap(), None, "{name}");
    }
}

/// Checks that reads and writes work at once.
async fn assert_serves(cache: &HydraCache) {
    cache.put("served", 1_u8, plain()).local().unwrap();
    assert_eq!(soon(cache.get::<u8>("served")).await.unwrap(), Some(1));
    assert_eq!(soon(cache.get_or_insert_with("loaded", plain(), || async { 2_u8 })).await.unwrap(), 2);
    let token = cache.fill_token("filled").unwrap();
    assert!(cache.fill(&token, 3_u8, plain()).unwrap());
    let held = soon(cache.get_many::<_, u8>(["served", "loaded", "filled"])).await.unwrap();
    assert_eq!(held.len(), 3);
    assert!(soon(cache.diagnostics()).await.live_entries >= 3);
}

/// Checks that the last handle can be dropped at once, together with all values.
async fn assert_goes(node: Node) {
    let Node { cache, events, .. } = node;
    drop(events);
    let (value, dropped) = oneshot::channel::<()>();
    cache
        .typed_memory_only::<Arc<oneshot::Sender<()>>>("v")
        .put("k", Arc::new(value), plain())
        .local()
        .unwrap();
    at_once(move || drop(cache)).await;
    soon(dropped).await.unwrap_err();
}

#[tokio::test]
async fn invalidations_take_effect_while_a_publish_never_returns() {
    for endless in BOTH {
        assert_invalidates(&publishing(endless).await.stuck.cache).await;
    }
}

#[tokio::test]
async fn reads_and_writes_work_while_a_publish_never_returns() {
    for endless in BOTH {
        assert_serves(&publishing(endless).await.stuck.cache).await;
    }
}

#[tokio::test]
async fn a_cache_can_be_dropped_while_a_publish_never_returns() {
    for endless in BOTH {
        assert_goes(publishing(endless).await.stuck).await;
    }
}

#[tokio::test]
async fn the_queue_behind_a_publish_that_never_returns_is_bounded() {
    let Pair { stuck, .. } = publishing(Endless::Pends).await;
    let mut waiting = stuck.cache.remove("awaited");
    for n in 0..20_000 {
        stuck.cache.remove(format!("{n:01000}")).fire();
    }
    assert!(poll!(&mut waiting).is_pending(), "the caller waits for this publication");
    let left = stuck.cache.diagnostics().await.unpublished_invalidations;
    assert!((1..=16_000).contains(&left), "{left} invalidations with a kilobyte each wait");
}

#[tokio::test]
async fn a_publish_that_never_returns_does_not_stop_receiving() {
    let Pair { mut well, mut stuck, .. } = publishing(Endless::Pends).await;
    stuck.hold(&["k"]);
    well.cache.remove("k").await.unwrap();
    assert_eq!(stuck.remote_by_itself(Removed).await.source(), Some("well"));
    assert_linked(&well, &mut stuck).await;
    well.hold(&["k"]);
    assert_eq!(well.held(&["k"]), ["k"]);
}

#[tokio::test]
async fn invalidations_take_effect_while_a_replay_never_returns() {
    for endless in BOTH {
        assert_invalidates(&replaying(endless).await.stuck.cache).await;
    }
}

#[tokio::test]
async fn reads_and_writes_work_while_a_replay_never_returns() {
    for endless in BOTH {
        assert_serves(&replaying(endless).await.stuck.cache).await;
    }
}

#[tokio::test]
async fn a_cache_can_be_dropped_while_a_replay_never_returns() {
    for endless in BOTH {
        assert_goes(replaying(endless).await.stuck).await;
    }
}

#[tokio::test]
async fn a_replay_that_never_returns_does_not_stop_publishing() {
    let Pair { mut well, stuck, .. } = replaying(Endless::Pends).await;
    soon(stuck.cache.invalidate_tag("awaited")).await.unwrap();
    assert_linked(&stuck, &mut well).await;
}

/// The missing messages are unknown, so all entries are invalidated.
#[tokio::test]
async fn a_replay_that_never_returns_leads_to_a_flush() {
    let Pair { mut stuck, .. } = replaying(Endless::Pends).await;
    stuck.remote_by_itself(Flushed).await;
    assert_eq!(stuck.stats().distributed_invalidation_flushes, 1);
}
