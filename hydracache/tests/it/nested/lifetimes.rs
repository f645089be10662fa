//! How long an outer entry lives.

use std::time::Duration;

use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache, RefreshOptions, cached};

const MINUTE: Duration = Duration::from_secs(60);

/// After how many seconds an entry is gone that reads a value with one minute to live, in a cache with
/// another clock.
async fn life(options: CacheOptions, is_stale: bool) -> Option<u32> {
    let clocks = [ManualClock::new(), ManualClock::new()];
    clocks[0].advance(1_000 * MINUTE);
    let [inner, outer] = clocks.clone().map(|clock| HydraCache::local().clock(clock).build());
    let read = async |inner: HydraCache| {
        let stale = RefreshOptions::new().stale_while_revalidate(MINUTE);
        inner
            .get_or_load_with_refresh("user", CacheOptions::new().ttl(MINUTE), stale, || async {
                Ok::<_, &str>(1)
            })
            .await
    };
    read(inner.clone()).await.unwrap();
    if is_stale {
        inner.expire_key("user").fire();
    }
    outer.get_or_load("page", options, || read(inner.clone())).await.unwrap();
    (1..999).find(|_| {
        clocks[1].advance(Duration::from_secs(1));
        outer.peek::<i32>("page").unwrap().is_none()
    })
}

#[tokio::test]
async fn a_stated_time_to_live_wins_unless_it_is_inherited() {
    let new = CacheOptions::new;
    assert_eq!(life(new().ttl(5 * MINUTE), false).await, Some(300));
    assert_eq!(life(new().no_ttl(), false).await, None);
    assert_eq!(life(new(), false).await, Some(60));
    assert_eq!(life(new().ttl(5 * MINUTE).inherit_ttl(), false).await, Some(60));
    assert_eq!(life(new().ttl(MINUTE / 2).inherit_ttl(), false).await, Some(30));
}

#[tokio::test]
async fn a_value_that_was_made_of_a_stale_one_is_fresh_for_a_second() {
    assert_eq!(life(CacheOptions::new().ttl(MINUTE), true).await, Some(1));
    assert_eq!(life(CacheOptions::new(), true).await, Some(1));
}

#[cached(cache = cache, skip(cache), ttl = "1h", inherit_ttl)]
fn inheriting(cache: &HydraCache) -> bool {
    cache.peek::<u8>("user").unwrap().is_some()
}

#[test]
fn the_attribute_inherits_too() {
    let clock = ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    cache.put("user", 1_u8, CacheOptions::new().ttl(MINUTE)).fire();
    hydracache::Runtime::isolated().sync_scope(|| {
        assert!(inheriting(&cache));
        clock.advance(MINUTE);
        assert!(!inheriting(&cache));
    });
}

#[cached(skip(is_open), idle = "30m")]
fn session(is_open: bool) -> bool {
    is_open
}

#[cached(skip(is_open))]
fn role(is_open: bool) -> bool {
    session(is_open)
}

#[cached(skip(is_open), idle = "1d")]
fn menu(is_open: bool) -> bool {
    role(is_open)
}

#[cached(skip(is_open), ttl = "1d")]
fn with_own_ttl(is_open: bool) -> bool {
    session(is_open)
}

#[cached(skip(is_open), ttl = "1d", inherit_ttl)]
fn with_both(is_open: bool) -> bool {
    session(is_open)
}

#[cached(skip(is_open), inherit_ttl = false)]
fn cut_off(is_open: bool) -> bool {
    session(is_open)
}

/// Whether the value of a caller of `session` stays while it is in use, and after a pause of 30 minutes.
fn stays(call: fn(bool) -> bool) -> (bool, bool) {
    let clock = ManualClock::new();
    crate::support::runtime_over(HydraCache::local().clock(clock.clone()).build()).sync_scope(|| {
        assert!(call(true));
        let after = |minutes: u32| {
            clock.advance(minutes * MINUTE);
            call(false)
        };
        ([29; 3].into_iter().all(after), after(30))
    })
}

#[test]
fn a_time_to_idle_is_inherited_like_a_time_to_live() {
    assert_eq!([stays(role), stays(menu), stays(with_both)], [(true, false); 3]);
    assert_eq!([stays(with_own_ttl), stays(cut_off)], [(true, true); 2]);
}

#[cached(skip(row), tags = |ban: &Option<u64>| ban.iter().map(|id| format!("ban:{id}")).collect::<Vec<_>>())]
fn find_ban(row: Option<u64>) -> Option<u64> {
    row
}

#[cached(skip(row))]
fn may_post(row: Option<u64>) -> bool {
    find_ban(row).is_none()
}

#[hydracache::test]
async fn a_none_without_tags_does_not_outlive_the_insert_of_its_row() {
    assert_eq!([may_post(None), may_post(Some(7))], [true, true]);
    super::cache().invalidate_tag("ban:7").fire();
    assert!(!may_post(Some(7)));
}
