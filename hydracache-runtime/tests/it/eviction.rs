//! Eviction: the capacity is respected, evictions are counted exactly, and no read returns a wrong value.

use std::sync::Arc;
use std::thread;

use hydracache_runtime::{Eviction, HydraCache, TypedCache};

use crate::speed;
use crate::support::{plain, ready};

over_all_stores! {
    the_capacity_is_respected_and_evictions_are_counted,
    frequently_used_entries_survive_a_scan,
    replacing_removing_and_expiring_are_no_evictions,
    an_evicted_value_is_dropped,
    dropping_a_cache_drops_its_values,
    dropping_one_cache_does_not_count_as_evictions_in_another,
    a_cache_still_works_after_concurrent_overwrites,
    a_value_may_use_its_cache_while_it_is_dropped,
}

fn small(eviction: Eviction, capacity: u64) -> HydraCache {
    HydraCache::local().eviction(eviction).max_capacity(capacity).build()
}

async fn the_capacity_is_respected_and_evictions_are_counted(eviction: Eviction) {
    let caches = [1, 10, 100, 1_000].map(|capacity| small(eviction, capacity));
    for cache in &caches {
        let capacity = cache.diagnostics().await.capacity;
        for n in 0..5_000_u64 {
            cache.put(n.to_string(), n, plain()).await.unwrap();
        }
        // The first call makes a store with deferred work finish it.
        cache.diagnostics().await;
        let diagnostics = cache.diagnostics().await;
        let held = diagnostics.estimated_entries;
        assert!(held <= capacity, "{held} entries exceed the capacity of {capacity}");
        assert_eq!(diagnostics.stats.evictions + held, 5_000, "capacity {capacity}");
        assert_eq!(diagnostics.live_entries, held);
        for n in 0..5_000_u64 {
            assert!(cache.get::<u64>(n.to_string()).await.unwrap().is_none_or(|value| value == n));
        }
    }
}

/// Both eviction policies distinguish frequently used entries from those used once.
async fn frequently_used_entries_survive_a_scan(eviction: Eviction) {
    let cache = small(eviction, 1_000);
    let used = |n: u64| format!("used:{n}");
    for _ in 0..5 {
        for n in 0..100 {
            cache.get_or_insert_with(used(n), plain(), || async { 1_u8 }).await.unwrap();
        }
    }
    for n in 0..20_000 {
        cache.get_or_insert_with(format!("once:{n}"), plain(), || async { 1_u8 }).await.unwrap();
        cache.get::<u8>(used(n % 100)).await.unwrap();
    }
    let mut left = 0;
    for n in 0..100 {
        left += u32::from(cache.contains_key(used(n)).await);
    }
    assert!(left >= 90, "only {left} of 100 frequently used entries are left");
}

async fn replacing_removing_and_expiring_are_no_evictions(eviction: Eviction) {
    let cache = small(eviction, 1_000);
    for round in 0..5_u32 {
        for n in 0..100_u32 {
            cache.put(n.to_string(), round, plain().tag("t")).await.unwrap();
        }
    }
    assert_eq!(cache.diagnostics().await.stats.evictions, 0, "after replacing");
    for n in 0..50_u32 {
        cache.remove(n.to_string()).await.unwrap();
    }
    for n in 50..70_u32 {
        cache.expire_key(n.to_string()).await.unwrap();
    }
    cache.invalidate_tag("t").await.unwrap();
    cache.sweep();
    let diagnostics = cache.diagnostics().await;
    assert_eq!((diagnostics.estimated_entries, diagnostics.stats.evictions), (0, 0));
}

/// A cache of `Arc`s, whose counts show whether the cache still holds them.
fn of_shares(cache: &HydraCache) -> TypedCache<Arc<()>> {
    cache.typed_memory_only("v")
}

async fn an_evicted_value_is_dropped(eviction: Eviction) {
    let cache = small(eviction, 100);
    let share = Arc::new(());
    for n in 0..2_000 {
        of_shares(&cache).put(n.to_string(), Arc::clone(&share), plain()).await.unwrap();
    }
    let held = cache.diagnostics().await.estimated_entries;
    assert_eq!(Arc::strong_count(&share) as u64, held + 1);
}

/// The sweeper may hold the cache for a moment. So this waits until the values are dropped.
async fn dropping_a_cache_drops_its_values(eviction: Eviction) {
    let share = Arc::new(());
    let cache = small(eviction, 1_000);
    for n in 0..100 {
        of_shares(&cache).put(n.to_string(), Arc::clone(&share), plain()).await.unwrap();
    }
    assert_eq!(Arc::strong_count(&share), 101);
    drop(cache);
    let (began, limit) = (std::time::Instant::now(), speed::limit(std::time::Duration::from_secs(2)));
    while Arc::strong_count(&share) > 1 {
        let left = Arc::strong_count(&share) - 1;
        assert!(began.elapsed() < limit, "{left} values were not dropped with their cache");
        thread::yield_now();
    }
}

async fn dropping_one_cache_does_not_count_as_evictions_in_another(eviction: Eviction) {
    let first = small(eviction, 1_000);
    for n in 0..100 {
        first.put(n.to_string(), n, plain()).await.unwrap();
    }
    drop(first);
    let second = small(eviction, 1_000);
    second.put("k", 1_u8, plain()).await.unwrap();
    assert_eq!(second.get::<u8>("k").await.unwrap(), Some(1));
    assert_eq!(second.diagnostics().await.stats.evictions, 0);
}

/// Concurrent overwrites in a full cache must not leave bookkeeping behind that uses up the capacity.
async fn a_cache_still_works_after_concurrent_overwrites(eviction: Eviction) {
    let cache = small(eviction, 64);
    thread::scope(|scope| {
        for thread in 0..4 {
            let cache = &cache;
            scope.spawn(move || {
                for n in 0..5_000_u32 {
                    let key = format!("{thread}:{}", n % 40);
                    if n % 7 == 3 {
                        cache.remove(key).local().unwrap();
                    } else {
                        cache.put(key, n, plain()).local().unwrap();
                    }
                    ready(cache.get::<u32>(format!("{}:{}", (thread + 1) % 4, n % 40))).unwrap();
                }
            });
        }
    });
    let diagnostics = cache.diagnostics().await;
    assert_eq!(diagnostics.estimated_entries, diagnostics.live_entries, "every entry must be readable");
    assert!(diagnostics.estimated_entries <= 64, "the capacity must be respected");
    for _ in 0..30 {
        for n in 0..32_u32 {
            cache.get_or_insert_with(n.to_string(), plain(), || async { 1_u8 }).await.unwrap();
        }
    }
    let mut found = 0;
    for n in 0..32_u32 {
        found += u32::from(cache.contains_key(n.to_string()).await);
    }
    // An eviction policy may take a while to admit new keys, but not forever.
    assert!(found >= 8, "only {found} of 32 frequently requested keys are cached");
}

/// A value whose drop calls its cache. So it must be dropped while no lock is held.
#[derive(Clone)]
struct Caller(#[expect(dead_code, reason = "used by `Drop`")] Arc<Dropped>);

struct Dropped {
    key: String,
    cache: HydraCache,
}

impl Drop for Dropped {
    fn drop(&mut self) {
        self.cache.remove(format!("beside:{}", self.key)).fire();
        let _ = self.cache.peek::<u8>(&self.key);
    }
}

/// If a lock were held, the thread would deadlock. So another thread watches it.
async fn a_value_may_use_its_cache_while_it_is_dropped(eviction: Eviction) {
    let (sender, receiver) = std::sync::mpsc::channel();
    thread::spawn(move || {
        displace_values_in_every_way(eviction);
        sender.send(()).unwrap();
    });
    receiver
        .recv_timeout(std::time::Duration::from_secs(20))
        .expect("a value was dropped while a lock was held");
}

fn displace_values_in_every_way(eviction: Eviction) {
    let cache = small(eviction, 50);
    let values = cache.typed_memory_only::<Caller>("v");
    let value = |n: u32| Caller(Arc::new(Dropped { key: format!("v:{}", n % 60), cache: cache.clone() }));
    for n in 0..500 {
        values.put((n % 60).to_string(), value(n), plain().tag("t")).local().unwrap();
        if n % 7 == 0 {
            values.remove((n % 60).to_string()).local().unwrap();
        }
    }
    cache.invalidate_tag("t").fire();
    cache.sweep();
    assert_eq!(ready(cache.diagnostics()).live_entries, 0);
    assert_eq!(
        ready(cache.diagnostics()).estimated_entries,
        0,
        "all values and their cache handles were dropped"
    );
}
