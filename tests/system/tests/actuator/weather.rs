//! A service goes through each kind of weather. Its callers and its source count for themselves, and each
//! report must have the same numbers.

#![allow(clippy::float_cmp, reason = "the numbers are whole")]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join_all};
use hydracache::testing::TokioClock;
use hydracache::{CacheStats, HydraCache, Runtime, cached};
use hydracache_runtime::insight::Insight;
use prometheus_parse::{Sample, Value};
use tokio::time::{Instant, sleep, timeout};

use super::client::Client;
use super::metrics::scrape;

const TTL: Duration = Duration::from_secs(10);
const MS: Duration = Duration::from_millis(1);

#[derive(Debug, Clone, Copy, Default)]
enum Weather {
    #[default]
    Fair,
    Slow,
    Fails,
    NotFound,
    Panics,
    Hangs,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Error {
    Down,
    NotFound,
    TimedOut,
}

impl From<hydracache::LoadError> for Error {
    fn from(_: hydracache::LoadError) -> Self {
        Self::TimedOut
    }
}

/// What the callers and the source have seen.
#[derive(Debug, Clone, Copy, Default)]
struct Seen {
    weather: Weather,
    calls: u64,
    /// Calls that did not wait.
    immediate: u64,
    /// Answers that were older than their time to live.
    stale: u64,
    stale_at_once: u64,
    loads: u64,
    values: u64,
    errors: u64,
    not_found: u64,
    panics: u64,
}

#[derive(Clone, Default)]
struct Source(Arc<Mutex<Seen>>);

/// The time at which its load began, in milliseconds.
type Answer = Result<u64, Error>;

thread_local!(static START: Instant = Instant::now());

fn now() -> u64 {
    START.with(Instant::elapsed).as_millis().try_into().unwrap()
}

impl Source {
    fn note<T>(&self, change: impl FnOnce(&mut Seen) -> T) -> T {
        change(&mut self.0.lock().unwrap())
    }

    async fn load(&self, _id: u64) -> Answer {
        let began = now();
        self.note(|seen| seen.loads += 1);
        let weather = self.note(|seen| seen.weather);
        match weather {
            Weather::Slow => sleep(3_000 * MS).await,
            Weather::Hangs => std::future::pending().await,
            _ => sleep(50 * MS).await,
        }
        let mut seen = self.0.lock().unwrap();
        let (count, answer) = match weather {
            Weather::Fails => (&mut seen.errors, Some(Err(Error::Down))),
            Weather::NotFound => (&mut seen.not_found, Some(Err(Error::NotFound))),
            Weather::Panics => (&mut seen.panics, None),
            Weather::Fair | Weather::Slow | Weather::Hangs => (&mut seen.values, Some(Ok(began))),
        };
        *count += 1;
        drop(seen);
        // This panic leaves no message in the log.
        answer.unwrap_or_else(|| std::panic::resume_unwind(Box::new(())))
    }
}

type Call = fn(Source, u64) -> BoxFuture<'static, Answer>;

/// A test for each form of the attribute, with a function that owns its arguments and one that borrows them.
macro_rules! forms {
    ($id:ident; $($name:ident($($options:tt)*),)*) => {$(
        mod $name {
            use super::*;

            #[cached(skip(source), ttl = TTL, expected_error = |error| *error == Error::NotFound, $($options)*)]
            async fn owning(source: Source, $id: u64) -> Result<u64, Error> {
                source.load($id).await
            }

            #[cached(skip(source), ttl = TTL, expected_error = |error| *error == Error::NotFound, $($options)*)]
            async fn borrowing(source: &Source, $id: u64) -> Result<u64, Error> {
                source.load($id).await
            }

            #[tokio::test(start_paused = true)]
            async fn each_report_has_the_numbers_of_the_callers_and_the_source() {
                let borrows: Call = |source, id| async move { borrowing(&source, id).await }.boxed();
                check(owning::NAME, |source, id| owning(source, id).boxed(), owning::stats).await;
                check(borrowing::NAME, borrows, borrowing::stats).await;
            }
        }
    )*};
}

forms! { id;
    plain(),
    conditional(when = id != 0),
    cached_errors(errors = "1s"),
    timeouts(load_timeout = "5s", wait_timeout = "2s"),
    without_hedges(hedge = false),
    refresh_ahead(refresh_ahead = "3s"),
    stale_while_revalidate(stale_while_revalidate = "1h"),
    stale_on_error(stale_on_error = "1h"),
    back_off(stale_on_error = "1h", retry_after = "20s", load_timeout = "5s"),
    soft_timeout(stale_on_error = "1h", soft_timeout = "200ms", adopt = "clone"),
}

/// Makes one call, whose caller gives up after `patience`.
async fn ask(source: Source, call: BoxFuture<'static, Answer>, patience: Duration) {
    let began = now();
    source.note(|seen| seen.calls += 1);
    let answer = timeout(patience, std::panic::AssertUnwindSafe(call).catch_unwind()).await;
    let is_immediate = now() == began;
    let is_stale = matches!(answer, Ok(Ok(Ok(loaded))) if now() - loaded >= 10_000);
    source.note(|seen| {
        seen.immediate += u64::from(is_immediate);
        seen.stale += u64::from(is_stale);
        seen.stale_at_once += u64::from(is_stale && is_immediate);
    });
}

/// Runs for less than the 15 minutes that the live page shows.
async fn live_through_all_weathers(call: Call) -> Seen {
    use Weather::{Fails, Fair, Hangs, NotFound, Panics, Slow};
    let source = Source::default();
    let mut random = fastrand::Rng::with_seed(7);
    let mut callers = Vec::new();
    for weather in [Fair, Slow, Fails, Fair, NotFound, Panics, Fair, Hangs, Fair] {
        source.note(|seen| seen.weather = weather);
        for _ in 0..80 {
            let patience = [100 * MS, 1_000 * MS, 8_000 * MS][random.usize(..3)];
            let call = ask(source.clone(), call(source.clone(), random.u64(..3)), patience);
            callers.push(tokio::spawn(call));
            // A write during a slow load makes that load useless for later callers.
            if matches!(weather, Slow) && random.usize(..10) == 0 {
                Runtime::current().default_cache().flush().fire();
            }
            sleep([7, 13, 701, 1_009][random.usize(..4)] * MS).await;
        }
    }
    join_all(callers).await;
    // The last loads without a caller end after a minute.
    sleep(70_000 * MS).await;
    source.note(|seen| *seen)
}

/// The sum of a function's series of a metric. A histogram gives its count.
fn sum(samples: &[Sample], function: &str, metric: &str, label: Option<(&str, &str)>) -> f64 {
    let is_meant = |sample: &&Sample| {
        sample.metric == metric
            && sample.labels.get("function") == Some(function)
            && label.is_none_or(|(name, value)| sample.labels.get(name) == Some(value))
    };
    let number = |sample: &Sample| match &sample.value {
        Value::Counter(count) => *count,
        Value::Histogram(buckets) => buckets.last().unwrap().count,
        other => panic!("{metric} is {other:?}"),
    };
    samples.iter().filter(is_meant).map(number).sum()
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the metrics are counts")]
async fn check(name: &str, call: Call, stats: fn() -> CacheStats) {
    let runtime = Runtime::builder().cache(HydraCache::local().clock(TokioClock::new())).build().unwrap();
    let _scope = runtime.enter();
    let client = Client::new();
    let insight = Insight::start(&runtime.clone().into());
    let seen = live_through_all_weathers(call).await;
    assert!(seen.values > 0 && seen.errors > 0 && seen.not_found > 0 && seen.panics > 0, "{seen:?}");

    let stats = stats();
    let samples = scrape(&client).await;
    let row = client.get(&format!("/functions/{name}")).await;
    let activities = insight.activities();
    let metric = |metric, label| sum(&samples, name, metric, label) as u64;
    let gets = |result| metric("hydracache_gets_total", Some(("result", result)));
    let loads = |outcome| metric("hydracache_loads_total", Some(("outcome", outcome)));
    let page = |field: &str| row[field].as_u64().unwrap();
    let activity = |wanted: &[&str]| -> u64 {
        let found = activities.iter().filter(|it| it.function == name && wanted.contains(&it.activity));
        found.map(|it| it.count).sum()
    };

    let finished = seen.values + seen.errors + seen.not_found + seen.panics;
    // The source cannot tell a timeout from a cancellation.
    let timeouts = stats.load_timeouts;
    let failures = seen.errors + seen.panics + timeouts;
    let mut rows = vec![
        ("stats: requests", stats.requests() + stats.bypassed, seen.calls),
        ("stats: stale answers at once", stats.stale_served, seen.stale_at_once),
        ("stats: loads", stats.loads + stats.bypassed, seen.loads),
        ("metrics: calls", metric("hydracache_gets_total", None), seen.calls),
        ("metrics: stale answers", metric("hydracache_stale_served_total", None), seen.stale),
        (
            "metrics: reasons",
            metric("hydracache_misses_total", None),
            gets("miss") + gets("join") + gets("bypass"),
        ),
        ("metrics: hits", gets("hit") + gets("stale"), seen.immediate),
        ("page: calls", page("calls"), seen.calls),
        ("page: hits", page("hits"), gets("hit") + gets("stale")),
        ("page: misses", page("misses"), seen.calls - page("hits")),
        ("page: loads", page("loads"), seen.loads),
        ("OpenTelemetry: calls", activity(&["cache.hit", "cache.stale", "cache.miss"]), seen.calls),
    ];
    // The cache does not see how a call that bypasses it ends.
    if gets("bypass") == 0 {
        rows.extend([
            ("stats: failures", stats.load_failures, seen.errors + seen.not_found),
            ("stats: expected errors", stats.expected_errors, seen.not_found),
            ("stats: panics", stats.load_panics, seen.panics),
            ("stats: cancelled", stats.cancelled + timeouts, seen.loads - finished),
            ("metrics: failed loads", loads("failed"), failures),
            ("metrics: other loads", loads("other"), seen.values + seen.not_found),
            (
                "metrics: load times",
                metric("hydracache_load_duration_seconds", None),
                finished + timeouts - seen.panics,
            ),
            ("page: failures", page("load_failures"), failures),
            ("OpenTelemetry: failed loads", activity(&["cache.error"]), failures),
            ("OpenTelemetry: other loads", activity(&["cache.ok"]), seen.values + seen.not_found),
        ]);
    }
    rows.retain(|(_, reported, counted)| reported != counted);
    assert!(rows.is_empty(), "{name}, as (what, reported, counted): {rows:?}");
}
