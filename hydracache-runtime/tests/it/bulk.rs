//! Bulk loads: cached values are returned, and one call of the loader loads the others.

use std::collections::HashMap;
use std::error::Error as _;
use std::io;
use std::sync::Mutex;

use hydracache_runtime::{CacheKey, CacheKeyBuilder, CacheResult, ErrorKind, Eviction, HydraCache};

use crate::refresh_scene::{NANO, just_before};
use crate::stats::assert_counted;
use crate::support::{WRAPPED, assert_says, cache, plain, seconds, tagged, timed};

over_all_stores! {
    soak:
    get_many_returns_the_cached_values,
    get_many_of_another_type_is_an_error,
    only_missing_keys_are_loaded,
    the_loader_does_not_run_if_all_keys_are_cached,
    a_hundred_missing_of_a_thousand_keys_are_loaded_in_one_call,
    duplicate_keys_are_loaded_once,
    a_key_without_a_row_is_absent_and_not_cached,
    rows_that_were_not_requested_are_not_stored,
    the_last_of_several_rows_for_one_key_is_used,
    loaded_rows_have_the_options_of_the_call,
    a_failed_bulk_load_stores_nothing_and_returns_the_loaders_error,
    a_failed_bulk_load_keeps_the_cached_values,
    a_typed_cache_loads_within_its_namespace,
    a_memory_only_typed_cache_supports_bulk_loads,
    keys_from_the_key_builder_work_in_bulk_calls,
    a_value_of_another_type_is_loaded_again,
    invalid_bulk_calls_do_not_run_the_loader,
}

/// Loads `keys`; each row has the value `value`. Also returns the keys of each loader call.
async fn load(
    cache: &HydraCache,
    keys: &[&'static str],
    value: u32,
) -> (HashMap<&'static str, u32>, Vec<Vec<&'static str>>) {
    let requested = Mutex::new(Vec::new());
    let loader = |missing: Vec<&'static str>| {
        requested.lock().unwrap().push(missing.clone());
        async move { Ok::<_, io::Error>(missing.into_iter().map(|key| (key, value)).collect::<Vec<_>>()) }
    };
    let found = cache.get_many_or_load(keys.iter().copied(), plain(), loader).await.unwrap();
    (found, requested.into_inner().unwrap())
}

async fn get_many_returns_the_cached_values(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("a", 1_u32, plain()).await.unwrap();
    cache.put("c", 3_u32, plain()).await.unwrap();
    let found: HashMap<&str, u32> = cache.get_many(["a", "b", "c", "a"]).await.unwrap();
    assert_eq!(found, HashMap::from([("a", 1), ("c", 3)]));
    assert!(cache.get_many::<String, u32>([]).await.unwrap().is_empty());
    assert_counted(&cache, |stats| {
        stats.puts = 2;
        stats.hits = 2;
        stats.misses = 1;
    });
}

async fn get_many_of_another_type_is_an_error(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("a", "text".to_owned(), plain()).await.unwrap();
    cache.put("b", 1_u32, plain()).await.unwrap();
    let found = cache.get_many::<_, u32>(["b", "a"]).await;
    assert_says(found, ErrorKind::TypeMismatch, &["`a`"]);
}

async fn only_missing_keys_are_loaded(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("b", 7_u32, plain()).await.unwrap();
    let (found, requested) = load(&cache, &["a", "b", "c"], 1).await;
    assert_eq!(found, HashMap::from([("a", 1), ("b", 7), ("c", 1)]));
    assert_eq!(requested, [["a", "c"]]);
    assert_eq!(cache.get::<u32>("c").await.unwrap(), Some(1));
    assert_counted(&cache, |stats| {
        stats.puts = 1;
        stats.hits = 2;
        stats.misses = 2;
        stats.loads = 2;
    });
}

async fn the_loader_does_not_run_if_all_keys_are_cached(eviction: Eviction) {
    let cache = cache(eviction);
    load(&cache, &["a", "b"], 1).await;
    let (found, requested) = load(&cache, &["b", "a"], 2).await;
    assert_eq!((found["a"], found["b"], requested.len()), (1, 1, 0));
    let (found, requested) = load(&cache, &[], 2).await;
    assert!(found.is_empty() && requested.is_empty());
}

async fn a_hundred_missing_of_a_thousand_keys_are_loaded_in_one_call(eviction: Eviction) {
    let cache = cache(eviction);
    let key = |n: u32| format!("user:{n}");
    for n in (0..1_000).filter(|n| n % 10 != 3) {
        cache.put(key(n), n, plain()).await.unwrap();
    }
    let calls = Mutex::new(Vec::new());
    let loader = |missing: Vec<String>| {
        calls.lock().unwrap().push(missing.clone());
        let row = |key: String| {
            let n: u32 = key["user:".len()..].parse().unwrap();
            (key, n)
        };
        async move { Ok::<_, io::Error>(missing.into_iter().map(row).collect::<Vec<_>>()) }
    };
    let found = cache.get_many_or_load((0..1_000).map(key), plain(), loader).await.unwrap();
    assert_eq!(found.len(), 1_000);
    assert!((0..1_000).all(|n| found[&key(n)] == n));
    let calls = calls.into_inner().unwrap();
    assert_eq!(calls.len(), 1, "the loader must be called once");
    assert_eq!(calls[0], (0..100).map(|n| key(10 * n + 3)).collect::<Vec<_>>());
    let stats = cache.stats();
    assert_eq!((stats.hits, stats.misses, stats.loads), (900, 100, 100));
}

async fn duplicate_keys_are_loaded_once(eviction: Eviction) {
    let cache = cache(eviction);
    let (found, requested) = load(&cache, &["a", "b", "a", "b", "a"], 1).await;
    assert_eq!((found.len(), requested), (2, vec![vec!["a", "b"]]));
    assert_eq!(cache.stats().requests(), 2);
}

async fn a_key_without_a_row_is_absent_and_not_cached(eviction: Eviction) {
    let cache = cache(eviction);
    for _ in 0..2 {
        let loader = async |missing: Vec<&'static str>| {
            assert!(missing.contains(&"gone"), "an absent row must not be cached");
            Ok::<_, io::Error>(vec![("there", 1_u32)])
        };
        let found = cache.get_many_or_load(["there", "gone"], plain(), loader).await.unwrap();
        assert_eq!(found, HashMap::from([("there", 1)]));
        assert!(!cache.contains_key("gone").await);
    }
    assert_eq!((cache.stats().load_failures, cache.stats().loads), (0, 3));
}

async fn rows_that_were_not_requested_are_not_stored(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("cached", 9_u32, plain()).await.unwrap();
    let loader = async |_| Ok::<_, io::Error>([("a", 1_u32), ("extra", 2), ("cached", 3)]);
    let found = cache.get_many_or_load(["a", "cached"], plain(), loader).await.unwrap();
    assert_eq!(found, HashMap::from([("a", 1), ("cached", 9)]), "only the requested keys are returned");
    assert_eq!(cache.get_many::<_, u32>(["a", "extra", "cached"]).await.unwrap(), found);
}

async fn the_last_of_several_rows_for_one_key_is_used(eviction: Eviction) {
    let cache = cache(eviction);
    let loader = async |_| Ok::<_, io::Error>([("a", 1_u32), ("a", 2)]);
    assert_eq!(cache.get_many_or_load(["a"], plain(), loader).await.unwrap()["a"], 2);
    assert_eq!(cache.peek::<u32>("a").unwrap(), Some(2));
}

async fn loaded_rows_have_the_options_of_the_call(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let loading = clock.clone();
    let loader = |_| {
        let loading = loading.clone();
        async move {
            loading.advance(seconds(4));
            Ok::<_, io::Error>([("a", 1_u32), ("b", 2)])
        }
    };
    cache.get_many_or_load(["a", "b"], tagged("t").ttl(seconds(10)), loader).await.unwrap();
    clock.advance(just_before(seconds(6)));
    for key in ["a", "b"] {
        assert!(cache.contains_key(key).await, "`{key}`");
    }
    clock.advance(NANO);
    for key in ["a", "b"] {
        assert!(!cache.contains_key(key).await, "`{key}` was read four seconds before it was stored");
    }
}

async fn a_failed_bulk_load_stores_nothing_and_returns_the_loaders_error(eviction: Eviction) {
    let cache = cache(eviction);
    let failing = async |_| Err::<Vec<(&str, u32)>, _>(io::Error::new(io::ErrorKind::TimedOut, "down"));
    let error = cache.get_many_or_load(["a", "b", "c"], plain(), failing).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Load);
    assert_eq!(error.downcast_ref::<io::Error>().unwrap().kind(), io::ErrorKind::TimedOut);
    assert!(error.source().unwrap().downcast_ref::<io::Error>().is_some());
    assert!(error.to_string().contains("`a` and 2 other"), "{error}");
    let one = cache.get_many_or_load(["b"], plain(), failing).await;
    assert_says(one, ErrorKind::Load, &["loading `b` failed"]);
    assert!(!cache.contains_key("a").await && !cache.contains_key("b").await);
    let (found, requested) = load(&cache, &["a", "b"], 5).await;
    assert_eq!((found.len(), requested.len()), (2, 1), "the keys can be loaded again");
}

async fn a_failed_bulk_load_keeps_the_cached_values(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("a", 1_u32, plain()).await.unwrap();
    let failing = async |_| Err::<Vec<(&str, u32)>, _>(io::Error::other("down"));
    cache.get_many_or_load(["a", "b"], plain(), failing).await.unwrap_err();
    assert_eq!(cache.get::<u32>("a").await.unwrap(), Some(1));
}

async fn a_typed_cache_loads_within_its_namespace(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u32>("v");
    cache.put("a", 100_u32, plain()).await.unwrap();
    let loader = async |missing: Vec<&'static str>| {
        assert_eq!(missing, ["a", "b"], "the loader receives the keys without the namespace");
        Ok::<_, io::Error>([("a", 1), ("b", 2), ("extra", 3)])
    };
    let found = view.get_many_or_load(["a", "b"], plain(), loader).await.unwrap();
    assert_eq!(found, HashMap::from([("a", 1), ("b", 2)]));
    assert_eq!(view.get_many(["a", "b", "extra", "absent"]).await.unwrap().len(), 2);
    assert_eq!(cache.get::<u32>("v:b").await.unwrap(), Some(2));
    assert_eq!(cache.get::<u32>("a").await.unwrap(), Some(100));
    view.clear().await.unwrap();
    assert!(view.get_many(["a", "b", "extra"]).await.unwrap().is_empty());
}

async fn a_memory_only_typed_cache_supports_bulk_loads(eviction: Eviction) {
    #[derive(Debug, Clone, PartialEq)]
    struct Handle(u32);
    let cache = cache(eviction);
    let view = cache.typed_memory_only::<Handle>("handles");
    let loader = async |_| Ok::<_, io::Error>([("a", Handle(1))]);
    assert_eq!(view.get_many_or_load(["a"], plain(), loader).await.unwrap()["a"], Handle(1));
    assert_eq!(view.get_many(["a"]).await.unwrap()["a"], Handle(1));
}

async fn keys_from_the_key_builder_work_in_bulk_calls(eviction: Eviction) {
    let cache = cache(eviction);
    let keys: Vec<CacheKey> = (0..3).map(|n| CacheKeyBuilder::new().entity("user", n).build()).collect();
    let loader = async |missing: Vec<CacheKey>| {
        Ok::<_, io::Error>(missing.into_iter().map(|key| (key, 1_u32)).collect::<Vec<_>>())
    };
    let found = cache.get_many_or_load(keys.clone(), plain(), loader).await.unwrap();
    assert!(keys.iter().all(|key| found[key] == 1));
    assert_eq!(cache.get::<u32>(keys[2].as_str()).await.unwrap(), Some(1));
}

async fn a_value_of_another_type_is_loaded_again(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("a", "text".to_owned(), plain()).await.unwrap();
    let (found, requested) = load(&cache, &["a"], 1).await;
    assert_eq!((found["a"], requested.len()), (1, 1));
    assert_eq!(cache.get::<u32>("a").await.unwrap(), Some(1));
}

async fn invalid_bulk_calls_do_not_run_the_loader(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("a", 1_u32, plain()).await.unwrap();
    let never = async |_| panic!("the loader must not run") as io::Result<Vec<(String, u32)>>;
    let keys = |last: &str| ["b".to_owned(), last.to_owned()];
    let long: CacheResult<_> = cache.get_many_or_load(keys(&"k".repeat(2 << 20)), plain(), never).await;
    assert_says(long, ErrorKind::KeyTooLong, &[]);
    let endless = cache.get_many_or_load(keys("c"), plain().ttl(WRAPPED), never).await;
    assert_says(endless, ErrorKind::InvalidTtl, &["292 years"]);
    assert!(!cache.contains_key("b").await && cache.contains_key("a").await);
    let (found, _) = load(&cache, &["b"], 3).await;
    assert_eq!(found["b"], 3, "a rejected call must not leave a load behind");
}
