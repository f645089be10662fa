//! The metrics for Prometheus, read by an independent parser.

#![allow(clippy::float_cmp, reason = "the numbers are whole")]

use std::collections::HashSet;
use std::time::Duration;

use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use hydracache::testing::ManualClock;
use hydracache::{CacheOptions, HydraCache};
use hydracache_runtime::insight::Insight;
use prometheus_parse::{Sample, Scrape, Value};

use super::client::{Client, Shelf, Shop, change_price, price};

pub(crate) async fn scrape(client: &Client) -> Vec<Sample> {
    let (_, text) = client.get_text("/metrics").await;
    // The parser leaves out lines that it does not understand.
    // It makes one sample of all buckets of a histogram.
    let lines = text
        .lines()
        .filter(|line| !line.starts_with('#') && (!line.contains("_bucket") || line.contains("+Inf")));
    let samples = Scrape::parse(text.lines().map(|line| Ok(line.to_owned()))).unwrap().samples;
    assert_eq!(samples.len(), lines.count(), "{text}");
    samples
}

fn number(samples: &[Sample], metric: &str, labels: &[(&str, &str)]) -> f64 {
    let is_meant = |sample: &&Sample| {
        sample.metric == metric && labels.iter().all(|(name, value)| sample.labels.get(name) == Some(value))
    };
    let found: Vec<_> = samples.iter().filter(is_meant).collect();
    assert_eq!(found.len(), 1, "{metric} {labels:?}: {found:?}");
    match &found[0].value {
        Value::Counter(value) | Value::Gauge(value) => *value,
        Value::Histogram(buckets) => buckets.last().unwrap().count,
        other => panic!("{metric} is {other:?}"),
    }
}

#[tokio::test]
async fn the_numbers_are_those_of_the_calls() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for _ in 0..3 {
                for id in 0..5 {
                    let _ = price(&shop, id).await;
                }
            }
            change_price(1).await.unwrap();
            price(&shop, 1).await.unwrap();
            let samples = scrape(&client).await;
            let function = ("function", "shop.price");
            let of_function =
                |metric: &str, label| number(&samples, metric, &[function, ("cache", "main"), label]);
            assert_eq!(of_function("hydracache_gets_total", ("result", "hit")), 8.0);
            assert_eq!(of_function("hydracache_gets_total", ("result", "miss")), 8.0);
            assert_eq!(of_function("hydracache_misses_total", ("reason", "first")), 5.0);
            assert_eq!(of_function("hydracache_misses_total", ("reason", "error")), 2.0);
            assert_eq!(of_function("hydracache_misses_total", ("reason", "invalidated")), 1.0);
            assert_eq!(of_function("hydracache_loads_total", ("outcome", "failed")), 3.0);
            assert_eq!(number(&samples, "hydracache_load_duration_seconds", &[function]), 8.0);
            assert_eq!(number(&samples, "hydracache_entries", &[("cache", "main")]), 4.0);
        })
        .await;
}

#[tokio::test]
async fn names_with_special_characters_are_escaped() {
    let name = "a \"cache\"\\\nof two lines";
    let cache = HydraCache::local().build();
    cache.put("a", 1_u64, CacheOptions::new()).await.unwrap();
    let client = Client::of(HydraCacheActuator::new(HydraCacheRegistry::new().with_cache(name, cache)));
    let (_, text) = client.get_text("/metrics").await;
    assert!(text.contains(r#"hydracache_entries{cache="a \"cache\"\\\nof two lines"} 1"#), "{text}");
}

#[tokio::test]
async fn the_dashboard_uses_metrics_that_exist() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            price(&shop, 1).await.unwrap();
            let known: HashSet<String> = client
                .get_text("/metrics")
                .await
                .1
                .lines()
                .filter_map(|line| Some(line.strip_prefix("# TYPE ")?.split(' ').next()?.to_owned()))
                .collect();
            let dashboard = client.get_text("/grafana.json").await.1;
            serde_json::from_str::<serde_json::Value>(&dashboard).unwrap();
            let is_part = |c: char| c.is_ascii_alphanumeric() || c == '_';
            let used: HashSet<&str> =
                dashboard.split(|c| !is_part(c)).filter(|word| word.starts_with("hydracache_")).collect();
            assert!(used.len() > 5, "{used:?}");
            for metric in used {
                let family =
                    metric.trim_end_matches("_bucket").trim_end_matches("_sum").trim_end_matches("_count");
                assert!(known.contains(metric) || known.contains(family), "{metric} is not in {known:?}");
            }
        })
        .await;
}

#[hydracache::cached(name = "metrics.page", skip(cache, clock), cache = cache)]
fn page(cache: &HydraCache, clock: &ManualClock, id: u8) -> u8 {
    clock.advance(Duration::from_millis(150));
    id
}

/// The samples after 100 loads of 150 ms, in a cache that the call chooses.
async fn samples_of_pages(client: &Client, shelf: &Shelf) -> Vec<Sample> {
    (0..100).for_each(|id| _ = page(shelf.runtime.default_cache(), &shelf.clock, id));
    let mut samples = scrape(client).await;
    samples.retain(|sample| sample.labels.get("function") == Some("metrics.page"));
    samples
}

#[tokio::test]
async fn the_dashboard_shows_a_function_that_chooses_its_cache() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            let dashboard = client.get_text("/grafana.json").await.1;
            let mut shown = 0;
            for sample in samples_of_pages(&client, &shelf).await {
                assert_eq!(sample.labels.get("cache").unwrap_or_default(), "");
                for selector in dashboard.split(&sample.metric).skip(1) {
                    // In Prometheus, the empty alternative matches a series without the label.
                    let matcher = selector.split_once('{').unwrap().1;
                    assert!(matcher.starts_with(r#"cache=~\"$cache|\""#), "{}", sample.metric);
                    shown += 1;
                }
            }
            assert!(shown >= 6, "{shown}");
        })
        .await;
}

#[tokio::test]
async fn a_percentile_from_the_buckets_is_less_than_twice_the_load_time() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            let samples = samples_of_pages(&client, &shelf).await;
            let is_histogram = |sample: &&Sample| sample.metric == "hydracache_load_duration_seconds";
            let Value::Histogram(buckets) = &samples.iter().find(is_histogram).unwrap().value else {
                panic!()
            };
            let limit = buckets.iter().find(|bucket| bucket.count >= 95.0).unwrap().less_than;
            assert!((0.15..0.3).contains(&limit), "{limit}");
            for exponent in (13..=35).step_by(2) {
                let earlier = 2_f64.powi(exponent) / 1e9;
                assert!(buckets.iter().any(|bucket| bucket.less_than == earlier), "{earlier} is gone");
            }
        })
        .await;
}

#[hydracache::cached(
    name = "metrics.stock",
    key = "in_stock:{id}",
    ttl = "1m",
    stale_while_revalidate = "1h"
)]
async fn stock(id: u8) -> u8 {
    id
}

#[tokio::test]
async fn a_used_up_budget_is_counted_and_shown() {
    let (shelf, minute) = (Shelf::new(100), Duration::from_mins(1));
    let read_all = async || {
        for id in 0..10 {
            stock(id).await;
        }
    };
    shelf
        .with(async |client| {
            read_all().await;
            shelf.wait(2 * minute);
            read_all().await;
            // The queued refreshes start later than their values live.
            shelf.wait(2 * minute);
            tokio::task::yield_now().await;
            let (_, metrics) = client.get_text("/metrics").await;
            assert!(
                metrics
                    .contains(r#"hydracache_deferred_loads_total{cache="main",function="metrics.stock"} 6"#),
                "{metrics}"
            );
            assert!(client.get_text("/health").await.1.contains("raise `max_extra_loads`"));
        })
        .await;
}

/// Calls three functions with the same default name: once, twice and three times.
fn call_namesakes() {
    {
        #[hydracache::cached]
        fn solve() -> u8 {
            1
        }
        solve();
    }
    {
        #[hydracache::cached]
        fn solve() -> u8 {
            2
        }
        assert_eq!([solve(), solve()], [2; 2]);
    }
    {
        #[hydracache::cached]
        fn solve() -> u8 {
            3
        }
        assert_eq!([solve(), solve(), solve()], [3; 3]);
    }
}

#[hydracache::cached(name = "actuator::metrics::solve-2")]
fn named_like_a_namesake() -> u8 {
    4
}

#[tokio::test]
async fn functions_with_the_same_name_have_series_of_their_own() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            let insight = Insight::start(&shelf.runtime.clone().into());
            call_namesakes();
            named_like_a_namesake();
            let (_, text) = client.get_text("/metrics").await;
            let mut seen = HashSet::new();
            for line in text.lines().filter(|line| !line.starts_with('#')) {
                assert!(seen.insert(line.rsplit_once(' ').unwrap().0), "twice: {line}");
            }
            let samples = scrape(&client).await;
            let (activities, times) = (insight.activities(), insight.load_times_of_all());
            for (suffix, hits) in [("", 0.0), ("-2", 0.0), ("-3", 1.0), ("-4", 2.0)] {
                let name = format!("actuator::metrics::solve{suffix}");
                let labels = [("function", name.as_str()), ("result", "hit")];
                assert_eq!(number(&samples, "hydracache_gets_total", &labels), hits, "{name}");
                // The other exports read these two lists.
                assert_eq!(times.iter().filter(|times| times.function == name).count(), 1);
                let named = activities.iter().filter(|activity| activity.function == name);
                assert_eq!(named.filter(|activity| activity.activity == "cache.hit").count(), 1);
            }
        })
        .await;
}
