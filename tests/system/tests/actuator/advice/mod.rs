//! Follows the advice of the page: a workload gets a warning, and the same with its cure gets none.

mod invalidations;
mod lookups;
mod parents;
mod second_tier;
mod unchanged_reloads;

use std::collections::HashMap;
use std::sync::LazyLock;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::settings::HydraCacheConfig;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{HydraCache, LocalBuilder, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};
use test_fixtures::cures::{Cures, assert_cured, cures_after};

const SECOND: Duration = Duration::from_secs(1);

static IN_BYTES: LazyLock<HydraCache> = LazyLock::new(|| local().max_bytes(1 << 20).standalone().build());

/// The kind and the cure of each warning after 40 rounds, which are three seconds apart.
async fn advice<T>(cache: LocalBuilder, round: impl AsyncFn(u64, &ManualClock) -> T) -> Cures {
    let clock = ManualClock::new();
    let config = HydraCacheConfig::from_environment_with_prefix("ADVISED");
    let runtime = Runtime::builder().cache(cache.clock(clock.clone())).config(config).build().unwrap();
    let _cache = runtime.enter();
    let rounds = async {
        for number in 0..40 {
            round(number, &clock).await;
            runtime.default_cache().drain(60 * SECOND).await.unwrap();
            clock.advance(3 * SECOND);
        }
    };
    cures_after(&runtime, rounds).await
}

fn local() -> LocalBuilder {
    HydraCache::local()
}

fn with_tier() -> LocalBuilder {
    local().tier(InMemoryTier::new()).tier_timeout(60 * SECOND)
}

/// A test, named like the kind of the warning. The function is `before` and `after`, with different options.
macro_rules! cured_by_options {
    ($($kind:ident in $cache:expr, $advised:literal: ($($before:tt)*) => ($($after:tt)*)
        fn $name:ident $arguments:tt -> $output:ty $body:block $round:expr;)*) => {$(
        mod $kind {
            use super::*;

            #[cached($($before)*)]
            async fn before $arguments -> $output $body

            #[cached($($after)*)]
            async fn after $arguments -> $output $body

            #[tokio::test]
            async fn is_cured() {
                let warned = { use before as $name; advice($cache, $round).await };
                let cured = { use after as $name; advice($cache, $round).await };
                assert_cured(stringify!($kind), $advised, [&warned, &cured]);
            }
        }
    )*};
}

#[derive(Clone)]
struct Plain;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Lossy(u8, #[serde(skip)] u8);

#[invalidates(tags = ["basket", "basket:2"])]
fn write() {}

#[cached(tags = ["basket"])]
fn basket() {}

#[cached(when = false)]
fn never_stored() {}

#[cached(skip(calls))]
async fn around(round: u64, calls: impl Future) {
    calls.await;
}

cured_by_options! {
    loads_fail in local(), "`expected_error`": () => (expected_error = |_| true)
        fn call() -> Result<(), u8> { Err(1) }
        async |_, _| call().await;
    new_key_every_call in local(), "out of the key": () => (skip(_request))
        fn call(_request: u64) -> u8 { 1 }
        async |round, _| call(round).await;
    invalidated_often in local(), "A narrower tag": (tags = ["basket"]) => (tags = ["basket:1"])
        fn call() -> u8 { 1 }
        async |_, _| (call().await, write());
    ended_by_inner_values in local(), "`independent` and a `ttl`": () => (independent, ttl = "1h")
        fn call() -> u8 { basket(); 1 }
        async |_, _| (call().await, write());
    many_queries_in_one_load in local(), "Add `batch`": (bulk = ids, skip(clock)) => (bulk = ids, skip(clock), batch)
        fn call(clock: &ManualClock, ids: &[u64]) -> HashMap<u64, u64> {
            clock.advance(SECOND / 1_000);
            ids.iter().map(|id| (*id, 1)).collect()
        }
        async |round, clock| around(round, join_all((0..12).map(|id| call::one(clock, 12 * round + id)))).await;
    bypassed in local(), "the options": (ttl = Duration::from_secs(u64::MAX)) => (ttl = SECOND)
        fn call() -> u8 { 1 }
        async |_, _| call().await;
    no_weight in local(), "`weight = ": (cache = IN_BYTES) => (cache = IN_BYTES, weight = |_| 1)
        fn call() -> Plain { Plain }
        async |_, _| call().await;
    expires_while_loading in local(), "a longer time to live": (skip(clock), ttl = "1s") => (skip(clock), ttl = "1h")
        fn call(clock: &ManualClock) -> u8 { clock.advance(2 * SECOND); 1 }
        async |_, clock| call(clock).await;
    no_serde in with_tier(), "`memory_only`": () => (memory_only, weight = |_| 1)
        fn call() -> Plain { Plain }
        async |_, _| call().await;
    not_shared in with_tier(), "`memory_only`": () => (memory_only, weight = |_| 1)
        fn call() -> Lossy { Lossy(1, 1) }
        async |_, _| call().await;
    kept_from_tier in with_tier(), "`independent` and a `ttl`": () => (independent, ttl = "1h")
        fn call() -> u8 { never_stored(); 1 }
        async |_, _| call().await;
    not_stored in local().max_bytes(1 << 20), "smaller parts": (weight = |_| 2 << 20) => (weight = |_| 2 << 10)
        fn call() -> u8 { 1 }
        async |_, _| call().await;
    oversized_batch in local(), "lower `batch`": (bulk = ids, batch) => (bulk = ids, batch = 2)
        fn call(ids: &[u64]) -> Result<HashMap<u64, u64>, u8> {
            if ids.len() > 2 { Err(1) } else { Ok(ids.iter().map(|id| (*id, 1)).collect()) }
        }
        async |round, _| join_all((0..4).map(|id| call::one(4 * round + id))).await;
    wait_timeout in local(), "raise `wait_timeout`": (skip(clock), wait_timeout = "1s") => (skip(clock), wait_timeout = "1m")
        fn call(clock: &ManualClock) -> u8 {
            for _ in 0..9 {
                tokio::task::yield_now().await;
                clock.advance(SECOND);
            }
            1
        }
        async |_, clock| tokio::join!(call(clock), call(clock));
}

#[cached]
fn reads_and_writes(is_tracked: bool) {
    if is_tracked {
        basket();
    } else {
        hydracache::nested::untracked_sync(basket);
    }
    write();
}

#[tokio::test]
async fn a_loader_that_invalidates_itself_is_cured() {
    assert!(
        advice(local(), async |_, _| reads_and_writes(true)).await["invalidates_itself"]
            .contains("`untracked(..)`")
    );
    assert_eq!(advice(local(), async |_, _| reads_and_writes(false)).await, HashMap::new());
}

#[cached(bulk = names, none = "cache", skip(as_requested))]
fn by_name(as_requested: bool, names: &[String]) -> HashMap<String, u8> {
    names.iter().map(|name| (if as_requested { name.clone() } else { name.to_lowercase() }, 1)).collect()
}

#[tokio::test]
async fn a_row_under_another_key_is_cured() {
    let warned = advice(local(), async |_, _| by_name(false, &["Ada".to_owned()])).await;
    assert!(warned["unasked_key"].contains("under the key that was requested"));
    assert_eq!(advice(local(), async |_, _| by_name(true, &["Ada".to_owned()])).await, HashMap::new());
}

#[tokio::test]
async fn a_load_that_is_cheaper_than_a_look_up_is_cured() {
    fn without_attribute(clock: &ManualClock, id: u64) -> u64 {
        clock.advance(Duration::from_nanos(100));
        id
    }
    #[cached(skip(clock))]
    fn with_attribute(clock: &ManualClock, id: u64) -> u64 {
        without_attribute(clock, id)
    }
    let before = advice(local(), async |id, clock| [id; 2].map(|id| with_attribute(clock, id))).await;
    let after = advice(local(), async |id, clock| [id; 2].map(|id| without_attribute(clock, id))).await;
    assert_cured("load_cheaper_than_lookup", "Remove `#[cached]`", [&before, &after]);
}

#[tokio::test]
async fn a_large_recursion_is_cured() {
    #[cached(max_capacity = 2)]
    fn before(n: u8) -> u8 {
        n.checked_sub(1).map_or(0, before)
    }
    #[cached(max_capacity = "unlimited")]
    fn after(n: u8) -> u8 {
        n.checked_sub(1).map_or(0, after)
    }
    let warned =
        [advice(local(), async |_, _| before(9)).await, advice(local(), async |_, _| after(9)).await];
    assert_cured("large_recursion", "`max_capacity = \"unlimited\"`", warned.each_ref());
}

#[tokio::test]
async fn deferred_refreshes_are_cured() {
    #[cached(ttl = "100s", refresh_ahead = "50s")]
    async fn price(id: u8) -> u8 {
        id
    }
    let page = async |_, clock: &ManualClock| {
        join_all((0..9).map(price)).await;
        clock.advance(70 * SECOND);
        tokio::task::yield_now().await;
    };
    let warned = [advice(local(), &page).await, advice(local().max_extra_loads(99), &page).await];
    assert_cured("extra_loads", "raise `max_extra_loads`", warned.each_ref());
}

#[tokio::test]
async fn a_lost_task_local_is_cured() {
    tokio::task_local!(static TENANT: u8);
    fn tenant() -> Option<u8> {
        TENANT.try_with(|tenant| *tenant).ok()
    }
    #[cached(key = tenant(), ttl = "1s", stale_while_revalidate = "1h")]
    async fn plan() {}

    let page = async |_, _: &ManualClock| (TENANT.scope(7, plan()).await, tokio::task::yield_now().await);
    let carrying = local().carry_context(tenant, |tenant, load| TENANT.sync_scope(*tenant, load));
    assert_cured(
        "lost_context",
        "`carry_context`",
        [&advice(local(), &page).await, &advice(carrying, &page).await],
    );
}

#[tokio::test]
async fn a_condition_that_a_bulk_function_cannot_evaluate_is_cured() {
    #[cached(when = std::future::ready(id > 0).await)]
    async fn awaits(id: u8) -> u8 {
        id
    }
    #[cached(when = id > 0)]
    async fn compares(id: u8) -> u8 {
        id
    }
    #[cached(bulk = ids, entries = awaits(*ids))]
    async fn before(ids: &[u8]) -> HashMap<u8, u8> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
    #[cached(bulk = ids, entries = compares(*ids))]
    async fn after(ids: &[u8]) -> HashMap<u8, u8> {
        ids.iter().map(|id| (*id, *id)).collect()
    }
    let before = advice(local(), async |_, _| (awaits(2).await, before(&[1]).await)).await;
    let after = advice(local(), async |_, _| (compares(2).await, after(&[1]).await)).await;
    assert_cured("unknown_condition", "without `await`", [&before, &after]);
}

#[tokio::test]
async fn misses_that_arrive_apart_are_cured() {
    async fn query(ids: &[u64]) -> HashMap<u64, u64> {
        for _ in 0..20 {
            tokio::task::yield_now().await;
        }
        ids.iter().map(|id| (*id, 1)).collect()
    }
    #[cached(bulk = ids, batch)]
    async fn before(ids: &[u64]) -> HashMap<u64, u64> {
        query(ids).await
    }
    #[cached(bulk = ids, batch, batch_window = "10ms")]
    async fn after(ids: &[u64]) -> HashMap<u64, u64> {
        query(ids).await
    }
    /// Three calls, a few turns of the executor apart, and then the end of the window.
    async fn apart<F: Future>(round: u64, clock: &ManualClock, call: impl Fn(u64) -> F) {
        let turn = async |nth: u64| {
            for _ in 0..5 * nth {
                tokio::task::yield_now().await;
            }
            if nth == 3 { clock.advance(SECOND) } else { drop(call(3 * round + nth).await) }
        };
        join_all((0..4).map(turn)).await;
    }
    let before = advice(local(), async |round, clock| apart(round, clock, before::one).await).await;
    let after = advice(local(), async |round, clock| apart(round, clock, after::one).await).await;
    assert_cured("misses_arrive_apart", "`batch_window = \"10ms\"`", [&before, &after]);
}

#[cached(ttl = "1s")]
fn without_name() {}

#[tokio::test]
async fn the_advised_variable_works_after_a_restart() {
    let warned = advice(local(), async |_, _| without_name()).await;
    if std::env::vars().any(|(name, _)| name.starts_with("ADVISED_")) {
        return assert_eq!(warned, HashMap::new());
    }
    let (variable, value) = warned["ttl_below_gap"].split('`').nth(1).unwrap().split_once('=').unwrap();
    assert_eq!(variable, "ADVISED_FUNCTIONS__ACTUATOR__ADVICE__WITHOUT_NAME__TTL");
    let mut restart = test_tools::child::this_program();
    let output = restart.arg("the_advised_variable").env(variable, value).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
}
