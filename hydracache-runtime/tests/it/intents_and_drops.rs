//! Values that call the cache when they are dropped, and write intents: no value is dropped under a lock.

use std::sync::{Arc, mpsc};
use std::thread;

use hydracache_runtime::{Displaced, Entry, HydraCache, KeyRef, Store, StoreKey, TypedCache};
use serde::{Serialize, Serializer};

use crate::custom_store::MapStore;
use crate::support::{EVICTIONS, cache, plain, ready, seconds};

/// When it is dropped, it removes its key from the cache. That takes the lock of the key.
#[derive(Debug)]
struct Caller(HydraCache);

impl Drop for Caller {
    fn drop(&mut self) {
        self.0.remove("callers:k").fire();
    }
}

/// A value that calls the cache when it is dropped, for write intents, whose values must be serializable.
#[derive(Clone)]
struct Written(#[allow(dead_code, reason = "used by `Drop`")] Arc<Caller>);

impl Serialize for Written {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}

type Callers = TypedCache<Arc<Caller>>;

fn caller(callers: &Callers) -> Arc<Caller> {
    Arc::new(Caller(callers.cache().clone()))
}

/// Runs a scenario on its own thread and fails if it blocks.
#[track_caller]
fn assert_completes(cache: HydraCache, scenario: impl FnOnce(&Callers) + Send + 'static) {
    let (done, end) = mpsc::channel();
    thread::spawn(move || {
        let callers = cache.typed_memory_only("callers");
        scenario(&callers);
        done.send(()).unwrap();
    });
    end.recv_timeout(seconds(20)).expect("the scenario neither blocks nor panics");
}

/// A store in which another thread evicts an entry and drops it, while the cache removes the entry or looks
/// at it.
#[derive(Debug, Default)]
pub(crate) struct EvictsMeanwhile {
    pub(crate) store: MapStore,
    pub(crate) during_peek: bool,
}

impl Store for EvictsMeanwhile {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.store.get(key)
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        let entry = self.store.peek(key);
        if self.during_peek {
            self.store.remove(key, &mut Displaced::default());
        }
        entry
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        self.store.insert(key, entry, displaced);
    }

    fn remove(&self, key: KeyRef<'_>, _: &mut Displaced) {
        self.store.remove(key, &mut Displaced::default());
    }

    fn len(&self) -> usize {
        self.store.len()
    }

    fn weight(&self) -> u64 {
        self.store.weight()
    }

    fn max_entry_weight(&self) -> u64 {
        self.store.max_entry_weight()
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        self.store.visit(each);
    }
}

#[test]
fn a_value_evicted_while_an_intent_removes_it_may_call_the_cache() {
    assert_completes(HydraCache::local().store(EvictsMeanwhile::default()).build(), |callers| {
        callers.put("k", caller(callers), plain()).local().unwrap();
        drop(callers.cache().write_intent("callers:k").unwrap());
        assert!(!ready(callers.contains_key("k")));
    });
}

fn over_both(scenario: fn(&Callers)) {
    for eviction in EVICTIONS {
        assert_completes(cache(eviction), scenario);
    }
}

#[test]
fn a_value_removed_by_an_intent_may_call_the_cache() {
    over_both(|callers| {
        callers.put("k", caller(callers), plain()).local().unwrap();
        drop(callers.cache().write_intent("callers:k").unwrap());
        assert!(!ready(callers.contains_key("k")));
    });
}

#[test]
fn a_value_replaced_by_an_intent_may_call_the_cache() {
    over_both(|callers| {
        callers.put("k", caller(callers), plain()).local().unwrap();
        let intent = callers.cache().write_intent("callers:k").unwrap();
        assert!(intent.put(1_u8, plain()).local().unwrap());
    });
}

#[test]
fn a_value_rejected_by_an_intent_may_call_the_cache() {
    over_both(|callers| {
        let intents = [(); 2].map(|()| callers.cache().write_intent("callers:k").unwrap());
        for intent in intents {
            let stored = intent.put(Written(caller(callers)), plain()).local().unwrap();
            assert!(!stored, "the two intents overlap");
        }
    });
}
