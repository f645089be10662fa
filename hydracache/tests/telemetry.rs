//! The numbers and spans arrive in other monitoring libraries.

#![allow(clippy::unwrap_used, reason = "a test may unwrap")]
#![allow(clippy::float_cmp, reason = "the numbers are whole")]

use std::collections::BTreeMap;

use hydracache::{HydraCache, Runtime, cached, telemetry};
use hydracache_runtime::insight::{Activity, Insight, Kind};
use metrics_util::MetricKind;
use metrics_util::debugging::{DebugValue, DebuggingRecorder};
use opentelemetry::Value;
use opentelemetry::metrics::MeterProvider;
use opentelemetry::trace::{Status, TracerProvider};
use opentelemetry_sdk::metrics::data::{AggregatedMetrics, MetricData};
use opentelemetry_sdk::metrics::{InMemoryMetricExporter, PeriodicReader, SdkMeterProvider};
use opentelemetry_sdk::trace::{InMemorySpanExporter, SdkTracerProvider};
use tracing_subscriber::layer::SubscriberExt;

#[cached(name = "telemetry.price", key = "{id}")]
fn price(id: u64) -> Result<u64, String> {
    if id == 0 { Err("sold out".to_owned()) } else { Ok(100 + id) }
}

/// Three hits, two loads that succeed and one that fails.
fn use_the_cache(runtime: &Runtime) {
    runtime.sync_scope(|| {
        for id in [1, 2, 1, 1, 2, 0] {
            let _ = price(id);
        }
    });
}

fn runtime() -> Runtime {
    Runtime::builder().cache(HydraCache::local()).build().unwrap()
}

#[test]
fn the_crate_metrics_gets_the_wait_of_each_write_once() {
    let cache = HydraCache::local().invalidation_bus(hydracache::bus::InMemoryInvalidationBus::default());
    let (runtime, recorder) = (Runtime::builder().cache(cache).build().unwrap(), DebuggingRecorder::new());
    let export = telemetry::export_metrics(runtime.clone());
    runtime.default_cache().invalidate_tag("prices").wait_blocking().unwrap();
    metrics::with_local_recorder(&recorder, || (export.flush(), export.flush()));
    let all = recorder.snapshotter().snapshot().into_vec();
    let (.., waits) =
        all.iter().find(|(key, ..)| key.key().name() == "hydracache_write_wait_seconds").unwrap();
    assert!(matches!(waits, DebugValue::Histogram(times) if times.len() == 1), "{waits:?}");
}

#[test]
fn the_crate_metrics() {
    let (runtime, recorder) = (runtime(), DebuggingRecorder::new());
    let export = telemetry::export_metrics(runtime.clone());
    use_the_cache(&runtime);
    metrics::with_local_recorder(&recorder, || {
        export.flush();
        export.flush();
    });
    let mut found = BTreeMap::new();
    for (key, _, _, value) in recorder.snapshotter().snapshot().into_vec() {
        let (kind, key) = key.into_parts();
        let labels: Vec<_> = key.labels().map(|label| format!("{}={}", label.key(), label.value())).collect();
        if labels.iter().any(|label| label == "function=telemetry.price") || labels == ["cache=default"] {
            found.insert(format!("{}{{{}}}", key.name(), labels.join(",")), (kind, value));
        }
    }
    let of_function = "cache=default,function=telemetry.price";
    let counter = |name: &str, label: &str| match &found[&format!("{name}{{{of_function},{label}}}")] {
        (MetricKind::Counter, DebugValue::Counter(value)) => *value,
        other => panic!("{name} is {other:?}"),
    };
    assert_eq!(counter("hydracache_gets_total", "result=hit"), 3);
    assert_eq!(counter("hydracache_misses_total", "reason=first"), 3);
    assert_eq!(counter("hydracache_loads_total", "outcome=failed"), 1);
    let times = &found[&format!("hydracache_load_duration_seconds{{{of_function}}}")].1;
    assert!(matches!(times, DebugValue::Histogram(times) if times.len() == 3), "each load once: {times:?}");
    std::assert_matches!(found["hydracache_entries{cache=default}"].1, DebugValue::Gauge(entries) if *entries == 2.0);
}

#[test]
fn opentelemetry_metrics() {
    let (runtime, exporter) = (runtime(), InMemoryMetricExporter::default());
    let provider =
        SdkMeterProvider::builder().with_reader(PeriodicReader::builder(exporter.clone()).build()).build();
    let export = telemetry::observe_with(runtime.clone(), &provider.meter("hydracache"));
    use_the_cache(&runtime);
    export.flush();
    provider.force_flush().unwrap();
    let mut found = BTreeMap::new();
    for metric in exporter
        .get_finished_metrics()
        .unwrap()
        .iter()
        .flat_map(|all| all.scope_metrics())
        .flat_map(|scope| scope.metrics())
    {
        match metric.data() {
            AggregatedMetrics::U64(MetricData::Sum(sum)) => {
                for point in sum.data_points() {
                    let attributes: BTreeMap<_, _> =
                        point.attributes().map(|pair| (pair.key.as_str(), pair.value.to_string())).collect();
                    found.insert(
                        format!("{} {}", attributes["cache.function"], attributes["cache.activity"]),
                        point.value(),
                    );
                }
            }
            AggregatedMetrics::U64(MetricData::Gauge(gauge)) => {
                found.insert(metric.name().to_owned(), gauge.data_points().next().unwrap().value());
            }
            AggregatedMetrics::F64(MetricData::Histogram(times)) => {
                assert!(
                    times
                        .data_points()
                        .all(|point| point.bounds().filter(|seconds| *seconds < 1.0).count() > 8)
                );
                found.insert(metric.name().to_owned(), times.data_points().map(|point| point.count()).sum());
            }
            other => panic!("{}: {other:?}", metric.name()),
        }
    }
    for (name, value) in [
        ("telemetry.price cache.hit", 3),
        ("telemetry.price cache.miss", 3),
        ("telemetry.price cache.ok", 2),
        ("telemetry.price cache.error", 1),
        ("cache.operation.duration", 3),
        ("cache.size", 2),
    ] {
        assert_eq!(found.get(name), Some(&value), "{name} in {found:?}");
    }
}

#[test]
fn each_load_is_an_opentelemetry_span() {
    let (runtime, exporter) = (runtime(), InMemorySpanExporter::default());
    let provider = SdkTracerProvider::builder().with_simple_exporter(exporter.clone()).build();
    let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("test"));
    tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || use_the_cache(&runtime));
    let spans = exporter.get_finished_spans().unwrap();
    assert_eq!(spans.len(), 3, "hits have no span");
    for span in &spans {
        assert_eq!(span.name, "cache.load");
        let attribute = |name: &str| {
            span.attributes.iter().find(|pair| pair.key.as_str() == name).map(|pair| pair.value.clone())
        };
        assert_eq!(attribute("cache.name"), Some(Value::from("default")));
        assert_eq!(attribute("cache.namespace"), Some(Value::from("telemetry.price@0")));
    }
    let failed = spans.iter().filter(|span| matches!(span.status, Status::Error { .. })).count();
    assert_eq!(failed, 1);
}

#[test]
fn the_histogram_of_opentelemetry_has_every_load_and_counts_have_annotations_as_units() {
    let (runtime, exporter) = (runtime(), InMemoryMetricExporter::default());
    let provider =
        SdkMeterProvider::builder().with_reader(PeriodicReader::builder(exporter.clone()).build()).build();
    let export = telemetry::observe_with(runtime.clone(), &provider.meter("hydracache"));
    runtime.sync_scope(|| (1..=30_000).for_each(|id| drop(price(id))));
    export.flush();
    provider.force_flush().unwrap();
    let all = exporter.get_finished_metrics().unwrap();
    let metrics = all.last().unwrap().scope_metrics().flat_map(|scope| scope.metrics());
    let found = metrics.map(|metric| match metric.data() {
        AggregatedMetrics::F64(MetricData::Histogram(times)) => {
            (metric.unit(), times.data_points().map(|point| point.count()).sum())
        }
        _ => (metric.unit(), 0),
    });
    assert_eq!(found.collect::<BTreeMap<_, u64>>(), [("s", 30_000), ("{entry}", 0), ("{event}", 0)].into());
}

/// Ends in the way that its id chooses, after one poll.
#[cached(name = "telemetry.fate", tags = ["fates"])]
async fn fate(id: u64) -> Result<u64, String> {
    tokio::task::yield_now().await;
    match id % 3 {
        0 => Ok(id),
        1 => Err("sold out".to_owned()),
        _ => std::panic::resume_unwind(Box::new("on purpose")),
    }
}

/// All numbers that a monitoring system takes for a reset if they fall.
fn counters(insight: &Insight) -> BTreeMap<String, f64> {
    let mut all = BTreeMap::new();
    for family in insight.measurements().into_iter().filter(|family| family.kind != Kind::Gauge) {
        for sample in family.samples {
            let name = format!("{}{:?}", family.name, sample.labels);
            let count = |count| f64::from(u32::try_from(count).unwrap());
            all.extend(
                sample.buckets.into_iter().map(|(limit, number)| (format!("{name} {limit}"), count(number))),
            );
            all.insert(name, sample.value);
        }
    }
    let count = |one: Activity| {
        (
            format!("{} {} {}", one.cache, one.function, one.activity),
            f64::from(u32::try_from(one.count).unwrap()),
        )
    };
    all.extend(insight.activities().into_iter().map(count));
    all
}

#[tokio::test]
async fn no_counter_ever_falls() {
    let runtime = Runtime::builder().cache(HydraCache::local().max_capacity(4)).build().unwrap();
    let insight = Insight::start(&runtime.clone().into());
    let mut before = counters(&insight);
    for round in 0..40 {
        let calls: Vec<_> = (0..4).map(|id| tokio::spawn(runtime.scope(fate(round / 2 + id)))).collect();
        for step in 0..4 {
            tokio::task::yield_now().await;
            match (step, round % 5) {
                (0, 1) => calls[0].abort(),
                (0, 2) => runtime.default_cache().invalidate_tag("fates").fire(),
                (2, 3) => runtime.default_cache().flush().fire(),
                _ => {}
            }
            let now = counters(&insight);
            let fallen: Vec<_> = before.iter().filter(|(name, value)| now.get(*name) < Some(value)).collect();
            assert!(fallen.is_empty(), "round {round}: {fallen:?}");
            before = now;
        }
    }
    let stats = runtime.default_cache().stats();
    assert!(stats.hits > 0 && stats.load_failures > 0 && stats.load_panics > 0, "{stats:?}");
}

#[test]
fn memoized_functions_have_their_own_instruments() {
    #[hydracache::memoize(max_capacity = 1)]
    fn square(n: u64) -> u64 {
        n * n
    }
    let exporter = InMemoryMetricExporter::default();
    let reader = PeriodicReader::builder(exporter.clone()).build();
    let provider = SdkMeterProvider::builder().with_reader(reader).build();
    let _export = telemetry::observe_with(runtime(), &provider.meter("test"));
    assert_eq!([1, 2, 3, 3, 3, 3, 3].map(square), [1, 4, 9, 9, 9, 9, 9]);
    provider.force_flush().unwrap();

    let mut found = BTreeMap::new();
    let exports = exporter.get_finished_metrics().unwrap();
    for metric in exports.last().unwrap().scope_metrics().flat_map(|scope| scope.metrics()) {
        match (metric.name(), metric.data()) {
            ("cache.memoized.event.count", AggregatedMetrics::U64(MetricData::Sum(events))) => {
                for point in events.data_points() {
                    let activity = point.attributes().find(|pair| pair.key.as_str() == "cache.activity");
                    found.insert(activity.unwrap().value.to_string(), point.value());
                }
            }
            ("cache.memoized.size", AggregatedMetrics::U64(MetricData::Gauge(sizes))) => {
                found.extend(sizes.data_points().map(|point| ("size".to_owned(), point.value())));
            }
            _ => assert!(!format!("{metric:?}").contains("square"), "{metric:?}"),
        }
    }
    let expected = [("cache.hit", 4), ("cache.load", 3), ("cache.evicted", 2), ("size", 1)];
    assert_eq!(found, expected.map(|(name, value)| (name.to_owned(), value)).into());
}

#[cached]
fn unnamed() {}

#[test]
fn a_span_shows_the_path_of_a_function_without_escapes() {
    let (runtime, exporter) = (runtime(), InMemorySpanExporter::default());
    let provider = SdkTracerProvider::builder().with_simple_exporter(exporter.clone()).build();
    let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("test"));
    tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), || {
        runtime.sync_scope(unnamed);
    });
    let span = exporter.get_finished_spans().unwrap().remove(0);
    assert!(span.attributes.iter().any(|pair| pair.value == Value::from("telemetry::unnamed@0")), "{span:?}");
}
