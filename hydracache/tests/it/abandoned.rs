//! Writes and loads whose callers give up.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::bus::CacheInvalidation;
#[cfg(feature = "sharing")]
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::prelude::*;
use hydracache::testing::ManualClock;
#[cfg(feature = "sharing")]
use hydracache::tier::Tier as _;
use hydracache::writes::CommitList;
use tokio::sync::Semaphore;

use crate::support::{isolated, runtime_over};

const LIMIT: Duration = Duration::from_secs(30);

/// `row` is what the database has at the moment.
#[cached(skip(row, _trace), tags = ["bio:{id}"])]
fn bio(id: u32, row: u32, _trace: &str) -> u32 {
    row
}

#[invalidates(bio(1))]
async fn by_key() {
    pending::<()>().await;
}

#[invalidates(tags = ["bio:1"])]
async fn by_tag() {
    pending::<()>().await;
}

#[invalidates(all(bio))]
async fn by_function() {
    pending::<()>().await;
}

#[cache_put(bio(1))]
async fn by_put() -> u32 {
    pending().await
}

#[invalidates(bio(1))]
fn times_out() -> Result<(), &'static str> {
    Err("timeout")
}

fn by_commit() {
    let list = CommitList::new();
    list.add(Runtime::current().default_cache(), CacheInvalidation::Tag("bio:1".to_owned()));
    list.commit_in_doubt().fire();
}

/// Runs a test, which gets a function that lets time pass.
fn timed(cache: hydracache::LocalBuilder, test: impl FnOnce(&dyn Fn(Duration))) {
    let clock = ManualClock::new();
    let cache = cache.clock(clock.clone()).abandoned_write_timeout(LIMIT).build();
    let pass = |time| {
        clock.advance(time);
        cache.sweep();
    };
    runtime_over(cache.clone()).sync_scope(|| test(&pass));
}

#[cached(cache = own, skip(own, row), tags = ["bio:1"])]
fn bio_in(own: &HydraCache, row: u32) -> u32 {
    row
}

#[test]
fn an_abandoned_write_reaches_a_cache_that_was_first_used_while_it_ran() {
    timed(HydraCache::local(), |_| {
        let own = HydraCache::local().build();
        let mut write = Box::pin(by_tag());
        assert!(write.as_mut().now_or_never().is_none());
        bio_in(&own, 1);
        drop(write);
        assert_eq!((bio_in(&own, 1), bio_in(&own, 2)), (1, 2), "the write has committed between the two");
    });
}

#[test]
fn an_abandoned_write_reaches_a_cache_that_is_first_used_before_its_limit() {
    timed(HydraCache::local(), |pass| {
        assert!(by_tag().now_or_never().is_none());
        let early = HydraCache::local().build();
        assert_eq!((bio_in(&early, 1), bio_in(&early, 2)), (1, 2), "the write has committed between the two");
        pass(LIMIT);
        let late = HydraCache::local().build();
        assert_eq!((bio_in(&late, 2), bio_in(&late, 3)), (2, 2), "the limit has passed");
    });
}

#[test]
fn nothing_is_cached_while_an_abandoned_write_may_still_commit() {
    let writes: [fn(); 5] = [
        || assert!(by_key().now_or_never().is_none()),
        || assert!(by_tag().now_or_never().is_none()),
        || assert!(by_function().now_or_never().is_none()),
        || assert!(by_put().now_or_never().is_none()),
        by_commit,
    ];
    for write in writes {
        timed(HydraCache::local(), |pass| {
            bio(1, 1, "");
            write();
            pass(LIMIT / 2);
            assert_eq!((bio(1, 1, ""), bio(1, 2, "")), (1, 2));
            pass(LIMIT / 2);
            assert_eq!((bio(1, 2, ""), bio::peek(1)), (2, Some(2)));
        });
    }
}

#[cfg(feature = "sharing")]
#[test]
fn other_keys_are_cached_meanwhile_and_other_processes_are_told_again() {
    let bus = Arc::new(InMemoryInvalidationBus::default());
    let other = HydraCache::local().shared_invalidation_bus(bus.clone()).build();
    let mut invalidations = other.subscribe_tag("bio:1");
    timed(HydraCache::local().shared_invalidation_bus(bus), |pass| {
        by_tag().now_or_never();
        by_key().now_or_never();
        invalidations.recv_blocking().unwrap();
        assert_eq!((bio(11, 1, ""), bio::peek(11)), (1, Some(1)));
        pass(LIMIT);
        invalidations.recv_blocking().unwrap();
    });
}

#[test]
fn each_failed_write_invalidates_again_at_its_limit() {
    timed(HydraCache::local(), |pass| {
        times_out().unwrap_err();
        pass(LIMIT / 2);
        times_out().unwrap_err();
        for after in [None, None, Some(1)] {
            assert_eq!((bio(1, 1, ""), bio::peek(1)), (1, Some(1)));
            pass(LIMIT / 2);
            assert_eq!(bio::peek(1), after);
        }
    });
}

#[derive(Clone)]
struct Database(Arc<Semaphore>);

#[cached_impl]
impl Database {
    #[cached(receiver = skip, adopt = "clone")]
    async fn length(&self, name: &str) -> usize {
        self.0.acquire().await.unwrap().forget();
        name.len()
    }
}

#[tokio::test]
async fn a_load_with_clones_of_its_borrowed_arguments_outlives_its_caller() {
    isolated(async {
        let database = Database(Arc::new(Semaphore::new(0)));
        assert!(database.length(&String::from("Ada")).now_or_never().is_none());
        database.0.add_permits(1);
        crate::support::settle().await;
        assert_eq!(Database::length_cache().peek("Ada"), Some(3));
    })
    .await;
}

#[cached(skip(row), tags = |_| ["bio:1"])]
async fn tagged_by_value(row: u32) -> u32 {
    row
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn an_unconfirmed_value_does_not_come_from_the_second_tier() {
    let tier = hydracache::testing::InMemoryTier::new();
    let start = || HydraCache::local().tier(tier.clone()).tier_timeout(LIMIT);
    let here = start().build();
    let of_here = runtime_over(here.clone());
    assert_eq!(of_here.scope(by_tag()).now_or_never(), None);
    here.invalidate_key("after the other one").await.unwrap();
    // This process ignores the pause, because its own timeout is zero.
    let there = start().abandoned_write_timeout(Duration::ZERO).build();
    let of_there = runtime_over(there.clone());
    of_there.scope(tagged_by_value(1)).await;
    test_tools::wait::until("the value is stored", async || there.tier_status().unwrap().stores > 0).await;
    assert_eq!(of_here.scope(tagged_by_value(2)).await, 2);
}

#[cached(skip(row), tags = ["bio:1"])]
async fn shared_bio(row: u32) -> u32 {
    row
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn the_report_of_a_lost_marker_begins_no_pause() {
    let tier = hydracache::testing::InMemoryTier::new();
    let here = runtime_over(HydraCache::local().tier(tier.clone()).tier_timeout(LIMIT).build());
    // The cache is told of the pause of all keys, but the tier has no such marker.
    tier.change(&["default:t:%pause:k:".to_owned()], LIMIT).await.unwrap();
    tier.lose_everything();
    assert_eq!(here.scope(async { [shared_bio(1).await, shared_bio(2).await] }).await, [1, 1]);
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn a_running_process_learns_of_a_pause_from_the_second_tier() {
    let tier = hydracache::testing::InMemoryTier::new();
    let start = || HydraCache::local().tier(tier.clone()).tier_timeout(LIMIT);
    let [here, there] = [(); 2].map(|()| start().abandoned_write_timeout(Duration::from_hours(1)).build());
    let here = runtime_over(here);
    assert_eq!(here.scope(shared_bio(1)).await, 1);
    assert_eq!(runtime_over(there.clone()).scope(by_tag()).now_or_never(), None);
    there.invalidate_key("after the other one").await.unwrap();
    assert_eq!(here.scope(async { [shared_bio(2).await, shared_bio(3).await] }).await, [2, 3]);
}
