//! A key that is one number has no text in the cache. It is still the same key as its text.

use hydracache::CacheOptions;
use hydracache::prelude::*;

use crate::support::{EVICTIONS, isolated_sync, runtime_over};

#[cached(name = "numbers.plain", key = "row:{id}")]
fn plain(id: u64) -> u64 {
    id
}

#[test]
fn a_number_and_its_text_are_one_key_in_each_store() {
    for eviction in EVICTIONS {
        let cache = HydraCache::local().eviction(eviction).build();
        runtime_over(cache.clone()).sync_scope(|| {
            for id in [0, 7, 10, 10_u64.pow(19), u64::MAX] {
                let text = format!("numbers.plain@0:row:{id}");
                assert_eq!(plain::key(id).as_str(), text);
                assert_eq!((plain(id), cache.peek(&text).unwrap()), (id, Some(id)));
                assert_eq!(cache.peek::<u64>(format!("numbers.plain@0:row:0{id}")).unwrap(), None);

                cache.put(&text, 1_u64, CacheOptions::new()).fire();
                assert_eq!([plain(id), plain(id)], [1, 1]);
                assert!(plain::invalidate(id).local().unwrap());
                assert_eq!([plain(id), plain(id), plain(id)], [id; 3]);
                assert!(cache.remove(&text).local().unwrap());
                assert_eq!(plain::peek(id), None);

                plain(id);
                assert_eq!(cache.invalidate_prefix("numbers.plain@0:row").local().unwrap(), 1);
            }
        });
    }
}

#[test]
fn events_have_the_text() {
    let cache = HydraCache::local().max_capacity(1).build();
    let mut events = cache.subscribe();
    runtime_over(cache.clone()).sync_scope(|| {
        (1..=2).for_each(|id| _ = plain(id));
        plain::invalidate(2).fire();
    });
    let keys: Vec<_> = std::iter::from_fn(|| events.try_recv().unwrap())
        .map(|event| format!("{:?} {}", event.kind(), event.key().unwrap()))
        .collect();
    for expected in
        ["Stored numbers.plain@0:row:1", "Evicted numbers.plain@0:row:1", "Removed numbers.plain@0:row:2"]
    {
        assert!(keys.iter().any(|key| key == expected), "{expected}: {keys:?}");
    }
}

#[cached(name = "numbers.before", key = "{id}:1")]
fn before_a_number(id: u8) -> u8 {
    id
}

#[cached(name = "numbers.tens", key = "{id}0")]
fn before_a_digit(id: u8) -> u8 {
    id
}

#[cached(name = "numbers.after", key = "v2{id}")]
fn after_a_digit(id: u8) -> u8 {
    id
}

#[cached(name = "numbers.some")]
fn sometimes(id: Option<i64>) -> Option<i64> {
    id
}

#[test]
fn constant_digits_are_no_part_of_the_number() {
    isolated_sync(|| {
        // The first key of each ends with its own argument.
        for id in [1, 2, 12] {
            assert_eq!(before_a_number::key(id).as_str(), format!("numbers.before@0:{id}:1"));
            assert_eq!(before_a_digit::key(id - 1).as_str(), format!("numbers.tens@0:{}0", id - 1));
            assert_eq!(after_a_digit::key(id).as_str(), format!("numbers.after@0:v2{id}"));
            assert_eq!([before_a_number(id), before_a_digit(id), after_a_digit(id)], [id; 3]);
        }
    });
}

#[test]
fn only_some_keys_of_a_function_may_be_numbers() {
    isolated_sync(|| {
        let all = [(Some(5), "5"), (Some(-5), "-5"), (None, "%-"), (Some(0), "0")];
        for (id, text) in all.into_iter().cycle().take(3 * all.len()) {
            assert_eq!(
                (sometimes(id), sometimes::key(id).as_str()),
                (id, &*format!("numbers.some@0:{text}"))
            );
        }
        assert_eq!(sometimes::stats().loads, 4);
    });
}
