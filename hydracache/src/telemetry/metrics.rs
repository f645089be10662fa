//! The numbers for the crate `metrics`.

use std::collections::HashSet;

use hydracache_runtime::HydraCacheRegistry;
use hydracache_runtime::insight::{Insight, Kind, Sample};
use metrics::Label;

use super::Export;
use super::load_times::Exported;

/// Passes all numbers on to the recorder of the crate [metrics](https://docs.rs/metrics), and so to its
/// exporters.
///
/// The recorder must be one for `metrics` 0.25. With another version, nothing is exported. The audit's
/// histogram, `hydracache_audit_outdated_age_seconds`, is never exported.
///
/// Names and labels are those of the [actuator](crate::actuator)'s route `/metrics`. A recorder cannot
/// remove a series, so a gauge that leaves that route, such as that of a node that has returned, is set to 0.
///
/// ```
/// use hydracache::{Runtime, telemetry};
///
/// // After you have installed a recorder, for example `metrics_exporter_prometheus::PrometheusBuilder::new().install()?`
/// let export = telemetry::export_metrics(Runtime::current());
/// # drop(export);
/// ```
pub fn export_metrics(registry: impl Into<HydraCacheRegistry>) -> Export {
    let insight = Insight::start(&registry.into());
    let (mut loads, mut writes) = (Exported::default(), Exported::default());
    let mut gauges = HashSet::new();
    Export::start(move || {
        export_numbers(&insight, &mut gauges);
        export_times(&insight, &mut loads, &mut writes);
    })
}

/// The name and the labels of a gauge.
type Gauge = (&'static str, Vec<Label>);

/// `gauges` are those of the last export.
fn export_numbers(insight: &Insight, gauges: &mut HashSet<Gauge>) {
    let mut present = HashSet::new();
    for family in insight.measurements() {
        for Sample { labels, value, .. } in family.samples {
            let labels: Vec<_> = labels.into_iter().map(|(name, value)| Label::new(name, value)).collect();
            match family.kind {
                #[allow(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "a counter is a whole number"
                )]
                Kind::Counter => metrics::counter!(family.name, labels).absolute(value as u64),
                Kind::Gauge => {
                    present.insert((family.name, labels.clone()));
                    metrics::gauge!(family.name, labels).set(value);
                }
                Kind::Histogram => {}
            }
        }
    }
    for (name, labels) in gauges.difference(&present) {
        metrics::gauge!(*name, labels.clone()).set(0.0);
    }
    *gauges = present;
}

fn export_times(insight: &Insight, loads: &mut Exported, writes: &mut Exported) {
    loads.new_times(insight.load_times_of_all(), |cache, function, seconds, count| {
        let labels = vec![Label::new("cache", cache.to_owned()), Label::new("function", function.to_owned())];
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        metrics::histogram!("hydracache_load_duration_seconds", labels).record_many(seconds, count);
    });
    writes.new_times(insight.write_waits_of_all(), |cache, _, seconds, count| {
        let labels = vec![Label::new("cache", cache.to_owned())];
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        metrics::histogram!("hydracache_write_wait_seconds", labels).record_many(seconds, count);
    });
}
