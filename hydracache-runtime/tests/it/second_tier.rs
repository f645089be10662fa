//! Caches that share a second tier. Each cache stands for a process.

use std::future::ready;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::future::join_all;
use hydracache_runtime::testing::{InMemoryTier, ManualClock};
use hydracache_runtime::{
    CacheOptions, CacheResult, ErrorKind, HydraCache, InMemoryInvalidationBus, NearCopies, RefreshOptions,
    Source, Tag, Tier, TierRead,
};
use tokio::sync::Barrier;

use crate::support::soon;

const LEASE: Duration = Duration::from_secs(1);

/// A source of numbers that counts its reads.
#[derive(Debug, Clone, Default)]
struct Numbers {
    value: Arc<AtomicU32>,
    reads: Arc<AtomicU32>,
}

impl Numbers {
    fn set(&self, value: u32) {
        self.value.store(value, Ordering::SeqCst);
    }

    fn reads(&self) -> u32 {
        self.reads.load(Ordering::SeqCst)
    }

    async fn read(self) -> Result<u32, io::Error> {
        self.reads.fetch_add(1, Ordering::SeqCst);
        Ok(self.value.load(Ordering::SeqCst))
    }

    async fn through(&self, cache: &HydraCache, key: &str, options: CacheOptions) -> u32 {
        let load = || self.clone().read();
        soon(cache.get_or_load(key, options, load)).await.unwrap()
    }
}

fn tagged() -> CacheOptions {
    CacheOptions::new().tag("numbers")
}

fn process(tier: &InMemoryTier) -> HydraCache {
    HydraCache::local().tier(tier.clone()).build()
}

/// Waits until the tier has stored a value. Loads store theirs in the background.
async fn stored(cache: &HydraCache, count: u64) {
    let wait = async {
        while cache.tier_status().unwrap().stores < count {
            tokio::task::yield_now().await;
        }
    };
    soon(wait).await;
}

#[tokio::test]
async fn one_process_loads_for_all() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    numbers.set(7);
    let processes = [(); 3].map(|()| process(&tier));
    let calls = (0..300).map(|call| numbers.through(&processes[call % 3], "key", tagged()));
    assert!(join_all(calls).await.iter().all(|value| *value == 7));
    assert_eq!(numbers.reads(), 1);
    let status = processes.map(|cache| cache.tier_status().unwrap());
    assert_eq!(status.iter().map(|status| status.hits).sum::<u64>(), 2);
}

#[tokio::test]
async fn a_new_process_begins_with_the_values_of_the_others() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let first = process(&tier);
    numbers.through(&first, "key", tagged()).await;
    stored(&first, 1).await;
    drop(first);
    let second = process(&tier);
    assert_eq!(second.get::<u32>("key").await.unwrap(), Some(0), "also without a loader");
    let found = second.fetch::<u32>("key").await.unwrap().unwrap();
    assert_eq!(found.source, Source::Hit, "a copy is kept in memory");
    let third = process(&tier);
    assert_eq!(third.fetch::<u32>("key").await.unwrap().unwrap().source, Source::Tier);
    assert_eq!(third.typed::<u32>("key").get("other").await.unwrap(), None);
    assert_eq!(numbers.reads(), 1);
}

/// A tier that answers its reads only when the expected number of them has arrived.
#[derive(Debug)]
struct AllAtOnce {
    tier: InMemoryTier,
    reads: Barrier,
}

#[async_trait]
impl Tier for AllAtOnce {
    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.tier.start(near)
    }

    async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        self.reads.wait().await;
        self.tier.read(value, markers).await
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.tier.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.tier.change(markers, ttl).await
    }

    async fn replace(
        &self,
        name: &str,
        expected: &[u8],
        new: Option<(Bytes, Duration)>,
    ) -> CacheResult<bool> {
        self.tier.replace(name, expected, new).await
    }
}

#[tokio::test]
async fn a_bulk_read_asks_the_tier_for_all_keys_at_once() {
    let keys = || (0..1_000).map(|key| key.to_string());
    let tier = InMemoryTier::new();
    let first = process(&tier);
    let load = |keys: Vec<String>| ready(Ok::<_, io::Error>(keys.into_iter().map(|key| (key, 7))));
    soon(first.get_many_or_load(keys(), tagged(), load)).await.unwrap();
    stored(&first, 1_000).await;

    let tier = AllAtOnce { tier: tier.clone(), reads: Barrier::new(1_000) };
    let second = HydraCache::local().tier(tier).tier_timeout(Duration::from_secs(60)).build();
    let fail = |_| ready(Err::<Vec<(String, i32)>, _>(io::Error::other("the tier has all values")));
    assert_eq!(soon(second.get_many_or_load(keys(), tagged(), fail)).await.unwrap().len(), 1_000);
}

#[tokio::test]
async fn a_value_can_stay_in_the_tier() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let [here, there] = [(); 2].map(|()| process(&tier));
    for round in 1..=2 {
        numbers.set(round);
        numbers.through(&here, "key", tagged().tier_only()).await;
        stored(&here, u64::from(round)).await;
        for cache in [&here, &there] {
            assert_eq!(numbers.through(cache, "key", tagged().tier_only()).await, round);
            assert_eq!(cache.diagnostics().await.estimated_entries, 0, "there is no copy in memory");
        }
        assert_eq!(numbers.reads(), round);
        there.invalidate_tag("numbers").await.unwrap();
    }
    let alone = HydraCache::local().build();
    for _ in 0..2 {
        numbers.through(&alone, "key", tagged().tier_only()).await;
    }
    assert_eq!(numbers.reads(), 3, "without a tier, the value is in memory");
}

#[tokio::test]
async fn each_kind_of_invalidation_reaches_the_other_process_and_the_tier() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let [here, there] = [(); 2].map(|()| process(&tier));
    for kind in 0..7 {
        for cache in [&here, &there] {
            let value = numbers.through(cache, "user:1", tagged()).await;
            assert_eq!(value, numbers.value.load(Ordering::SeqCst), "before invalidation {kind}");
        }
        numbers.set(kind + 1);
        match kind {
            0 => drop(here.invalidate_key("user:1").await.unwrap()),
            1 => here.invalidate_tag("numbers").await.unwrap(),
            2 => here.invalidate_tags(["other", "numbers"]).await.unwrap(),
            3 => drop(here.invalidate_prefix("user").await.unwrap()),
            4 => here.flush().await.unwrap(),
            5 => drop(here.expire_key("user:1").await.unwrap()),
            _ => here.put("user:1", kind + 1, tagged()).await.unwrap(),
        }
        for cache in [&there, &here] {
            assert_eq!(
                numbers.through(cache, "user:1", tagged()).await,
                kind + 1,
                "after invalidation {kind}"
            );
        }
    }
}

#[tokio::test]
async fn an_invalidation_that_nobody_awaits_is_sent_before_the_next_read() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let cache = process(&tier);
    for round in 1..200 {
        numbers.set(round);
        cache.invalidate_tag("numbers").fire();
        assert_eq!(numbers.through(&cache, "key", tagged()).await, round);
    }
}

#[tokio::test]
async fn a_value_that_was_read_before_an_invalidation_is_never_used_after_it() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let [here, there] = [(); 2].map(|()| process(&tier));
    let (invalidates, reads) = (there.clone(), numbers.clone());
    let load = || async move {
        let old = reads.clone().read().await?;
        reads.set(1);
        invalidates.invalidate_tag("numbers").await.unwrap();
        Ok::<_, io::Error>(old)
    };
    assert_eq!(here.get_or_load("key", tagged(), load).await.unwrap(), 0);
    for cache in [here, there] {
        assert_eq!(numbers.through(&cache, "key", tagged()).await, 1);
    }
}

/// The memory does not refuse such a value, because it never gets it.
#[tokio::test]
async fn an_overtaken_value_that_is_only_in_the_tier_is_never_used() {
    for invalidated_by_another in [true, false] {
        let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
        let [here, there] = [(); 2].map(|()| process(&tier));
        let invalidates = if invalidated_by_another { &there } else { &here }.clone();
        let reads = numbers.clone();
        let load = || async move {
            let old = reads.clone().read().await?;
            reads.set(1);
            invalidates.invalidate_tag("numbers").await.unwrap();
            Ok::<_, io::Error>(old)
        };
        assert_eq!(here.get_or_load("key", tagged().tier_only(), load).await.unwrap(), 0);
        stored(&here, 1).await;
        for cache in [here, there] {
            assert_eq!(numbers.through(&cache, "key", tagged().tier_only()).await, 1);
        }
    }
}

#[tokio::test]
async fn tags_from_the_value_count_from_before_the_load() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let [here, there] = [(); 2].map(|()| process(&tier));
    let optional = |cache: &HydraCache, disturb: Option<HydraCache>| {
        let (view, numbers) = (cache.clone(), numbers.clone());
        async move {
            let load = || async move {
                let value = numbers.clone().read().await?;
                if let Some(other) = disturb {
                    numbers.set(value + 1);
                    other.invalidate_tag("late").await.unwrap();
                }
                Ok::<_, io::Error>(Some(value))
            };
            view.get_or_load_optional("key", CacheOptions::new(), load).await.unwrap().unwrap()
        }
    };
    // The invalidation of another tag disturbs nobody.
    assert_eq!(optional(&here, Some(there.clone())).await, 0);
    stored(&here, 1).await;
    assert_eq!(optional(&there, None).await, 0);
}

#[tokio::test]
async fn a_copy_in_memory_is_used_for_one_lease_without_a_connection() {
    let (tier, numbers, clock) = (InMemoryTier::new(), Numbers::default(), ManualClock::new());
    let connection = tier.clone();
    let here = HydraCache::local().clock(clock.clone()).tier(connection.same_connection()).build();
    let there = process(&tier);
    numbers.through(&here, "key", tagged()).await;
    connection.disconnect();
    numbers.set(1);
    there.invalidate_tag("numbers").await.unwrap();
    clock.advance(LEASE * 99 / 100);
    assert_eq!(numbers.through(&here, "key", tagged()).await, 0, "nobody could tell it");
    clock.advance(LEASE / 100);
    assert_eq!(numbers.through(&here, "key", tagged()).await, 1, "from the source");
    let reads = numbers.reads();
    assert_eq!(numbers.through(&here, "key", tagged()).await, 1);
    assert_eq!(numbers.reads(), reads, "the memory is used without the tier, for one lease");
    assert!(here.tier_status().unwrap().failures > 0);
}

#[tokio::test]
async fn stale_values_are_not_served_after_the_lease() {
    let (tier, numbers, clock) = (InMemoryTier::new(), Numbers::default(), ManualClock::new());
    let connection = tier.clone();
    let here = HydraCache::local().clock(clock.clone()).tier(connection.same_connection()).build();
    let options = || tagged().ttl(LEASE / 2);
    let refresh = RefreshOptions::new().stale_on_loader_error(10 * LEASE);
    numbers.through(&here, "key", options()).await;
    let fails = || ready(Err::<u32, _>(io::Error::other("the source is down")));
    clock.advance(LEASE * 3 / 4);
    connection.disconnect();
    assert_eq!(here.get_or_load_with_refresh("key", options(), refresh, fails).await.unwrap(), 0);
    clock.advance(LEASE);
    let error = here.get_or_load_with_refresh("key", options(), refresh, fails).await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Load);
}

#[tokio::test]
async fn invalidations_without_a_connection_are_sent_before_the_tier_is_read_again() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let connection = tier.clone();
    let here = HydraCache::local().tier(connection.same_connection()).build();
    let there = process(&tier);
    numbers.through(&there, "key", tagged()).await;
    stored(&there, 1).await;
    connection.disconnect();
    numbers.set(1);
    let error = here.invalidate_tag("numbers").await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::NotConfirmed);
    assert_eq!(here.tier_status().unwrap().waiting_invalidations, 1);
    connection.resume();
    // The old value is still in the tier, but not for this process.
    assert_eq!(numbers.through(&here, "key", tagged()).await, 1);
    let sent = async {
        while !here.tier_status().unwrap().available {
            tokio::task::yield_now().await;
        }
    };
    soon(sent).await;
    assert_eq!(numbers.through(&there, "key", tagged()).await, 1);
}

#[tokio::test]
async fn a_frozen_tier_costs_a_call_no_more_than_its_timeout() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let timeout = Duration::from_millis(20);
    let connection = tier.clone();
    let cache = HydraCache::local().tier(connection.same_connection()).tier_timeout(timeout).build();
    connection.freeze();
    for key in 0..20 {
        assert_eq!(numbers.through(&cache, &key.to_string(), tagged()).await, 0);
    }
    let status = cache.tier_status().unwrap();
    assert!(!status.available && status.skipped > 0, "{status:?}");
    assert!(status.last_error.unwrap().contains("20ms"));
    assert_eq!(numbers.reads(), 20);
    connection.resume();
    let closed = async {
        let mut key = 20;
        while !cache.tier_status().unwrap().available {
            numbers.through(&cache, &key.to_string(), tagged()).await;
            key += 1;
        }
    };
    soon(Box::pin(closed)).await;
}

#[tokio::test]
async fn bulk_loads_use_the_tier() {
    let tier = InMemoryTier::new();
    let [here, there] = [(); 2].map(|()| process(&tier));
    let load = |cache: &HydraCache, keys: &'static [&'static str], expected: &'static [&'static str]| {
        let cache = cache.clone();
        async move {
            let load = |missing: Vec<&'static str>| async move {
                assert_eq!(missing, expected);
                Ok::<_, io::Error>(missing.into_iter().map(|key| (key, key.len())).collect::<Vec<_>>())
            };
            cache.get_many_or_load(keys.iter().copied(), tagged(), load).await.unwrap()
        }
    };
    assert_eq!(load(&here, &["a", "bb"], &["a", "bb"]).await.len(), 2);
    stored(&here, 2).await;
    let found = load(&there, &["a", "bb", "ccc"], &["ccc"]).await;
    assert_eq!((found["a"], found["bb"], found["ccc"]), (1, 2, 3));
}

#[tokio::test]
async fn a_value_that_is_not_cached_leaves_nothing_in_the_tier() {
    let tier = InMemoryTier::new();
    let cache = process(&tier);
    let options = || CacheOptions::new().skip_none();
    let none = cache.get_or_load_optional::<u32, io::Error, _, _>("key", options(), || ready(Ok(None)));
    assert_eq!(none.await.unwrap(), None);
    let failed = cache
        .get_or_load::<u32, _, _, _>("key", CacheOptions::new(), || ready(Err(io::Error::other("down"))));
    failed.await.unwrap_err();
    let empty = async {
        while tier.values() > 0 {
            tokio::task::yield_now().await;
        }
    };
    soon(empty).await;
}

#[tokio::test]
async fn memory_only_values_stay_in_the_process_and_are_invalidated_by_others() {
    let tier = InMemoryTier::new();
    let [here, there] = [(); 2].map(|()| process(&tier));
    let view = here.typed_memory_only::<Arc<AtomicU32>>("counters");
    let counter = Arc::new(AtomicU32::new(0));
    let load = || ready(Ok::<_, io::Error>(Arc::clone(&counter)));
    view.get_or_load("key", tagged(), load).await.unwrap();
    assert!(view.get("key").await.unwrap().is_some());
    assert_eq!(tier.values(), 0);
    there.invalidate_tag(Tag::from("numbers").as_str()).await.unwrap();
    assert!(view.get("key").await.unwrap().is_none());
}

#[tokio::test]
async fn a_put_value_is_found_by_other_processes() {
    let tier = InMemoryTier::new();
    let [here, there] = [(); 2].map(|()| process(&tier));
    here.put("key", 1_u32, tagged()).await.unwrap();
    stored(&here, 1).await;
    assert_eq!(there.get::<u32>("key").await.unwrap(), Some(1));
    here.put("key", 2_u32, tagged()).await.unwrap();
    assert_ne!(there.get::<u32>("key").await.unwrap(), Some(1));
}

#[test]
fn a_tier_and_a_bus_are_refused() {
    let both =
        HydraCache::local().tier(InMemoryTier::new()).invalidation_bus(InMemoryInvalidationBus::new(8));
    let error = both.try_build().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert!(error.to_string().contains("remove the bus"), "{error}");
}

#[test]
fn a_limit_for_the_time_to_live_that_makes_no_sense_is_refused() {
    for limit in [Duration::ZERO, Duration::MAX] {
        let error = HydraCache::local().tier_max_ttl(limit).try_build().unwrap_err();
        assert!(error.to_string().contains("`tier_max_ttl`"), "{error}");
    }
}

#[tokio::test]
async fn a_caller_that_holds_a_connection_does_not_wait_for_another_process() {
    let (tier, numbers) = (InMemoryTier::new(), Numbers::default());
    let [here, there] = [(); 2].map(|()| process(&tier));
    let (holder, reads) = (there.clone(), numbers.clone());
    // The load of one process needs what the caller in the other one holds.
    let load = || async move {
        let alone = RefreshOptions::new().single_flight(false);
        holder.get_or_load_with_refresh("key", tagged(), alone, || reads.read()).await
    };
    soon(Box::pin(here.get_or_load("key", tagged(), load))).await.unwrap();
    assert_eq!(there.tier_status().unwrap().waits, 0);
}
