//! The default store, and thread-local hits of the manual API.

use hydracache_runtime::{CacheEventKind, CacheOptions, HydraCache};

async fn read(cache: &HydraCache, key: u32) {
    let options = || CacheOptions::new().tag(format!("tag:{key}"));
    let load = || async move { Ok::<_, &str>(key) };
    assert_eq!(cache.get_or_load_with(format!("number:{key}"), options, load).await.unwrap(), key);
}

#[tokio::test]
async fn a_loop_over_too_many_keys_hits_those_that_fit() {
    let cache = HydraCache::local().max_capacity(400).build();
    for key in (0..11).flat_map(|_| 0..600) {
        read(&cache, key).await;
    }
    assert!(cache.stats().hits > 10 * 300, "{:?}", cache.stats());
}

#[tokio::test]
async fn an_evicted_entry_leaves_the_hot_cache_and_takes_its_tag_along() {
    let cache = HydraCache::local().max_capacity(100).build();
    for key in (0..400).flat_map(|key| [key; 3]) {
        read(&cache, key).await;
    }
    for key in (0..400).map(|key| format!("number:{key}")) {
        assert_eq!(cache.get::<u32>(&key).await.unwrap().is_some(), cache.contains_key(&key).await, "{key}");
    }
    let cache = HydraCache::local().max_capacity(100).build();
    for key in 0..1_000 {
        read(&cache, key).await;
    }
    assert_eq!(cache.diagnostics().await.tags, 100);
}

#[tokio::test]
async fn options_in_a_closure_are_created_only_on_a_miss() {
    let cache = HydraCache::local().build();
    let (numbers, load) = (cache.typed::<u32>("number"), || async { Ok::<_, &str>(2) });
    read(&cache, 1).await;
    for _ in 0..3 {
        assert_eq!(numbers.get_or_load_with("1", || unreachable!(), load).await.unwrap(), 1);
        assert_eq!(cache.get_or_load_with("number:1", || unreachable!(), load).await.unwrap(), 1);
    }
    assert!(cache.get::<u64>("number:1").await.is_err(), "another type");
    cache.invalidate_tag("tag:1").await.unwrap();
    assert_eq!(numbers.get_or_load_with("1", CacheOptions::new, load).await.unwrap(), 2);
    assert_eq!((cache.stats().hits, cache.stats().loads), (6, 2));
}

/// A slot keeps a long key without its namespace.
#[tokio::test]
async fn long_keys_stay_whole_for_prefixes_events_and_other_namespaces() {
    const NAME: &str = "a-namespace-of-more-than-23-bytes";
    let cache = HydraCache::local().max_capacity(2).build();
    let (view, other) = (cache.typed::<u32>(NAME), cache.typed::<u32>("another-namespace-of-the-same-size"));
    view.put("a:1", 1, CacheOptions::new()).fire();
    other.put("a:1", 2, CacheOptions::new()).fire();
    assert_eq!(cache.get::<u32>(format!("{NAME}:a:1")).await.unwrap(), Some(1));
    // Without a namespace, and then with it again.
    cache.put(format!("{NAME}:a:1"), 3_u32, CacheOptions::new()).fire();
    assert_eq!(view.get("a:1").await.unwrap(), Some(3));
    view.put("a:1", 4, CacheOptions::new()).fire();
    assert_eq!(cache.invalidate_prefix(format!("{NAME}:a")).await.unwrap(), 1);
    assert_eq!((view.get("a:1").await.unwrap(), other.get("a:1").await.unwrap()), (None, Some(2)));

    let mut events = cache.subscribe();
    (0..3).for_each(|key| view.put(key.to_string(), key, CacheOptions::new()).fire());
    let evicted = std::iter::from_fn(|| events.try_recv().unwrap())
        .filter(|event| event.kind() == CacheEventKind::Evicted)
        .map(|event| event.key().unwrap().to_string());
    assert_eq!(evicted.collect::<Vec<_>>(), [format!("{NAME}:0"), format!("{NAME}:1")]);
}
