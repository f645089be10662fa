//! Models of values whose drop calls the cache: they are never dropped under a lock that the call needs.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use hydracache_runtime::{CacheOptions, Eviction, HydraCache, TypedCache};

use crate::world::join;

/// A value that uses the cache when it is dropped. It counts the calls that have not returned: the checker
/// reports a deadlock with a panic, and the cache only logs the panic of a destructor.
#[derive(Debug)]
struct Caller(HydraCache, Arc<AtomicU32>);

impl Drop for Caller {
    fn drop(&mut self) {
        // Values dropped while a failed model unwinds do not matter.
        if !std::thread::panicking() {
            self.1.fetch_add(1, SeqCst);
            self.0.remove("callers:k").fire();
            self.1.fetch_sub(1, SeqCst);
        }
    }
}

type Callers = TypedCache<Arc<Caller>>;

fn put(callers: &Callers, unfinished: &Arc<AtomicU32>) {
    let caller = Caller(callers.cache().clone(), Arc::clone(unfinished));
    callers.put("k", Arc::new(caller), CacheOptions::new().tag("t")).fire();
}

fn sweep(callers: &Callers, _: &Arc<AtomicU32>) {
    callers.cache().invalidate_tag("t").fire();
    callers.cache().sweep();
}

fn displacing(eviction: Eviction) -> impl Fn() + Send + Sync + 'static {
    move || {
        let cache = HydraCache::local().max_capacity(64).eviction(eviction).build();
        let callers: Callers = cache.typed_memory_only("callers");
        let unfinished = Arc::default();
        let roles: [fn(&Callers, &Arc<AtomicU32>); 4] =
            [put, put, |callers, _| callers.remove("k").fire(), sweep];
        join(roles.map(|role| {
            let (callers, unfinished) = (callers.clone(), Arc::clone(&unfinished));
            shuttle::thread::spawn(move || role(&callers, &unfinished))
        }));
        // Removes the last value, which holds the cache that contains it.
        cache.remove("callers:k").fire();
        assert_eq!(unfinished.load(SeqCst), 0, "a destructor has needed a lock that its thread holds");
    }
}

hold! {
    values_that_call_the_cache_are_dropped_without_its_locks: displacing(Eviction::Clock);
    values_that_call_the_cache_are_dropped_without_the_locks_of_the_other_store:
        displacing(Eviction::TinyLfu);
}

notice! {
    a_drop_under_the_lock_is_noticed: DropUnderLock, displacing(Eviction::Clock);
}
