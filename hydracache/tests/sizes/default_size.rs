//! A cache without a stated size holds 10,000 entries, and about 1 GB of values that can be weighed.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex, RwLock};
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, HydraCache, cached};
use serde::{Deserialize, Serialize, Serializer};

use super::{cache, entries, runtime};
use crate::EVICTIONS;

const MB: usize = 1_000_000;

/// Each clone is weighed in full, although the test needs the memory only once.
fn text(bytes: usize) -> Arc<str> {
    "x".repeat(bytes).into()
}

#[cached(skip(text))]
fn page(_id: u32, text: &Arc<str>) -> Arc<str> {
    text.clone()
}

fn weight_in(cache: &HydraCache) -> u64 {
    cache.diagnostics().now_or_never().unwrap().weight
}

/// As how many entries a default cache counts this value.
fn count_of(value: impl Serialize + Clone + Send + Sync + 'static) -> u64 {
    let cache = HydraCache::local().build();
    cache.put("key", value, CacheOptions::new()).local().unwrap();
    weight_in(&cache)
}

#[test]
fn large_values_take_about_a_gigabyte_and_small_ones_all_entries() {
    for eviction in EVICTIONS {
        for (bytes, calls, kept) in [(MB, 2_000, 850..=1_000), (100, 12_000, 9_500..=10_000)] {
            runtime(HydraCache::local().eviction(eviction)).sync_scope(|| {
                let text = text(bytes);
                (0..calls).for_each(|id| drop(page(id, &text)));
                assert!(kept.contains(&entries()), "{eviction:?}: {} of {bytes} bytes", entries());
            });
        }
    }
}

#[test]
fn a_value_counts_once_for_each_100_kb_and_at_most_a_thousand_times() {
    let counts = [0, 99_000, 101_000, 950_000].map(|bytes| count_of(text(bytes)));
    assert_eq!(counts, [1, 1, 2, 10]);
    assert_eq!(count_of(vec![0.5_f32; 240_000]), 10);
    assert_eq!(count_of(Some(vec![(1_u8, text(MB - 1_000)); 3])), 30);
    assert_eq!(count_of(vec![text(MB); 5_000]), 1_000);
}

#[test]
fn no_value_is_too_large() {
    #[cached(weight = |_| u32::MAX)]
    fn model() -> u8 {
        1
    }
    for eviction in EVICTIONS {
        runtime(HydraCache::local().eviction(eviction)).sync_scope(|| {
            assert_eq!((model(), model::peek(), weight_in(&cache())), (1, Some(1), 1_000), "{eviction:?}");
        });
    }
}

#[test]
fn a_stated_size_counts_each_value_once() {
    #[cached(max_capacity = 20, skip(text))]
    fn with_own_size(_id: u32, text: &Arc<str>) -> Arc<str> {
        text.clone()
    }
    let text = text(MB);
    runtime(HydraCache::local().max_capacity(10_000)).sync_scope(|| {
        (0..2_000).for_each(|id| drop(page(id, &text)));
        assert_eq!((entries(), weight_in(&cache())), (2_000, 2_000));
    });
    runtime(HydraCache::local()).sync_scope(|| {
        (0..20).for_each(|id| drop(with_own_size(id, &text)));
        assert_eq!(entries(), 20);
    });
}

#[tokio::test]
async fn bulk_loads_bytes_and_values_from_a_tier_count_too() {
    let tier = InMemoryTier::new();
    let timeout = Duration::from_mins(1);
    let [here, there] =
        [(); 2].map(|()| HydraCache::local().tier(tier.clone()).tier_timeout(timeout).build());
    let load = async |_| Ok::<_, std::io::Error>([("key", text(950_000))]);
    here.get_many_or_load(["key"], CacheOptions::new(), load).await.unwrap();
    here.drain(timeout).await.unwrap();
    assert!(there.get::<Arc<str>>("key").await.unwrap().is_some());

    let of_bytes = HydraCache::local().build();
    let bytes = here.get_encoded("key").await.unwrap().unwrap();
    of_bytes.put_encoded("key", bytes, CacheOptions::new()).await.unwrap();
    assert_eq!([&here, &there, &of_bytes].map(weight_in), [10; 3]);
}

#[test]
fn a_value_that_cannot_be_weighed_counts_once_without_a_problem() {
    #[derive(Clone)]
    struct WithoutSerde(#[expect(dead_code, reason = "only its size matters")] Arc<str>);
    #[derive(Clone, Deserialize)]
    struct Panics(#[expect(dead_code, reason = "only its size matters")] Arc<str>);
    impl Serialize for Panics {
        fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
            panic!("this `Serialize` panics for the test")
        }
    }
    #[cached]
    fn without_serde() -> WithoutSerde {
        WithoutSerde(text(MB))
    }
    #[cached]
    fn panics() -> Panics {
        Panics(text(MB))
    }

    runtime(HydraCache::local()).sync_scope(|| {
        _ = (without_serde(), panics());
        assert_eq!((entries(), weight_in(&cache()), cache().stats().not_stored), (2, 2, 0));
    });
}

#[test]
fn weighing_waits_for_no_lock() {
    #[derive(Serialize)]
    struct Session {
        visits: RwLock<u8>,
    }
    let (shared, session) = (Arc::new(Mutex::new(1)), Arc::new(Session { visits: RwLock::new(1) }));
    let _held = (shared.lock().unwrap(), session.visits.write().unwrap());
    assert_eq!(count_of(shared.clone()), 1);
    assert_eq!(count_of((vec![shared.clone()], Some(session.clone()), text(950_000))), 10);
}

#[test]
fn weighing_formats_only_what_may_own_its_text() {
    /// It is serialized by `Display`, as a date is.
    #[derive(Clone)]
    struct Displayed<T>(T);
    impl<T> Serialize for Displayed<T> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_str(&text(950_000))
        }
    }
    assert_eq!(count_of((String::new(), Displayed(0_u32))), 1);
    assert_eq!(count_of(Displayed(String::new())), 10);
}

/// A node whose children may be shared.
#[derive(Serialize, Deserialize)]
struct Tree {
    label: Arc<str>,
    children: Vec<Arc<Self>>,
}

#[test]
fn weighing_ends_for_a_value_that_shares_its_parts() {
    let label = text(10_000);
    let parent = |child: Option<Arc<Tree>>| {
        Some(Arc::new(Tree { label: label.clone(), children: child.map_or_default(|child| vec![child; 8]) }))
    };
    assert_eq!(count_of((0..100).fold(None, |child, _| parent(child))), 1_000);
}

#[test]
fn the_states_of_a_recursion_do_not_count_each_other() {
    #[cached]
    fn shared_tree(height: u32) -> Arc<Tree> {
        let children = height.checked_sub(1).map_or_default(|below| vec![shared_tree(below); 2]);
        Arc::new(Tree { label: text(0), children })
    }
    runtime(HydraCache::local()).sync_scope(|| {
        shared_tree(200);
        assert_eq!((entries(), weight_in(&cache())), (201, 201));
    });
}

#[test]
fn a_recursion_keeps_about_a_gigabyte_beside_the_cache() {
    #[cached(skip(pixels, most_alive))]
    fn large_tile(id: u32, pixels: &Arc<str>, most_alive: &AtomicU64) -> Arc<str> {
        for part in (2 * id..2 * id + 2).filter(|part| *part < 2_048) {
            large_tile(part, pixels, most_alive);
        }
        most_alive.fetch_max(Arc::strong_count(pixels) as u64, SeqCst);
        pixels.clone()
    }
    let most_alive = AtomicU64::new(0);
    runtime(HydraCache::local()).sync_scope(|| large_tile(1, &text(10 * MB), &most_alive));
    assert!(most_alive.load(SeqCst) <= 220, "{most_alive:?}");
}
