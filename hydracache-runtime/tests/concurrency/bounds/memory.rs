//! The memory of a cache is bounded by its live entries, and freed when they are removed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use hydracache_runtime::{CacheOptions, Eviction, HydraCache, TypedCache};

use crate::support::EVICTIONS;

const CAPACITY: u64 = 1_000;

/// Counts its drops. Clones share one count.
#[derive(Debug, Clone)]
struct Counted {
    _last: Arc<OnDrop>,
}

#[derive(Debug)]
struct OnDrop {
    dropped: Arc<AtomicU64>,
    sender: Option<mpsc::Sender<()>>,
}

impl Drop for OnDrop {
    fn drop(&mut self) {
        self.dropped.fetch_add(1, Ordering::SeqCst);
        if let Some(sender) = &self.sender {
            // The test may have finished already.
            let _ = sender.send(());
        }
    }
}

fn counted(dropped: &Arc<AtomicU64>, sender: Option<&mpsc::Sender<()>>) -> Counted {
    Counted { _last: Arc::new(OnDrop { dropped: Arc::clone(dropped), sender: sender.cloned() }) }
}

fn cache(eviction: Eviction, capacity: u64) -> HydraCache {
    HydraCache::local().max_capacity(capacity).eviction(eviction).build()
}

async fn put_tagged(rows: &TypedCache<Counted>, count: u64, dropped: &Arc<AtomicU64>) {
    for n in 0..count {
        let options = CacheOptions::new().tag("all").tag(format!("row:{n}"));
        rows.put(n.to_string(), counted(dropped, None), options).await.unwrap();
    }
}

#[tokio::test]
async fn unique_tags_need_no_more_memory_than_their_entries() {
    for eviction in EVICTIONS {
        let cache = cache(eviction, CAPACITY);
        for n in 0..50_000_u64 {
            let options = CacheOptions::new().tag(format!("tag:{n}"));
            cache.put(format!("k{n}"), n, options).await.unwrap();
            if n % 10_000 == 9_999 {
                let seen = cache.diagnostics().await;
                assert!(seen.estimated_entries <= CAPACITY + CAPACITY / 10, "{eviction:?}: {seen:?}");
                assert!(seen.live_entries <= CAPACITY + CAPACITY / 10, "{eviction:?}: {seen:?}");
                assert!(seen.tags <= 4 * CAPACITY, "{eviction:?}: {seen:?}");
            }
        }
    }
}

#[tokio::test]
async fn invalidating_unused_tags_needs_no_memory() {
    for eviction in EVICTIONS {
        let cache = cache(eviction, CAPACITY);
        for n in 0..50_000_u64 {
            cache.invalidate_tag(format!("tag:{n}")).await.unwrap();
        }
        assert_eq!(cache.diagnostics().await.tags, 0, "{eviction:?}");
    }
}

#[tokio::test]
async fn a_sweep_frees_the_values_of_an_invalidated_tag() {
    const ENTRIES: u64 = 5_000;
    for eviction in EVICTIONS {
        let cache = cache(eviction, 10 * ENTRIES);
        let rows = cache.typed_memory_only::<Counted>("rows");
        let dropped = Arc::new(AtomicU64::new(0));
        put_tagged(&rows, ENTRIES, &dropped).await;
        assert_eq!(dropped.load(Ordering::SeqCst), 0, "{eviction:?}: the cache is large enough");
        cache.invalidate_tag("all").await.unwrap();
        cache.sweep();
        assert_eq!(dropped.load(Ordering::SeqCst), ENTRIES, "{eviction:?}: all values are dropped");
        let seen = cache.diagnostics().await;
        assert_eq!((seen.estimated_entries, seen.dead_entries), (0, 0), "{eviction:?}");
        assert_eq!((seen.tags, seen.stats.evictions), (0, 0), "{eviction:?}");
    }
}

#[tokio::test]
async fn removed_and_replaced_values_are_freed_at_the_latest_by_a_sweep() {
    for eviction in EVICTIONS {
        let cache = cache(eviction, CAPACITY);
        let rows = cache.typed_memory_only::<Counted>("rows");
        let dropped = Arc::new(AtomicU64::new(0));
        for _ in 0..3 {
            rows.put("k", counted(&dropped, None), CacheOptions::new()).await.unwrap();
        }
        rows.remove("k").await.unwrap();
        cache.sweep();
        assert_eq!(dropped.load(Ordering::SeqCst), 3, "{eviction:?}");
    }
}

#[tokio::test]
async fn dropping_a_cache_frees_its_values() {
    for eviction in EVICTIONS {
        let dropped = Arc::new(AtomicU64::new(0));
        let (sender, receiver) = mpsc::channel();
        let cache = cache(eviction, CAPACITY);
        let rows = cache.typed_memory_only::<Counted>("rows");
        for n in 0..100 {
            rows.put(n.to_string(), counted(&dropped, Some(&sender)), CacheOptions::new()).await.unwrap();
        }
        drop((cache, rows));
        // The sweeper may hold the cache for a moment, and then it drops the last reference.
        for gone in 0..100 {
            receiver
                .recv_timeout(Duration::from_secs(30))
                .unwrap_or_else(|_| panic!("{eviction:?}: {gone} of 100 values were dropped"));
        }
        assert_eq!(dropped.load(Ordering::SeqCst), 100, "{eviction:?}");
    }
}

#[tokio::test]
async fn dropping_a_cache_is_not_counted_as_evictions_by_another_one() {
    for eviction in EVICTIONS {
        let gone = cache(eviction, CAPACITY);
        for n in 0..100_u64 {
            gone.put(n.to_string(), n, CacheOptions::new()).await.unwrap();
        }
        drop(gone);
        let next = cache(eviction, CAPACITY);
        next.put("k", 1_u64, CacheOptions::new()).await.unwrap();
        assert_eq!(next.get::<u64>("k").await.unwrap(), Some(1));
        assert_eq!(next.stats().evictions, 0, "{eviction:?}: the cache is large enough");
    }
}

#[tokio::test]
async fn invalid_entries_are_freed_in_the_background() {
    const ENTRIES: u64 = 1_000;
    for eviction in EVICTIONS {
        let cache = cache(eviction, 10 * ENTRIES);
        let rows = cache.typed_memory_only::<Counted>("rows");
        let dropped = Arc::new(AtomicU64::new(0));
        let (sender, receiver) = mpsc::channel();
        for n in 0..ENTRIES {
            let options = CacheOptions::new().tag("all");
            rows.put(n.to_string(), counted(&dropped, Some(&sender)), options).await.unwrap();
        }
        cache.invalidate_tag("all").await.unwrap();
        for gone in 0..ENTRIES {
            receiver
                .recv_timeout(Duration::from_secs(30))
                .unwrap_or_else(|_| panic!("{eviction:?}: only {gone} of {ENTRIES} values were freed"));
        }
    }
}

#[tokio::test]
async fn a_sweep_keeps_valid_entries() {
    for eviction in EVICTIONS {
        let cache = cache(eviction, CAPACITY);
        for n in 0..100_u64 {
            let tag = if n % 2 == 0 { "even" } else { "odd" };
            cache.put(format!("k{n}"), n, CacheOptions::new().tag(tag)).await.unwrap();
        }
        cache.invalidate_tag("odd").await.unwrap();
        let seen = cache.diagnostics().await;
        assert_eq!(seen.live_entries, 50, "{eviction:?}: {seen:?}");
        cache.sweep();
        for n in 0..100_u64 {
            let found = cache.get::<u64>(format!("k{n}")).await.unwrap();
            assert_eq!(found, (n % 2 == 0).then_some(n), "{eviction:?}");
        }
        assert_eq!(cache.diagnostics().await.dead_entries, 0, "{eviction:?}");
    }
}
