//! The limits on what the gate costs a service that hiding does not overload.

use std::cell::Cell;
use std::sync::Arc;

use futures_util::future::join_all;
use hydracache::prelude::*;
use hydracache_runtime::PlantedBug;
use tokio::spawn;
use tokio::sync::Semaphore;

use crate::simulation::{
    edit, edit_by_name, holds_and_notices, percentile_99, results, simulate, sleep, timed, use_cache,
};

#[cached(skip(takes), tags = ["user:{id}"])]
async fn user(id: u64, takes: u64) {
    sleep(takes).await;
}

/// Asks for a hidden key each millisecond. Returns the longest wait.
async fn hot_hidden_key() -> u64 {
    user(0, 100).await;
    spawn(edit(0, 10_000));
    let mut calls = Vec::new();
    for _ in 0..2_000 {
        sleep(1).await;
        calls.push(spawn(timed(user(0, 100))));
    }
    let loads_per_second = (user::stats().loads - 1) / 2;
    assert!(loads_per_second <= 40, "{loads_per_second}");
    results(calls).await.into_iter().max().unwrap()
}

#[test]
fn a_hot_hidden_key_of_100_ms_loads_40_times_a_second_and_waits_125_ms() {
    holds_and_notices(125, &[PlantedBug::DisturbedCallKeepsWaiting], hot_hidden_key);
    holds_and_notices(125, &[], async || {
        let _cache = use_cache(HydraCache::local().max_extra_loads(u64::MAX));
        hot_hidden_key().await
    });
}

thread_local!(static SLOW_LOADS: Cell<u64> = const { Cell::new(0) });

/// Row 0 takes 3 s, and the others 10 ms.
#[cached(tags = ["user:{id}"])]
async fn uneven(id: u64) {
    if id == 0 {
        SLOW_LOADS.set(SLOW_LOADS.get() + 1);
        sleep(2_990).await;
        SLOW_LOADS.set(SLOW_LOADS.get() - 1);
    }
    sleep(10).await;
}

#[test]
fn a_hidden_key_that_is_far_slower_than_usual_runs_6_loads_at_once() {
    for gap in [1, 10] {
        holds_and_notices(6, &[], async || {
            SLOW_LOADS.set(0);
            uneven(1).await;
            spawn(edit_by_name(4_000));
            let mut most = 0;
            for tick in 0..800 {
                spawn(uneven(0));
                if tick % gap == 0 {
                    spawn(uneven(1 + tick % 49));
                }
                sleep(5).await;
                most = most.max(SLOW_LOADS.get());
            }
            most
        });
    }
}

/// Reads 1,000 new users a second while all are hidden. Returns the 99th percentile of the time that the
/// cache adds to a query.
async fn added_wait(mut usual: impl FnMut() -> u64, factor: u64) -> u64 {
    for id in 0..300 {
        user(id, usual()).await;
    }
    spawn(edit_by_name(10_000));
    let mut calls = Vec::new();
    for id in 1_000..3_000 {
        let takes = factor * usual();
        calls.push(spawn(async move { timed(user(id, takes)).await - takes }));
        sleep(1).await;
    }
    percentile_99(results(calls).await)
}

#[test]
fn with_a_roomy_pool_calls_wait_at_most_30_ms_longer_even_with_a_heavy_tail() {
    for one_slow_in in [30, 300, u64::MAX] {
        holds_and_notices(30, &[], async || {
            let mut random = fastrand::Rng::with_seed(1);
            added_wait(|| if random.u64(..one_slow_in) == 0 { 300 } else { random.u64(5..=15) }, 1).await
        });
    }
}

#[test]
fn if_queries_get_five_times_slower_calls_take_at_most_two_and_a_half_times_as_long() {
    holds_and_notices(125, &[], async || 50 + added_wait(|| 10, 5).await);
}

#[test]
fn an_idle_gate_forgets_a_late_load() {
    holds_and_notices(1_000, &[], async || {
        user(1, 1_000).await;
        tokio::join!(biased; edit(1, 100), user(1, 2_500));
        spawn(edit_by_name(60_000));
        sleep(1).await;
        timed(join_all((2..202).map(|id| user(id, 1_000)))).await
    });
}

/// Without a `pool`, the caller has a connection that the cache does not know of.
#[cached(skip(pool), tags = ["user:{id}"])]
async fn pooled(pool: Option<&Semaphore>, id: u64) {
    let _connection = match pool {
        Some(pool) => Some(pool.acquire().await),
        None => None,
    };
    sleep(20).await;
}

async fn request(pool: Arc<Semaphore>, id: u64, holds_connection: bool) {
    if holds_connection {
        let _connection = pool.acquire().await;
        pooled(None, id).await;
    } else {
        pooled(Some(&pool), id).await;
    }
}

#[test]
fn after_a_burst_requests_that_hold_connections_wait_up_to_2_seconds_and_not_at_all_after_10() {
    let scene = async || {
        let pool = Arc::new(Semaphore::new(4));
        pooled(None, 0).await;
        spawn(edit_by_name(60_000));
        let mut random = fastrand::Rng::with_seed(1);
        let mut calls = Vec::new();
        for id in 100..1_400 {
            if id == 200 {
                (5_000..5_100).for_each(|id| drop(spawn(request(Arc::clone(&pool), id, false))));
            }
            calls.push(spawn(timed(request(Arc::clone(&pool), id, random.u8(..3) == 0))));
            sleep(10).await;
        }
        let waits = results(calls).await;
        let longest = |waits: &[u64]| *waits.iter().max().unwrap();
        let has_recovered = longest(&waits[1_100..]) == 20;
        if has_recovered { longest(&waits) } else { u64::MAX }
    };
    holds_and_notices(2_000, &[PlantedBug::GateNeverGivesUp], scene);
}

#[invalidates(tags = ["user:{id}"])]
async fn refused_edit(id: u64) -> Result<(), u16> {
    Err(422)
}

#[test]
fn a_failed_write_causes_two_reloads() {
    simulate(async || {
        user(0, 1).await;
        refused_edit(0).await.unwrap_err();
        for _ in 0..300 {
            user(0, 1).await;
            sleep(100).await;
        }
        assert_eq!(user::stats().loads, 1 + 2);
    });
}

#[cached]
async fn profile(id: u64) {
    sleep(50).await;
    user(id, 50).await;
}

#[test]
fn a_page_shares_its_load_while_a_write_disturbs_another_page_of_its_function() {
    simulate(async || {
        profile(1).await;
        spawn(edit(1, 1_000));
        let mut unrelated = Vec::new();
        for _ in 0..90 {
            spawn(profile(1));
            unrelated.push(spawn(timed(profile(9))));
            sleep(1).await;
        }
        let waits_for_one_load: Vec<_> = (11..=100).rev().collect();
        assert_eq!(results(unrelated).await, waits_for_one_load);
    });
}

#[cached(independent)]
async fn independent_report(round: u64) {
    user(1, 10).await;
    sleep(990).await;
}

#[cached]
async fn untracked_report(round: u64) {
    hydracache::nested::untracked(profile(1)).await;
    sleep(900).await;
}

#[test]
fn a_load_that_does_not_depend_on_a_hidden_value_is_still_shared() {
    simulate(async || {
        tokio::join!(independent_report(0), untracked_report(0));
        spawn(edit(1, 5_000));
        let call = async |tenths: u64| {
            sleep(1 + 100 * tenths).await;
            tokio::join!(independent_report(1), untracked_report(1));
        };
        join_all((0..9).map(call)).await;
        assert_eq!((independent_report::stats().loads, untracked_report::stats().loads), (2, 2));
    });
}

/// Loads a key of the manual API that has the tag of a user.
async fn raw(kind: &str, id: u64, load: impl Future<Output = ()> + Send + 'static) {
    let cache = Runtime::current().default_cache().clone();
    let options = CacheOptions::new().tag(format!("user:{id}"));
    cache.get_or_insert_with(&format!("{kind}:{id}"), options, || load).await.unwrap();
}

async fn raw_page(id: u64, takes: u64) {
    raw("page", id, raw("row", id, sleep(takes))).await;
}

#[test]
fn a_raw_key_does_not_wait_for_the_place_of_the_raw_key_around_it() {
    holds_and_notices(200, &[], async || {
        raw_page(0, 10).await;
        spawn(edit_by_name(4_000));
        let calls = (0..1_000).map(async |id| {
            sleep(2 * id).await;
            timed(raw_page(id, 30)).await
        });
        percentile_99(join_all(calls).await)
    });
}
