//! A custom store: it passes the conformance tests and works in a cache.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};

use hydracache_runtime::{Displaced, Entry, HydraCache, KeyRef, Store, StoreKey, store_suite};

use crate::support::{plain, seconds, tagged};

/// The simplest possible store: a map that evicts any entry when it is full.
#[derive(Debug)]
pub(crate) struct MapStore {
    map: Mutex<HashMap<StoreKey, Arc<Entry>>>,
    capacity: u64,
    before_visit: Arc<Mutex<Option<Hook>>>,
}

/// Runs once, when its thread next visits the store.
#[derive(Debug)]
struct Hook {
    thread: ThreadId,
    cache: HydraCache,
    run: fn(&HydraCache),
}

impl Default for MapStore {
    fn default() -> Self {
        Self::new(1_000)
    }
}

impl MapStore {
    fn new(capacity: u64) -> Self {
        Self { map: Mutex::default(), capacity, before_visit: Arc::default() }
    }
}

#[allow(
    clippy::mutable_key_type,
    reason = "a key writes its text on demand, which changes neither its hash nor its equality"
)]
fn weight_of(map: &HashMap<StoreKey, Arc<Entry>>) -> u64 {
    map.values().map(|entry| u64::from(entry.weight())).sum()
}

impl Store for MapStore {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.map.lock().unwrap().get(&key.to_owned()).cloned()
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.get(key)
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        if u64::from(entry.weight()) > self.capacity {
            return displaced.evict(key, entry);
        }
        let mut map = self.map.lock().unwrap();
        if let Some(old) = map.remove(&key) {
            displaced.take(old);
        }
        while weight_of(&map) + u64::from(entry.weight()) > self.capacity {
            let victim = map.keys().next().expect("an empty map has space").clone();
            let entry = map.remove(&victim).expect("the key was just found");
            displaced.evict(victim, entry);
        }
        map.insert(key, entry);
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        if let Some(entry) = self.map.lock().unwrap().remove(&key.to_owned()) {
            displaced.take(entry);
        }
    }

    fn len(&self) -> usize {
        self.map.lock().unwrap().len()
    }

    fn weight(&self) -> u64 {
        weight_of(&self.map.lock().unwrap())
    }

    fn max_entry_weight(&self) -> u64 {
        self.capacity
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        let hook = self.before_visit.lock().unwrap().take_if(|hook| hook.thread == thread::current().id());
        if let Some(hook) = hook {
            (hook.run)(&hook.cache);
        }
        let all: Vec<_> =
            self.map.lock().unwrap().iter().map(|(key, entry)| (key.clone(), Arc::clone(entry))).collect();
        for (key, entry) in &all {
            each(key.as_ref(), entry);
        }
    }
}

store_suite!(suite, |capacity: u64| MapStore::new(capacity));

fn cache(capacity: u64) -> HydraCache {
    HydraCache::local().store(MapStore::new(capacity)).build()
}

#[tokio::test]
async fn a_cache_with_a_custom_store_reads_writes_and_invalidates() {
    let cache = cache(1_000);
    let view = cache.typed::<String>("v");
    view.put("k", "Ada".to_owned(), tagged("t")).await.unwrap();
    assert_eq!(view.get("k").await.unwrap().as_deref(), Some("Ada"));
    assert_eq!(cache.get_or_insert_with("l", tagged("t"), || async { 7_u8 }).await.unwrap(), 7);
    cache.invalidate_tag("t").await.unwrap();
    assert_eq!(view.get("k").await.unwrap(), None);
    assert_eq!(cache.get::<u8>("l").await.unwrap(), None);
    cache.sweep();
    assert_eq!(cache.diagnostics().await.estimated_entries, 0);
}

#[tokio::test]
async fn a_cache_with_a_custom_store_respects_its_capacity_and_counts_evictions() {
    let cache = cache(10);
    for n in 0..100_u64 {
        cache.put(n.to_string(), n, plain()).await.unwrap();
        cache.put(n.to_string(), n, plain()).await.unwrap();
    }
    let diagnostics = cache.diagnostics().await;
    assert_eq!((diagnostics.estimated_entries, diagnostics.weight), (10, 10));
    assert_eq!(diagnostics.stats.evictions, 90);
}

#[tokio::test]
async fn expiry_is_handled_by_the_cache_and_not_by_the_store() {
    let clock = hydracache_runtime::testing::ManualClock::new();
    let cache = HydraCache::local().store(MapStore::new(10)).clock(clock.clone()).build();
    cache.put("k", 1_u8, plain().ttl(seconds(5))).await.unwrap();
    clock.advance(seconds(5));
    assert_eq!(cache.get::<u8>("k").await.unwrap(), None);
}

#[tokio::test]
async fn a_custom_store_can_be_limited_by_bytes() {
    let cache = HydraCache::local().store(MapStore::new(50_000)).max_bytes(50_000).build();
    for n in 0..100_u32 {
        cache.put(n.to_string(), vec![0_u8; 1_000], plain()).await.unwrap();
    }
    let diagnostics = cache.diagnostics().await;
    assert!((40_000..=50_000).contains(&diagnostics.weight), "{} bytes", diagnostics.weight);
    cache.put("large", vec![0_u8; 60_000], plain()).await.unwrap_err();
}

/// A cache with one entry in the namespace `v`, whose next search begins with `run`.
fn cache_with_hook(run: fn(&HydraCache)) -> HydraCache {
    let store = MapStore::default();
    let before_visit = Arc::clone(&store.before_visit);
    let cache = HydraCache::local().store(store).build();
    cache.typed::<u8>("v").put("k", 1, plain()).local().unwrap();
    *before_visit.lock().unwrap() = Some(Hook { thread: thread::current().id(), cache: cache.clone(), run });
    cache
}

#[test]
fn a_prefix_counts_its_entries_although_the_sweeper_runs_before_its_search() {
    let cache = cache_with_hook(|cache| _ = cache.sweep());
    assert_eq!(cache.invalidate_prefix("v").local().unwrap(), 1);
}

#[test]
fn a_prefix_invalidates_its_namespace_although_the_store_panics_in_its_search() {
    let cache = cache_with_hook(|_| panic!("the store is broken"));
    catch_unwind(AssertUnwindSafe(|| cache.invalidate_prefix("v").fire())).unwrap_err();
    assert_eq!(cache.peek::<u8>("v:k").unwrap(), None);
}
