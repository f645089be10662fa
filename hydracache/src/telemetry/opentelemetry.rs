//! The numbers for OpenTelemetry.

use std::sync::Arc;

use hydracache_runtime::HydraCacheRegistry;
use hydracache_runtime::insight::{Activity, Insight};
use opentelemetry::KeyValue;
use opentelemetry::metrics::Meter;

use super::Export;
use super::load_times::Exported;

/// Reports calls, loads, invalidations and sizes to an OpenTelemetry meter.
///
/// The provider must be one for `opentelemetry` 0.33. A global one of another version gets nothing.
///
/// The health of a second tier, a bus or a cluster is not among them. To alert on that, let your collector
/// scrape the route `/metrics` of the [actuator](crate::actuator).
///
/// | instrument | kind | unit | attributes |
/// |---|---|---|---|
/// | `cache.event.count` | counter | `{event}` | `cache.name`, `cache.function`, `cache.operation`, `cache.activity` |
/// | `cache.operation.duration` | histogram | `s` | `cache.name`, `cache.function`, `cache.operation` = `cache.load`, or `cache.invalidate` for the wait of a write |
/// | `cache.size` | gauge | `{entry}` | `cache.name` |
/// | `cache.memoized.event.count` | counter | `{event}` | `cache.function`, `cache.activity` = `cache.hit`, `cache.load` or `cache.evicted` |
/// | `cache.memoized.size` | gauge | `{entry}` | `cache.function` |
///
/// Activities of the operation `cache.get`: `cache.hit`, `cache.miss`, `cache.stale`. Of `cache.load`:
/// `cache.ok`, `cache.error`. Of `cache.invalidate`: `cache.invalidated`. The durations are off by at most an
/// eighth.
///
/// ```
/// use hydracache::{Runtime, telemetry};
///
/// let export = telemetry::observe_with(Runtime::current(), &opentelemetry::global::meter("hydracache"));
/// # drop(export);
/// ```
pub fn observe_with(registry: impl Into<HydraCacheRegistry>, meter: &Meter) -> Export {
    let insight = Insight::start(&registry.into());
    observe_memoized(&insight, meter);
    // The meter keeps the callbacks. They must not keep the caches alive after the export stops.
    let (events, sizes) = (Arc::downgrade(&insight), Arc::downgrade(&insight));
    let _ = meter
        .u64_observable_counter("cache.event.count")
        .with_unit("{event}")
        .with_description("Cache operations, by activity")
        .with_callback(move |observer| {
            for Activity { cache, function, operation, activity, count } in
                events.upgrade().iter().flat_map(|insight| insight.activities())
            {
                observer.observe(
                    count,
                    &[
                        KeyValue::new("cache.name", cache),
                        KeyValue::new("cache.function", function),
                        KeyValue::new("cache.operation", operation),
                        KeyValue::new("cache.activity", activity),
                    ],
                );
            }
        })
        .build();
    let _ = meter
        .u64_observable_gauge("cache.size")
        .with_unit("{entry}")
        .with_description("Entries in the cache")
        .with_callback(move |observer| {
            for (cache, entries) in sizes.upgrade().iter().flat_map(|insight| insight.sizes()) {
                observer.observe(entries, &[KeyValue::new("cache.name", cache)]);
            }
        })
        .build();
    let durations = meter
        .f64_histogram("cache.operation.duration")
        .with_unit("s")
        // The default ones are meant for milliseconds, and begin at 5.
        .with_boundaries(vec![
            0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0,
            30.0,
        ])
        .with_description("How long loads took, and how long writes waited for their confirmation")
        .build();
    let (mut loads, mut writes) = (Exported::default(), Exported::default());
    Export::start(move || {
        loads.new_times(insight.load_times_of_all(), |cache, function, seconds, count| {
            let attributes = [
                KeyValue::new("cache.name", cache.to_owned()),
                KeyValue::new("cache.function", function.to_owned()),
                KeyValue::new("cache.operation", "cache.load"),
            ];
            // OpenTelemetry takes the values one by one.
            (0..count).for_each(|_| durations.record(seconds, &attributes));
        });
        writes.new_times(insight.write_waits_of_all(), |cache, _, seconds, count| {
            let attributes = [
                KeyValue::new("cache.name", cache.to_owned()),
                KeyValue::new("cache.operation", "cache.invalidate"),
            ];
            (0..count).for_each(|_| durations.record(seconds, &attributes));
        });
    })
}

/// Memoized functions have their own instruments, so that sums over the caches do not include them.
fn observe_memoized(insight: &Arc<Insight>, meter: &Meter) {
    let events = Arc::downgrade(insight);
    let _ = meter
        .u64_observable_counter("cache.memoized.event.count")
        .with_unit("{event}")
        .with_description("Hits, loads and evictions of memoized functions")
        .with_callback(move |observer| {
            for function in events.upgrade().iter().flat_map(|insight| insight.memoized()) {
                let name = KeyValue::new("cache.function", function.name);
                for (activity, count) in [
                    ("cache.hit", function.hits),
                    ("cache.load", function.loads),
                    ("cache.evicted", function.evictions),
                ] {
                    observer.observe(count, &[name.clone(), KeyValue::new("cache.activity", activity)]);
                }
            }
        })
        .build();
    let sizes = Arc::downgrade(insight);
    let _ = meter
        .u64_observable_gauge("cache.memoized.size")
        .with_unit("{entry}")
        .with_description("Entries of memoized functions")
        .with_callback(move |observer| {
            for function in sizes.upgrade().iter().flat_map(|insight| insight.memoized()) {
                observer.observe(function.entries, &[KeyValue::new("cache.function", function.name)]);
            }
        })
        .build();
}
