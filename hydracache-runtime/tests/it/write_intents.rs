//! Write intents: a value that was written to the source is stored only if no other write can be newer.

use std::pin::pin;

use futures_util::poll;
use hydracache_runtime::{ErrorKind, Eviction, HydraCache};

use crate::refresh_scene::ManualSource;
use crate::support::{WRAPPED, assert_says, cache, plain, ready, seconds, tagged, timed};

over_all_stores! {
    soak:
    the_value_of_an_undisturbed_write_intent_is_stored,
    the_old_value_stays_visible_until_the_intent_ends,
    two_overlapping_intents_store_nothing,
    an_overlapping_intent_also_affects_the_next_one,
    an_intent_after_an_overlap_is_stored,
    consecutive_intents_are_stored,
    intents_of_different_keys_do_not_affect_each_other,
    any_other_change_of_the_key_rejects_the_value_of_the_intent,
    invalidating_a_tag_of_the_value_rejects_it,
    a_load_that_began_before_the_put_does_not_replace_its_value,
    a_load_that_began_before_the_intent_was_dropped_is_not_stored,
    a_fill_that_began_before_the_put_does_not_replace_its_value,
    a_dropped_intent_removes_the_key,
    a_cancelled_intent_keeps_the_old_value,
    the_options_of_the_put_apply_to_the_stored_value,
    a_rejected_value_removes_the_key,
    an_intent_for_a_key_that_is_too_long_is_an_error,
}

async fn the_value_of_an_undisturbed_write_intent_is_stored(eviction: Eviction) {
    let cache = cache(eviction);
    for before in [None, Some(1_u32)] {
        if let Some(before) = before {
            cache.put("k", before, plain()).await.unwrap();
        }
        let intent = cache.write_intent("k").unwrap();
        assert!(intent.put(2_u32, plain()).await.unwrap());
        assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(2));
    }
}

async fn the_old_value_stays_visible_until_the_intent_ends(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u32, plain()).await.unwrap();
    let intent = cache.write_intent("k").unwrap();
    assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(1));
    assert_eq!(
        cache.get_or_insert_with("k", plain(), || async { 9_u32 }).await.unwrap(),
        1,
        "a hit does not load"
    );
    assert!(intent.put(2_u32, plain()).await.unwrap());
    assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(2));
}

async fn two_overlapping_intents_store_nothing(eviction: Eviction) {
    for (first, second) in [(0, 1), (1, 0)] {
        let cache = cache(eviction);
        cache.put("k", 1_u32, plain()).await.unwrap();
        let mut intents = [cache.write_intent("k").unwrap(), cache.write_intent("k").unwrap()].map(Some);
        let mut put = |which: usize| ready(intents[which].take().unwrap().put(2_u32, plain())).unwrap();
        assert!(!put(first), "another intent is open");
        assert_eq!(cache.get::<u32>("k").await.unwrap(), None);
        assert!(!put(second), "another intent was open");
        assert_eq!(cache.get::<u32>("k").await.unwrap(), None);
    }
}

async fn an_overlapping_intent_also_affects_the_next_one(eviction: Eviction) {
    let cache = cache(eviction);
    let first = cache.write_intent("k").unwrap();
    let second = cache.write_intent("k").unwrap();
    assert!(!first.put(1_u32, plain()).await.unwrap());
    let third = cache.write_intent("k").unwrap();
    assert!(!second.put(2_u32, plain()).await.unwrap());
    assert!(!third.put(3_u32, plain()).await.unwrap(), "it overlapped the second intent");
    assert!(!cache.contains_key("k").await);
}

async fn an_intent_after_an_overlap_is_stored(eviction: Eviction) {
    let cache = cache(eviction);
    let (first, second) = (cache.write_intent("k").unwrap(), cache.write_intent("k").unwrap());
    first.put(1_u32, plain()).await.unwrap();
    second.put(2_u32, plain()).await.unwrap();
    assert!(cache.write_intent("k").unwrap().put(3_u32, plain()).await.unwrap());
    assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(3));
}

async fn consecutive_intents_are_stored(eviction: Eviction) {
    let cache = cache(eviction);
    for n in 0..100_u32 {
        assert!(cache.write_intent("k").unwrap().put(n, plain()).await.unwrap());
        assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(n));
    }
}

/// Intents of different keys may share a lock, but do not affect each other.
async fn intents_of_different_keys_do_not_affect_each_other(eviction: Eviction) {
    let cache = cache(eviction);
    let intents: Vec<_> = (0..1_000_u32).map(|n| (n, cache.write_intent(n.to_string()).unwrap())).collect();
    for (n, intent) in intents {
        assert!(intent.put(n, plain()).await.unwrap());
    }
    assert_eq!(cache.diagnostics().await.live_entries, 1_000);
}

async fn any_other_change_of_the_key_rejects_the_value_of_the_intent(eviction: Eviction) {
    type Touch = fn(&HydraCache);
    let ways: [(&str, Touch); 9] = [
        ("put", |cache| cache.put("v:k", 5_u32, plain()).fire()),
        ("put in a typed cache", |cache| cache.typed::<u32>("v").put("k", 5, plain()).fire()),
        ("remove", |cache| cache.remove("v:k").fire()),
        ("expire_key", |cache| cache.expire_key("v:k").fire()),
        ("invalidate_prefix", |cache| cache.invalidate_prefix("v").fire()),
        ("another intent with a put", |cache| {
            cache.write_intent("v:k").unwrap().put(5_u32, plain()).fire();
        }),
        ("another intent that was dropped", |cache| drop(cache.write_intent("v:k").unwrap())),
        ("a load", |cache| {
            ready(cache.get_or_insert_with("v:k", plain(), || async { 5_u32 })).unwrap();
        }),
        ("a bulk load", |cache| {
            let load = async |_| Ok::<_, std::io::Error>([("v:k", 5_u32)]);
            ready(cache.get_many_or_load(["v:k"], plain(), load)).unwrap();
        }),
    ];
    for (name, touch) in ways {
        let cache = cache(eviction);
        let intent = cache.write_intent("v:k").unwrap();
        touch(&cache);
        assert!(!intent.put(2_u32, plain()).await.unwrap(), "after `{name}`");
        assert_eq!(cache.get::<u32>("v:k").await.unwrap(), None, "after `{name}`");
        assert!(cache.write_intent("v:k").unwrap().put(3_u32, plain()).await.unwrap(), "after `{name}`");
    }
}

/// The invalidation may announce a write that is newer than this one.
async fn invalidating_a_tag_of_the_value_rejects_it(eviction: Eviction) {
    for flush in [false, true] {
        let cache = cache(eviction);
        let intent = cache.write_intent("k").unwrap();
        if flush {
            cache.flush().await.unwrap();
        } else {
            cache.invalidate_tag("t").await.unwrap();
        }
        assert!(!intent.put(2_u32, tagged("t")).await.unwrap(), "flush: {flush}");
        assert_eq!(cache.get::<u32>("k").await.unwrap(), None, "flush: {flush}");
    }
    let cache = cache(eviction);
    let intent = cache.write_intent("k").unwrap();
    cache.invalidate_tag("other").await.unwrap();
    assert!(intent.put(2_u32, tagged("t")).await.unwrap(), "the value does not have the invalidated tag");
}

async fn a_load_that_began_before_the_put_does_not_replace_its_value(eviction: Eviction) {
    for begun_before in [true, false] {
        let (cache, source) = (cache(eviction), ManualSource::default());
        let early = begun_before.then(|| cache.write_intent("other").unwrap());
        let mut load = pin!(cache.get_or_load("k", plain(), || source.load()));
        let mut intent = (!begun_before).then(|| cache.write_intent("k").unwrap());
        assert!(poll!(load.as_mut()).is_pending());
        let intent = intent.take().unwrap_or_else(|| cache.write_intent("k").unwrap());
        let stored = intent.put(2_u32, plain()).await.unwrap();
        let before = cache.peek::<u32>("k").unwrap();
        assert_eq!(before, stored.then_some(2));
        source.answer(1);
        assert_eq!(load.await.unwrap(), 1);
        assert_eq!(cache.peek::<u32>("k").unwrap(), before, "the source may have been read before the write");
        drop(early);
    }
}

async fn a_load_that_began_before_the_intent_was_dropped_is_not_stored(eviction: Eviction) {
    let (cache, source) = (cache(eviction), ManualSource::default());
    let mut load = pin!(cache.get_or_load("k", plain(), || source.load()));
    assert!(poll!(load.as_mut()).is_pending());
    let intent = cache.write_intent("k").unwrap();
    drop(intent);
    source.answer(1);
    load.await.unwrap();
    assert_eq!(cache.peek::<u32>("k").unwrap(), None);
}

async fn a_fill_that_began_before_the_put_does_not_replace_its_value(eviction: Eviction) {
    let cache = cache(eviction);
    let before = cache.fill_token("k").unwrap();
    let intent = cache.write_intent("k").unwrap();
    let during = cache.fill_token("k").unwrap();
    assert!(intent.put(2_u32, plain()).await.unwrap());
    assert!(!cache.fill(&before, 1_u32, plain()).unwrap());
    assert!(!cache.fill(&during, 1_u32, plain()).unwrap());
    assert_eq!(cache.peek::<u32>("k").unwrap(), Some(2));
}

async fn a_dropped_intent_removes_the_key(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u32, plain()).await.unwrap();
    drop(cache.write_intent("k").unwrap());
    assert_eq!(cache.get::<u32>("k").await.unwrap(), None, "the write may have happened");
    assert!(
        cache.write_intent("k").unwrap().put(2_u32, plain()).await.unwrap(),
        "the first intent has ended"
    );
}

async fn a_cancelled_intent_keeps_the_old_value(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u32, plain()).await.unwrap();
    cache.write_intent("k").unwrap().cancel();
    assert_eq!(cache.get::<u32>("k").await.unwrap(), Some(1));
    assert!(
        cache.write_intent("k").unwrap().put(2_u32, plain()).await.unwrap(),
        "the first intent has ended"
    );
}

async fn the_options_of_the_put_apply_to_the_stored_value(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let intent = cache.write_intent("k").unwrap();
    assert!(intent.put(2_u32, tagged("t").ttl(seconds(10))).await.unwrap());
    let intent = cache.write_intent("l").unwrap();
    assert!(intent.put(2_u32, tagged("t").ttl(seconds(60))).await.unwrap());
    clock.advance(seconds(10));
    assert!(!cache.contains_key("k").await);
    cache.invalidate_tag("t").await.unwrap();
    assert!(!cache.contains_key("l").await);
}

async fn a_rejected_value_removes_the_key(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("k", 1_u32, plain()).await.unwrap();
    let rejected = cache.write_intent("k").unwrap().put(2_u32, plain().ttl(WRAPPED)).await;
    assert_says(rejected, ErrorKind::InvalidTtl, &["292 years"]);
    assert_eq!(cache.get::<u32>("k").await.unwrap(), None, "the row was written, so the old value is wrong");
    let small = HydraCache::local().eviction(eviction).max_bytes(64_000).max_entry_bytes(1_000).build();
    small.put("k", vec![1_u8], plain()).await.unwrap();
    let large = small.write_intent("k").unwrap().put(vec![0_u8; 5_000], plain()).await;
    assert_eq!(large.unwrap_err().kind(), ErrorKind::TooLarge);
    assert!(!small.contains_key("k").await);
}

async fn an_intent_for_a_key_that_is_too_long_is_an_error(eviction: Eviction) {
    let rejected = cache(eviction).write_intent("k".repeat(2 << 20)).map(drop);
    assert_says(rejected, ErrorKind::KeyTooLong, &[]);
}
