//! A passing incident leaves no problem behind, and one that keeps happening is listed.

use std::collections::HashMap;

use futures_util::future::join_all;
#[cfg(feature = "sharing")]
use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, HydraCache, Runtime, cached};
use tokio::time::{sleep, timeout};

use super::{HANGS, Source, at_once, millis, seconds, simulate};
use crate::support::{Down, runtime_over, simulated, warnings};

#[cached(skip(source), ttl = "10s", wait_timeout = "5s", hedge = false, adopt = true)]
async fn row(source: Source, id: u8) -> Result<u64, Down> {
    source.load().await
}

#[cached(skip(source), ttl = "10s")]
async fn borrowing(source: &Source, id: u8) -> Result<u64, Down> {
    source.load().await
}

#[cached(skip(source), ttl = "10s")]
async fn unshared(source: Source, id: u8) -> std::io::Result<u64> {
    source.load().await.map_err(|Down| std::io::Error::other("reset"))
}

#[cached(skip(source), ttl = "10s", stale_while_revalidate = "1h")]
async fn refreshed(source: Source, id: u8) -> Result<u64, Down> {
    source.load().await
}

#[cached(skip(source), ttl = "10s", bulk = ids, batch)]
async fn merged(source: Source, ids: &[u8]) -> Result<HashMap<u8, u64>, Down> {
    let value = source.load().await?;
    Ok(ids.iter().map(|id| (*id, value)).collect())
}

fn healthy() -> Source {
    Source::in_millis(&[(20, Ok(7))])
}

fn taking(time: u64) -> Source {
    Source::new(&[(time, Ok(7))])
}

/// Calls each function once a minute.
async fn serve(minutes: u8) {
    for _ in 0..minutes {
        row(healthy(), 0).await.unwrap();
        borrowing(&healthy(), 0).await.unwrap();
        unshared(healthy(), 0).await.unwrap();
        join_all((0..20).map(|id| refreshed(healthy(), id))).await;
        merged::one(healthy(), 0).await.unwrap();
        sleep(seconds(60)).await;
    }
}

#[derive(Debug, Clone, Copy)]
enum Incident {
    Disconnect,
    HungLoad,
    LongWait,
    SlowerThanTheTtl,
    FailedBatch,
    TwoFailures,
    SlowRefreshes,
}

impl Incident {
    /// Each with a part of its report, and the number of repetitions that cause the report.
    const ALL: [(Self, &str, u8); 7] = [
        (Self::Disconnect, "all callers give up", 10),
        (Self::HungLoad, "stopped before it returns", 2),
        (Self::LongWait, "timed out waiting", 2),
        (Self::SlowerThanTheTtl, "longer than the time to live", 2),
        (Self::FailedBatch, "a merged query fails", 2),
        (Self::TwoFailures, "not `Clone`", 1),
        (Self::SlowRefreshes, "a refresh was postponed", 1),
    ];

    async fn happen(self, id: u8) {
        match self {
            Self::Disconnect => _ = timeout(millis(5), borrowing(&healthy(), id)).await,
            Self::HungLoad => {
                _ = timeout(seconds(1), row(taking(HANGS), id)).await;
                sleep(seconds(70)).await;
            }
            Self::LongWait => _ = at_once(5, || row(taking(8), id)).await,
            Self::SlowerThanTheTtl => _ = join_all((0..5).map(|at| unshared(taking(11), 5 * id + at))).await,
            Self::FailedBatch => {
                let source = Source::in_millis(&[(20, Err(Down)), (20, Ok(7))]);
                join_all((0..4).map(|at| merged::one(source.clone(), 4 * id + at))).await;
            }
            Self::TwoFailures => {
                let source = Source::new(&[(1, Err(Down)), (1, Err(Down)), (1, Ok(7))]);
                at_once(200, || unshared(source.clone(), id)).await;
            }
            Self::SlowRefreshes => {
                join_all((0..20).map(|id| refreshed(taking(4), id))).await;
                sleep(seconds(30)).await;
            }
        }
    }
}

fn problems() -> String {
    Runtime::current().problems().concat()
}

#[test]
fn a_healthy_service_has_no_problem_after_one_incident_of_each_kind() {
    simulate(async || {
        serve(1).await;
        for (id, (incident, ..)) in (1..).zip(Incident::ALL) {
            incident.happen(10 + id).await;
        }
        serve(5).await;
        assert_eq!(problems(), "");
    });
}

#[test]
fn an_incident_is_listed_when_it_repeats_and_withdrawn_after_healthy_loads() {
    for (incident, report, repetitions) in Incident::ALL {
        simulate(async || {
            serve(1).await;
            for id in 1..=repetitions {
                assert!(!problems().contains(report), "{incident:?} before case {id}");
                incident.happen(id).await;
            }
            assert!(problems().contains(report), "{incident:?}: {}", problems());
            serve(1).await;
            assert_eq!(
                problems().contains(report),
                !matches!(incident, Incident::Disconnect),
                "{incident:?}"
            );
            serve(4).await;
            assert_eq!(problems(), "", "{incident:?}");
        });
    }
}

#[test]
fn a_slow_start_is_withdrawn_without_another_load() {
    simulate(async || {
        Incident::LongWait.happen(1).await;
        assert_ne!(problems(), "");
        sleep(seconds(180)).await;
        assert_eq!(problems(), "");
    });
}

#[test]
fn a_rare_but_lasting_mistake_stays_listed_beside_healthy_loads() {
    simulate(async || {
        serve(1).await;
        for id in 1..=3 {
            Incident::HungLoad.happen(id).await;
            serve(6).await;
            assert_eq!(problems().contains("stopped before it returns"), id > 1, "after case {id}");
        }
    });
}

#[test]
fn one_case_does_not_bring_back_a_problem_that_nobody_has_read() {
    simulate(async || {
        serve(1).await;
        Incident::HungLoad.happen(1).await;
        Incident::HungLoad.happen(2).await;
        serve(1).await;
        sleep(seconds(7_200)).await;
        Incident::HungLoad.happen(3).await;
        assert_eq!(problems(), "");
    });
}

#[test]
fn loads_that_are_all_too_slow_stay_listed() {
    simulate(async || {
        Incident::SlowerThanTheTtl.happen(1).await;
        Incident::SlowerThanTheTtl.happen(2).await;
        sleep(seconds(600)).await;
        assert!(problems().contains("longer than the time to live"));
    });
}

#[test]
fn disconnects_between_healthy_loads_and_postponed_hedges_log_nothing() {
    let logged = warnings(|| {
        simulate(async || {
            for id in 0..30 {
                Incident::Disconnect.happen(id).await;
                borrowing(&healthy(), id).await.unwrap();
            }
            let paused = taking(2);
            join_all((0..20).map(|reader| borrowing(&paused, 100 + reader % 10))).await;
            assert!(borrowing::stats().deferred_loads > 0);
        });
    });
    assert_eq!(logged, [""; 0]);
}

#[cfg(feature = "sharing")]
#[test]
fn an_outage_of_the_tier_and_the_source_is_withdrawn() {
    #[cached(skip(source), ttl = "10s", stale_on_error = "1h")]
    async fn rate(source: Source) -> Result<u64, Down> {
        source.load().await
    }
    let tier = InMemoryTier::new();
    simulated(HydraCache::local().tier(tier.same_connection()), async || {
        rate(healthy()).await.unwrap();
        tier.disconnect();
        for is_listed in [false, true] {
            sleep(seconds(60)).await;
            rate(Source::new(&[(1, Err(Down))])).await.unwrap_err();
            assert_eq!(problems().contains("a stale value is not served"), is_listed);
        }
        tier.resume();
        // The circuit breaker of the tier closes in real time.
        let resumed = std::time::Instant::now();
        while !problems().is_empty() {
            assert!(resumed.elapsed() < seconds(60), "{}", problems());
            sleep(seconds(200)).await;
            rate(healthy()).await.unwrap();
        }
    });
}

#[cfg(feature = "sharing")]
#[tokio::test]
async fn bytes_of_another_type_are_withdrawn_without_a_load() {
    let clock = hydracache::testing::ManualClock::new();
    let cache = HydraCache::local().clock(clock.clone()).build();
    let runtime = runtime_over(cache.clone());
    cache.put("text", "Ada".to_owned(), CacheOptions::new()).await.unwrap();
    let bytes = cache.get_encoded("text").await.unwrap().unwrap();
    cache.put_encoded("row", bytes, CacheOptions::new()).await.unwrap();
    assert_eq!((cache.get::<u64>("row").await.unwrap(), runtime.problems().len()), (None, 1));
    clock.advance(seconds(180));
    assert_eq!(runtime.problems(), [""; 0]);
}
