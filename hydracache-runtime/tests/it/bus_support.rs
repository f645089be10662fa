//! Shared by the tests of the invalidation bus: caches with a common bus and clock, and functions that wait
//! for messages.

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::thread;
use std::time::Instant;

use hydracache_runtime::testing::{FaultyBus, ManualClock};
use hydracache_runtime::{
    CacheEvent, CacheEventKind, CacheEventOrigin, CacheEvents, CacheInvalidationBus, CacheOptions,
    CacheStats, HydraCache, InMemoryFramedInvalidationBus, InMemoryInvalidationBus, TypedCache,
};

use crate::support::{plain, seconds, soon, tagged};

/// Runs each test over both built-in buses, each with and without the wrapper for faults.
macro_rules! over_every_bus {
    ($($test:ident,)*) => {
        over_every_bus! { @each in_memory, crate::bus_support::in_memory(4_096); $($test,)* }
        over_every_bus! { @each framed, crate::bus_support::framed(4_096); $($test,)* }
        over_every_bus! { @each faulty_in_memory, crate::bus_support::faulty_in_memory(4_096); $($test,)* }
        over_every_bus! { @each faulty_framed, crate::bus_support::faulty_framed(4_096); $($test,)* }
    };
    (@each $name:ident, $make:expr; $($test:ident,)*) => {
        mod $name {
            $(
                #[tokio::test]
                async fn $test() {
                    super::$test($make).await;
                }
            )*
        }
    };
}

/// Runs each test over both built-in buses, wrapped in a bus that produces faults on request.
macro_rules! over_both_faulty_buses {
    ($($test:ident,)*) => {
        over_every_bus! { @each in_memory, crate::bus_support::faulty_in_memory(4_096); $($test,)* }
        over_every_bus! { @each framed, crate::bus_support::faulty_framed(4_096); $($test,)* }
    };
}

pub(crate) fn in_memory(capacity: usize) -> Arc<InMemoryInvalidationBus> {
    Arc::new(InMemoryInvalidationBus::new(capacity))
}

pub(crate) fn framed(capacity: usize) -> Arc<InMemoryFramedInvalidationBus> {
    Arc::new(InMemoryFramedInvalidationBus::for_cluster("tests", capacity))
}

pub(crate) fn faulty_in_memory(capacity: usize) -> Arc<FaultyBus<InMemoryInvalidationBus>> {
    Arc::new(FaultyBus::new(InMemoryInvalidationBus::new(capacity)))
}

pub(crate) fn faulty_framed(capacity: usize) -> Arc<FaultyBus<InMemoryFramedInvalidationBus>> {
    Arc::new(FaultyBus::new(InMemoryFramedInvalidationBus::for_cluster("tests", capacity)))
}

/// A cache on a bus, with a subscription to its mutations.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) cache: HydraCache,
    pub(crate) events: CacheEvents,
    pub(crate) clock: ManualClock,
}

/// A cache with this node id and clock.
pub(crate) fn join(bus: &Arc<impl CacheInvalidationBus>, clock: &ManualClock, id: &str) -> Node {
    let bus = Arc::clone(bus) as Arc<dyn CacheInvalidationBus>;
    let builder = HydraCache::local().clock(clock.clone()).event_buffer_capacity(100_000);
    let cache = builder.shared_invalidation_bus(bus).invalidation_node_id(id).build();
    Node { events: cache.subscribe_mutations(), cache, clock: clock.clone() }
}

/// Two caches, `a` and `b`, with a common clock.
pub(crate) fn two(bus: &Arc<impl CacheInvalidationBus>) -> (Node, Node) {
    let clock = ManualClock::new();
    (join(bus, &clock, "a"), join(bus, &clock, "b"))
}

/// Three caches, `a`, `b` and `c`, with a common clock.
pub(crate) fn three(bus: &Arc<impl CacheInvalidationBus>) -> [Node; 3] {
    three_of(bus, "")
}

/// Three caches whose node ids start with `round`, for tests that use one bus several times.
pub(crate) fn three_of(bus: &Arc<impl CacheInvalidationBus>, round: &str) -> [Node; 3] {
    let clock = ManualClock::new();
    ["a", "b", "c"].map(|id| join(bus, &clock, &format!("{round}{id}")))
}

/// Waits for a future and advances the clock by one second at a time.
pub(crate) async fn driven<F: Future>(clock: &ManualClock, future: F) -> F::Output {
    let mut future = pin!(future);
    let began = Instant::now();
    loop {
        let polled = poll_fn(|context| Poll::Ready(future.as_mut().poll(context))).await;
        if let Poll::Ready(output) = polled {
            return output;
        }
        assert!(began.elapsed() < seconds(30), "the future does not complete, however much time passes");
        let waiting = clock.alarms();
        clock.advance(seconds(1));
        // The wakers run on other threads and in other tasks. Time must not pass faster than they can follow.
        // Otherwise a cache that gets no processor time misses more messages than the bus keeps.
        for _ in 0..200 {
            thread::yield_now();
            tokio::task::yield_now().await;
            if clock.alarms() >= waiting {
                break;
            }
        }
    }
}

/// Stores a value without a message to the other caches.
pub(crate) fn store<T>(cache: &HydraCache, key: &str, value: T, options: CacheOptions)
where
    T: serde::Serialize + Clone + Send + Sync + 'static,
{
    // The invalidation of another key can refuse a fill.
    while !cache.fill(&cache.fill_token(key).unwrap(), value.clone(), options.clone()).unwrap() {}
}

/// As [`store`], in a typed view.
pub(crate) fn store_in<T: Clone + Send + Sync + 'static>(view: &TypedCache<T>, key: &str, value: T) {
    while !view.fill(&view.fill_token(key).unwrap(), value.clone(), plain()).unwrap() {}
}

impl Node {
    pub(crate) fn stats(&self) -> CacheStats {
        self.cache.stats()
    }

    /// Stores a value with the tag `t` under each key, and discards the events.
    pub(crate) fn hold(&mut self, keys: &[&str]) {
        for key in keys {
            store(&self.cache, key, 1_u8, tagged("t"));
        }
        let stored = crate::support::kinds(&mut self.events);
        assert!(stored.len() >= keys.len());
    }

    /// The keys that can be read.
    pub(crate) fn held<'a>(&self, keys: &[&'a str]) -> Vec<&'a str> {
        let held = |key: &&&str| self.cache.peek::<u8>(key).unwrap().is_some();
        keys.iter().filter(held).copied().collect()
    }

    /// Waits for the next event caused by another cache, while time passes.
    pub(crate) async fn remote(&mut self) -> CacheEvent {
        self.until(|event| event.origin() == CacheEventOrigin::DistributedBus).await
    }

    /// Waits for the next event of this kind caused by another cache, while time passes.
    pub(crate) async fn remote_of(&mut self, kind: CacheEventKind) -> CacheEvent {
        self.until(|event| event.origin() == CacheEventOrigin::DistributedBus && event.kind() == kind).await
    }

    /// Like `remote_of`, but the clock stands still. So no position messages are sent, which on a slow
    /// machine could push unread messages out of the bus.
    pub(crate) async fn remote_by_itself(&mut self, kind: CacheEventKind) -> CacheEvent {
        loop {
            let event = soon(self.events.recv()).await.unwrap();
            if event.origin() == CacheEventOrigin::DistributedBus && event.kind() == kind {
                return event;
            }
        }
    }

    pub(crate) async fn until(&mut self, is_it: impl Fn(&CacheEvent) -> bool) -> CacheEvent {
        let clock = self.clock.clone();
        driven(&clock, async {
            loop {
                let event = self.events.recv().await.unwrap();
                if is_it(&event) {
                    return event;
                }
            }
        })
        .await
    }

    /// Waits until none of the keys can be read.
    pub(crate) async fn lose(&mut self, keys: &[&str]) {
        let clock = self.clock.clone();
        while !self.held(keys).is_empty() {
            driven(&clock, self.events.recv()).await.unwrap();
        }
    }

    /// Waits until all messages of `other` were applied, and returns the events before that.
    pub(crate) async fn caught_up_with(&mut self, other: &Node) -> Vec<CacheEvent> {
        let mut before = Vec::new();
        // Messages missing before the first fence are replayed when the second one arrives.
        for _ in 0..2 {
            before.extend(self.hear_of(other).await);
        }
        before
    }

    /// Makes `other` publish a fence, and waits until it has arrived here and `other` has counted it. If a
    /// flush replaces the fence, it is published again.
    async fn hear_of(&mut self, other: &Node) -> Vec<CacheEvent> {
        static FENCES: AtomicU64 = AtomicU64::new(0);
        let mut before = Vec::new();
        let clock = self.clock.clone();
        loop {
            let fence = format!("fence {}", FENCES.fetch_add(1, Ordering::Relaxed));
            let published = other.cache.invalidate_tag(&fence);
            loop {
                let event = driven(&clock, self.events.recv()).await.unwrap();
                let (is_it, swallowed) =
                    (event.tag() == Some(&*fence), event.kind() == CacheEventKind::Flushed);
                if is_it {
                    // An error means that the fence was published nevertheless, and will be repeated.
                    let _ = driven(&clock, published).await;
                    return before;
                }
                before.push(event);
                if swallowed {
                    break;
                }
            }
        }
    }
}

/// Waits until every cache has applied the messages of all others.
pub(crate) async fn settled(nodes: &mut [Node]) {
    for receiver in 0..nodes.len() {
        for publisher in 0..nodes.len() {
            if receiver != publisher {
                let [receiver, publisher] = nodes.get_disjoint_mut([receiver, publisher]).unwrap();
                receiver.caught_up_with(publisher).await;
            }
        }
    }
}

/// Checks that `to` receives an invalidation of `from`.
pub(crate) async fn assert_linked(from: &Node, to: &mut Node) {
    for round in 0..3_u8 {
        let key = format!("linked {round}");
        store(&to.cache, &key, 1_u8, plain());
        driven(&to.clock.clone(), from.cache.remove(&key)).await.unwrap();
        to.lose(&[&key]).await;
    }
}
