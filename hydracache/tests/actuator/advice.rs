//! Follows the advice of the page: a workload gets a warning, and the same with its cure gets none.

use std::collections::HashMap;
use std::sync::LazyLock;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache::settings::HydraCacheConfig;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::{HydraCache, LocalBuilder, Runtime, cached, invalidates};
use serde::{Deserialize, Serialize};

use super::client::Client;

const SECOND: Duration = Duration::from_secs(1);

static IN_BYTES: LazyLock<HydraCache> = LazyLock::new(|| local().max_bytes(1 << 20).standalone().build());

/// The kind and the cure of each warning after 40 rounds, which are three seconds apart.
async fn advice<T>(
    cache: LocalBuilder,
    round: impl AsyncFn(u64, &ManualClock) -> T,
) -> HashMap<String, String> {
    let clock = ManualClock::new();
    let config = HydraCacheConfig::from_environment_with_prefix("ADVISED");
    let runtime = Runtime::builder().cache(cache.clock(clock.clone())).config(config).build().unwrap();
    let _cache = runtime.enter();
    let client = Client::new();
    for number in 0..40 {
        round(number, &clock).await;
        runtime.default_cache().drain(60 * SECOND).await.unwrap();
        clock.advance(3 * SECOND);
    }
    let (health, text) =
        (client.get("/health").await, |value: &serde_json::Value| value.as_str().unwrap().to_owned());
    health["warnings"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| (text(&one["kind"]), text(&one["cure"])))
        .collect()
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
                assert!(warned.get(stringify!($kind)).is_some_and(|cure| cure.contains($advised)), "{warned:?}");
                let warned = { use after as $name; advice($cache, $round).await };
                assert!(!warned.contains_key(stringify!($kind)), "{warned:?}");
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
    bypassed in local(), "the options": (ttl = Duration::ZERO) => (ttl = SECOND)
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
        hydracache::untracked_sync(basket);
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
    let mut restart = std::process::Command::new(std::env::current_exe().unwrap());
    let output = restart.arg("the_advised_variable").env(variable, value).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
}
