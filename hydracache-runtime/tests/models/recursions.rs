//! Models of a recursion: a write reaches a state that is evicted but still pinned.

use std::sync::Arc;

use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache};
use shuttle::future::block_on;
use shuttle::sync::atomic::{AtomicU64, Ordering::SeqCst};
use shuttle::thread;

use crate::world::join;

fn write_beside_a_recursion(change: fn(&HydraCache)) -> impl Fn() + Send + Sync + 'static {
    move || {
        let cache = HydraCache::local().max_capacity(1).clock(ManualClock::new()).build();
        let (states, source) = (cache.typed::<u64>("state"), Arc::new(AtomicU64::new(0)));
        let inner = states.clone();
        let recursion = async move {
            let load = async |key: &str| {
                let source = Arc::clone(&source);
                let read = || async move { source.load(SeqCst) };
                inner.get_or_insert_with(key, CacheOptions::new(), read).await.unwrap()
            };
            let (written, reader) = (Arc::clone(&source), inner.clone());
            let check = move || assert_ne!(reader.peek("a").unwrap(), Some(0), "a stale value");
            let check_later = check.clone();
            let writer = thread::spawn(move || {
                written.store(1, SeqCst);
                change(&cache);
                check();
            });
            let sum = load("a").await + load("b").await;
            join([writer]);
            check_later();
            sum
        };
        block_on(states.get_or_insert_with("outermost", CacheOptions::new(), || recursion)).unwrap();
    }
}

fn remove(cache: &HydraCache) {
    cache.invalidate_key("state:a").fire();
}

fn put(cache: &HydraCache) {
    cache.put("state:a", 1_u64, CacheOptions::new()).fire();
}

notice! {
    a_removal_that_leaves_a_pinned_state_is_noticed: WriteLeavesPinned, write_beside_a_recursion(remove);
    a_put_that_leaves_a_pinned_state_is_noticed: WriteLeavesPinned, write_beside_a_recursion(put);
}

hold! {
    a_removal_reaches_a_pinned_state: write_beside_a_recursion(remove);
    a_put_reaches_a_pinned_state: write_beside_a_recursion(put);
    a_prefix_reaches_a_pinned_state: write_beside_a_recursion(|cache| cache.invalidate_prefix("state:a").fire());
}
