//! Invalidation by key prefix: it matches whole segments, and also affects running loads.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use futures_util::poll;
use hydracache_runtime::{CacheEventKind, CacheKeyBuilder, Eviction, HydraCache};

use crate::manual_bulk_source::ManualBulkSource;
use crate::refresh_scene::{ManualSource, Scene, revalidating, settle, stale_on_error};
use crate::support::{cache, only, plain, read_all, ready, seconds, timed};

over_all_stores! {
    a_prefix_matches_whole_segments_only,
    an_escaped_segment_does_not_match_the_prefix,
    a_longer_prefix_matches_fewer_keys,
    a_separator_at_the_end_of_a_prefix_changes_nothing,
    invalidate_prefix_returns_the_number_of_removed_entries,
    a_running_load_under_the_prefix_is_not_stored,
    a_later_caller_does_not_join_a_load_that_began_before_the_invalidation,
    a_running_load_of_another_key_is_not_affected,
    a_fill_that_began_before_the_invalidation_is_rejected,
    values_stored_after_the_invalidation_stay,
    a_typed_cache_invalidates_a_prefix_within_its_namespace,
    a_namespace_can_be_invalidated_as_a_prefix,
    stale_values_under_the_prefix_are_removed_too,
    prefix_invalidations_are_counted,
    a_panicking_drop_does_not_keep_other_entries_cached,
}

fn put_all(cache: &HydraCache, keys: &[&str]) {
    for key in keys {
        cache.put(key, 1_u32, plain()).fire();
    }
}

async fn left<'a>(cache: &HydraCache, keys: &[&'a str]) -> Vec<&'a str> {
    let mut left = Vec::new();
    for key in keys {
        if cache.contains_key(key).await {
            left.push(*key);
        }
    }
    left
}

const KEYS: [&str; 8] =
    ["user", "user:1", "user:1:posts", "user:1:posts:7", "user:10", "user:2", "users:1", "a:user:1"];

async fn a_prefix_matches_whole_segments_only(eviction: Eviction) {
    let cache = cache(eviction);
    put_all(&cache, &KEYS);
    assert_eq!(cache.invalidate_prefix("user:1").await.unwrap(), 3);
    assert_eq!(left(&cache, &KEYS).await, ["user", "user:10", "user:2", "users:1", "a:user:1"]);
    assert_eq!(cache.invalidate_prefix("user").await.unwrap(), 3);
    assert_eq!(left(&cache, &KEYS).await, ["users:1", "a:user:1"]);
}

async fn an_escaped_segment_does_not_match_the_prefix(eviction: Eviction) {
    let cache = cache(eviction);
    let escaped = CacheKeyBuilder::new().segment("user:1").segment("posts").build_string();
    cache.put(&escaped, 1_u32, plain()).await.unwrap();
    cache.put("user:1", 1_u32, plain()).await.unwrap();
    assert_eq!(cache.invalidate_prefix("user").await.unwrap(), 1);
    assert!(cache.contains_key(&escaped).await, "its first segment is `user:1`, not `user`");
    let segment = CacheKeyBuilder::new().segment("user:1").build_string();
    assert_eq!(cache.invalidate_prefix(segment).await.unwrap(), 1);
    assert!(!cache.contains_key(&escaped).await);
}

async fn a_longer_prefix_matches_fewer_keys(eviction: Eviction) {
    let cache = cache(eviction);
    put_all(&cache, &KEYS);
    assert_eq!(cache.invalidate_prefix("user:1:posts:7").await.unwrap(), 1, "only the key itself matches");
    assert_eq!(cache.invalidate_prefix("user:1:po").await.unwrap(), 0, "the last segment is incomplete");
    assert_eq!(cache.invalidate_prefix("absent").await.unwrap(), 0);
    assert_eq!(left(&cache, &KEYS).await.len(), 7);
}

async fn a_separator_at_the_end_of_a_prefix_changes_nothing(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let mut events = cache.subscribe_mutations();
    for prefix in ["user:1:", "user:1"] {
        put_all(&cache, &KEYS);
        read_all(&mut events);
        assert_eq!(cache.invalidate_prefix(prefix).await.unwrap(), 3);
        assert_eq!(left(&cache, &KEYS).await, ["user", "user:10", "user:2", "users:1", "a:user:1"]);
        assert_eq!(only(&mut events).prefix(), Some("user:1"));
    }
    let view = cache.typed::<u32>("user");
    view.put("7:posts", 1, plain()).await.unwrap();
    assert_eq!(view.invalidate_prefix("7:").await.unwrap(), 1);
    let mut load = pin!(cache.get_or_load("user:1", plain(), || source.load()));
    assert!(poll!(load.as_mut()).is_pending());
    cache.invalidate_prefix("user:").await.unwrap();
    source.answer(1);
    load.await.unwrap();
    assert_eq!(left(&cache, &KEYS).await, ["users:1", "a:user:1"]);
}

async fn invalidate_prefix_returns_the_number_of_removed_entries(eviction: Eviction) {
    let cache = cache(eviction);
    for n in 0..1_000_u32 {
        cache.put(format!("even:{n}"), n, plain()).await.unwrap();
        cache.put(format!("odd:{n}"), n, plain()).await.unwrap();
    }
    assert_eq!(cache.invalidate_prefix("even").await.unwrap(), 1_000);
    assert_eq!(cache.invalidate_prefix("even").await.unwrap(), 0);
    assert_eq!(cache.diagnostics().await.live_entries, 1_000);
    assert_eq!(cache.diagnostics().await.dead_entries, 0, "the entries must be removed from the store");
}

async fn a_running_load_under_the_prefix_is_not_stored(eviction: Eviction) {
    for prefix in ["user", "user:1", "user:1:posts"] {
        let (cache, source, bulk) = (cache(eviction), ManualSource::default(), ManualBulkSource::default());
        let mut load = pin!(cache.get_or_load("user:1:posts", plain(), || source.load()));
        assert!(poll!(load.as_mut()).is_pending());
        let mut many = pin!(bulk.call(&cache, &["user:1:posts:7", "other"]));
        assert!(poll!(many.as_mut()).is_pending());
        assert_eq!(cache.invalidate_prefix(prefix).await.unwrap(), 0, "nothing is stored yet");
        source.answer(1);
        bulk.answer(&[("user:1:posts:7", 1), ("other", 1)]);
        assert_eq!(load.await.unwrap(), 1, "the caller started before the invalidation");
        many.await.unwrap();
        assert_eq!(left(&cache, &["user:1:posts", "user:1:posts:7", "other"]).await, ["other"]);
        assert_eq!(cache.stats().stale_discards, 2, "after `{prefix}`");
    }
}

async fn a_later_caller_does_not_join_a_load_that_began_before_the_invalidation(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let mut old = pin!(cache.get_or_load("user:1", plain(), || source.load()));
    assert!(poll!(old.as_mut()).is_pending());
    cache.invalidate_prefix("user").await.unwrap();
    let mut new = pin!(cache.get_or_load("user:1", plain(), || source.load()));
    assert!(poll!(new.as_mut()).is_pending());
    source.answer(1);
    source.answer(2);
    assert_eq!((new.await.unwrap(), old.await.unwrap()), (2, 1));
    assert_eq!(cache.peek::<u32>("user:1").unwrap(), Some(2));
}

async fn a_running_load_of_another_key_is_not_affected(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let mut load = pin!(cache.get_or_load("user:10", plain(), || source.load()));
    assert!(poll!(load.as_mut()).is_pending());
    cache.invalidate_prefix("user:1").await.unwrap();
    source.answer(1);
    load.await.unwrap();
    assert_eq!(cache.peek::<u32>("user:10").unwrap(), Some(1));
}

async fn a_fill_that_began_before_the_invalidation_is_rejected(eviction: Eviction) {
    let cache = cache(eviction);
    let token = cache.fill_token("user:1").unwrap();
    cache.invalidate_prefix("user").await.unwrap();
    assert!(!cache.fill(&token, 1_u32, plain()).unwrap());
    let later = cache.fill_token("user:1").unwrap();
    assert!(cache.fill(&later, 2_u32, plain()).unwrap());
}

async fn values_stored_after_the_invalidation_stay(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u32>("v");
    for prefix in ["user:1", "v", "v:k"] {
        cache.invalidate_prefix(prefix).await.unwrap();
    }
    cache.put("user:1", 1_u32, plain()).await.unwrap();
    view.put("k", 2, plain()).await.unwrap();
    cache.get_or_insert_with("v:l", plain(), || async { 3_u32 }).await.unwrap();
    assert_eq!(cache.get::<u32>("user:1").await.unwrap(), Some(1));
    assert_eq!((view.get("k").await.unwrap(), view.get("l").await.unwrap()), (Some(2), Some(3)));
}

async fn a_typed_cache_invalidates_a_prefix_within_its_namespace(eviction: Eviction) {
    let cache = cache(eviction);
    let view = cache.typed::<u32>("my:view");
    for key in ["a", "a:1", "a:2", "ab", "b"] {
        view.put(key, 1, plain()).await.unwrap();
    }
    cache.put("a:1", 1_u32, plain()).await.unwrap();
    assert_eq!(view.invalidate_prefix("a").await.unwrap(), 3);
    assert!(!view.contains_key("a").await && !view.contains_key("a:2").await);
    assert!(view.contains_key("ab").await && view.contains_key("b").await);
    assert!(cache.contains_key("a:1").await, "the raw key is outside the namespace");
}

async fn a_namespace_can_be_invalidated_as_a_prefix(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let (users, others) = (cache.typed::<u32>("users"), cache.typed::<u32>("usersish"));
    users.put("1", 1, plain()).await.unwrap();
    others.put("1", 1, plain()).await.unwrap();
    cache.put("users:raw", 1_u32, plain()).await.unwrap();
    let mut load = pin!(users.get_or_load("2", plain(), || source.load()));
    assert!(poll!(load.as_mut()).is_pending());
    cache.invalidate_prefix("users").await.unwrap();
    source.answer(2);
    load.await.unwrap();
    assert_eq!(users.get("1").await.unwrap(), None);
    assert_eq!(users.get("2").await.unwrap(), None);
    assert!(!cache.contains_key("users:1").await && !cache.contains_key("users:2").await);
    assert!(!cache.contains_key("users:raw").await, "a raw key with this prefix is removed too");
    assert_eq!(others.get("1").await.unwrap(), Some(1));
}

async fn stale_values_under_the_prefix_are_removed_too(eviction: Eviction) {
    let scene = Scene::new(eviction).await;
    scene.clock.advance(seconds(15));
    scene.cache().invalidate_prefix("v").await.unwrap();
    for refresh in [revalidating(), stale_on_error()] {
        let mut call = pin!(scene.ask(refresh));
        assert!(poll!(call.as_mut()).is_pending());
        scene.source.fail();
        call.await.unwrap_err();
    }
    settle().await;
}

async fn prefix_invalidations_are_counted(eviction: Eviction) {
    let (cache, _) = timed(eviction);
    put_all(&cache, &KEYS);
    ready(cache.invalidate_prefix("user")).unwrap();
    ready(cache.invalidate_prefix("absent")).unwrap();
    let stats = cache.stats();
    assert_eq!((stats.prefix_invalidations, stats.key_invalidations, stats.evictions), (2, 0, 0));
}

/// Panics when it is dropped, and counts the panics.
struct Bomb(Arc<AtomicU32>);

impl Drop for Bomb {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::SeqCst);
        panic!("dropping this value panics");
    }
}

async fn a_panicking_drop_does_not_keep_other_entries_cached(eviction: Eviction) {
    const ALL: [&str; 5] = ["user:1:a", "user:1:b", "user:1:c", "user:1:d", "user:2"];
    let cache = cache(eviction);
    let mut events = cache.subscribe_mutations();
    put_all(&cache, &ALL);
    let (bombs, panics) = (cache.typed_memory_only::<Arc<Bomb>>("user"), Arc::default());
    for key in ["1:bomb", "1:another"] {
        bombs.put(key, Arc::new(Bomb(Arc::clone(&panics))), plain()).await.unwrap();
    }
    read_all(&mut events);
    cache.invalidate_prefix("user:1").await.unwrap();
    assert_eq!(panics.load(Ordering::SeqCst), 2, "all values were dropped before the call returned");
    assert_eq!(left(&cache, &ALL).await, ["user:2"]);
    assert_eq!(cache.diagnostics().await.estimated_entries, 1);
    assert_eq!(only(&mut events).kind(), CacheEventKind::PrefixInvalidated);
}
