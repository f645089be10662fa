//! The cache forgets invalidated tags. That brings no old value back, and ends no other one.

use hydracache_runtime::{Eviction, HydraCache, RefreshOptions};

use crate::support::{cache, plain, seconds, tagged, timed};

over_all_stores! {
    a_burst_of_invalidations_ends_only_the_entries_of_its_tags,
    a_stale_value_survives_the_invalidations_of_other_tags,
    an_outer_value_depends_on_a_tag_whose_record_was_emptied,
}

fn invalidate_others(cache: &HydraCache, count: u32) {
    (0..count).for_each(|n| cache.invalidate_tag(format!("other:{n}")).fire());
}

async fn a_burst_of_invalidations_ends_only_the_entries_of_its_tags(eviction: Eviction) {
    let cache = cache(eviction);
    for n in 0..100 {
        cache.put(n.to_string(), n, tagged(&format!("row:{n}"))).await.unwrap();
    }
    (0..50).for_each(|n| cache.invalidate_tag(format!("row:{n}")).fire());
    // More than the record holds.
    invalidate_others(&cache, 80_000);
    let left: Vec<i32> = (0..100).filter_map(|n| cache.peek(n.to_string()).unwrap()).collect();
    assert_eq!(left, (50..100).collect::<Vec<_>>());
}

async fn a_stale_value_survives_the_invalidations_of_other_tags(eviction: Eviction) {
    let (cache, clock) = timed(eviction);
    let read = async |loaded: Result<u8, &'static str>| {
        let (options, refresh) =
            (tagged("row").ttl(seconds(1)), RefreshOptions::new().stale_on_loader_error(seconds(60)));
        cache.get_or_load_with_refresh("key", options, refresh, move || async move { loaded }).await.ok()
    };
    assert_eq!(read(Ok(1)).await, Some(1));
    clock.advance(seconds(2));
    invalidate_others(&cache, 20_000);
    cache.sweep();
    assert_eq!(read(Err("down")).await, Some(1));
    cache.invalidate_tag("row").await.unwrap();
    assert_eq!(read(Err("down")).await, None);
}

async fn an_outer_value_depends_on_a_tag_whose_record_was_emptied(eviction: Eviction) {
    let cache = cache(eviction);
    cache.put("inner", 1_u8, tagged("row")).await.unwrap();
    invalidate_others(&cache, 20_000);
    cache.sweep();
    let same = cache.clone();
    let load = move || async move { same.get::<u8>("inner").await.unwrap() };
    assert_eq!(cache.get_or_insert_with("outer", plain(), load).await.unwrap(), Some(1));
    invalidate_others(&cache, 20_000);
    cache.sweep();
    assert!(cache.contains_key("outer").await);
    cache.invalidate_tag("row").await.unwrap();
    assert!(!cache.contains_key("outer").await);
}
