//! The numbers of all caches and functions for monitoring systems: counters, gauges and histograms.
//!
//! The names and labels are fixed. Labels contain names of caches and functions, which are known at start-up,
//! and never keys.

use std::collections::{HashMap, HashSet};

use super::numbers::float;
use super::subject::Subject;
use super::totals::Totals;
use super::{Insight, Watched};
use crate::event::{CacheStats, Count, Durations, MissReason};

/// Measurements of one kind.
#[derive(Debug)]
pub struct Family {
    /// The name, as Prometheus spells it.
    pub name: &'static str,
    /// One sentence.
    pub help: &'static str,
    /// How the numbers behave.
    pub kind: Kind,
    /// The numbers.
    pub samples: Vec<Sample>,
}

/// How the samples of a metric behave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// They only rise.
    Counter,
    /// They rise and fall.
    Gauge,
    /// Each sample is a distribution.
    Histogram,
}

/// One number, or one distribution.
#[derive(Debug)]
pub struct Sample {
    /// Names and values.
    pub labels: Vec<(&'static str, String)>,
    /// The number. For a histogram the sum.
    pub value: f64,
    /// For a histogram: upper limits in seconds and the number of values up to them. The last limit is
    /// infinite.
    pub buckets: Vec<(f64, u64)>,
}

/// How long the loads of a function took since the start.
#[derive(Debug)]
pub struct LoadTimes {
    pub cache: String,
    pub function: String,
    /// Times in seconds, and how many loads took about that long. Always the same times.
    pub times: Vec<(f64, u64)>,
}

impl LoadTimes {
    pub(super) fn new((cache, function): (String, String), durations: &Durations) -> Self {
        let times = durations.histogram().middles().map(|(nanos, count)| (nanos / 1e9, count)).collect();
        Self { cache, function, times }
    }
}

/// How often something happened, in the terms of OpenTelemetry.
#[derive(Debug)]
pub struct Activity {
    pub cache: String,
    pub function: String,
    pub operation: &'static str,
    pub activity: &'static str,
    pub count: u64,
}

/// The limits of the buckets of load times, as powers of two in nanoseconds: from 8 microseconds to 34
/// seconds.
const LIMITS: [u32; 12] = [13, 15, 17, 19, 21, 23, 25, 27, 29, 31, 33, 35];

type Labels = Vec<(&'static str, String)>;

impl Insight {
    /// All measurements. Visits no entry: O(functions).
    pub fn measurements(&self) -> Vec<Family> {
        let mut all = self.of_functions();
        all.extend(self.of_caches());
        all.extend(self.of_tiers());
        all.extend(self.of_audits());
        all.extend(self.of_cluster());
        all
    }

    /// The load times of all functions that have loaded.
    pub fn load_times_of_all(&self) -> Vec<LoadTimes> {
        let rows = self.named_rows().into_iter();
        rows.filter_map(|(subject, names)| Some(LoadTimes::new(names, &subject.counters()?.profile()?.loads)))
            .collect()
    }

    /// Reads and loads of all functions that were called, and invalidations of all caches.
    pub fn activities(&self) -> Vec<Activity> {
        let mut all = Vec::new();
        for (subject, names) in self.named_rows() {
            let Some(counters) = subject.counters() else { continue };
            let totals = Totals::of(counters);
            let mut stats = CacheStats::default();
            counters.add_to(&mut stats);
            for (operation, activity, count) in [
                ("cache.get", "cache.hit", stats.hits),
                ("cache.get", "cache.stale", stats.stale_served),
                ("cache.get", "cache.miss", totals.misses),
                ("cache.load", "cache.ok", counters.sum(Count::LoadSuccess) + stats.bypassed),
                ("cache.load", "cache.error", totals.failures),
            ] {
                let (cache, function) = names.clone();
                all.push(Activity { cache, function, operation, activity, count });
            }
        }
        all.extend(self.caches.iter().map(|cache| {
            let stats = cache.cache.stats();
            let count = stats.key_invalidations
                + stats.tag_invalidations
                + stats.namespace_invalidations
                + stats.prefix_invalidations
                + stats.flushes;
            let (operation, activity) = ("cache.invalidate", "cache.invalidated");
            Activity { cache: cache.name.clone(), function: String::new(), operation, activity, count }
        }));
        all
    }

    /// The number of entries of each cache.
    pub fn sizes(&self) -> Vec<(String, u64)> {
        let size = |cache: &Watched| (cache.name.clone(), cache.cache.engine.memory.len() as u64);
        self.caches.iter().map(size).collect()
    }

    fn of_functions(&self) -> Vec<Family> {
        let mut gets =
            family("hydracache_gets_total", Kind::Counter, "Calls of cached functions, by result.");
        let mut misses = family("hydracache_misses_total", Kind::Counter, "Misses by reason.");
        let mut loads =
            family("hydracache_loads_total", Kind::Counter, "Finished loads from the source, by outcome.");
        let mut times = family(
            "hydracache_load_duration_seconds",
            Kind::Histogram,
            "How long loads from the source took.",
        );
        let mut stale = family(
            "hydracache_stale_served_total",
            Kind::Counter,
            "Stale values that were returned to callers.",
        );
        let mut deferred = family(
            "hydracache_deferred_loads_total",
            Kind::Counter,
            "Refreshes and hedged loads that were put off because of max_extra_loads.",
        );
        for (subject, names) in self.named_rows() {
            let counters = subject.counters();
            if subject.site().is_none() && counters.is_none_or(|counters| Totals::of(counters).calls == 0) {
                continue;
            }
            let labels = || -> Labels {
                let (cache, function) = names.clone();
                vec![("cache", cache), ("function", function)]
            };
            let with = |name, value: &str| {
                labels().into_iter().chain([(name, value.to_owned())]).collect::<Labels>()
            };
            let mut stats = CacheStats::default();
            if let Some(counters) = counters {
                counters.add_to(&mut stats);
            }
            for (result, count) in [
                ("hit", stats.hits),
                ("miss", stats.misses),
                ("join", stats.joins),
                ("stale", stats.stale_served),
                ("bypass", stats.bypassed),
            ] {
                gets.samples.push(number(with("result", result), count));
            }
            let failures = stats.load_failures + stats.load_panics + stats.load_timeouts;
            loads.samples.push(number(with("outcome", "failed"), failures));
            // Counted at their end. Loads minus failures would fall when a running load fails.
            let successes = counters.map_or(0, |counters| counters.sum(Count::LoadSuccess));
            loads.samples.push(number(with("outcome", "other"), successes));
            stale.samples.push(number(labels(), stats.stale_served + stats.stale_on_error_served));
            deferred.samples.push(number(labels(), stats.deferred_loads));
            let profile = counters.and_then(|counters| counters.profile());
            let missed = counters.map(Totals::of).unwrap_or_default();
            for reason in MissReason::ALL {
                misses.samples.push(number(with("reason", reason.name()), missed.missed_because(reason)));
            }
            if let Some(profile) = profile {
                times.samples.push(distribution(labels(), &profile.loads));
            }
        }
        vec![gets, misses, loads, times, stale, deferred]
    }

    /// The rows with their cache and function. A monitoring system refuses two series with the same labels,
    /// so further functions with the same name get `-2`, `-3` and so on, in the order of their source.
    fn named_rows(&self) -> Vec<(&Subject, (String, String))> {
        let exists = |subject: &&Subject| subject.site().is_some() || subject.counters().is_some();
        let mut rows: Vec<_> = self.subjects.iter().filter(exists).map(|row| (row, names(row))).collect();
        let original: HashSet<_> = rows.iter().map(|(_, names)| names.clone()).collect();
        if original.len() == rows.len() {
            return rows;
        }
        let mut last_numbers = HashMap::<_, usize>::new();
        for (_, names) in &mut rows {
            let number = last_numbers.entry(names.clone()).or_default();
            *number += 1;
            if *number == 1 {
                continue;
            }
            let function = names.1.clone();
            names.1 = format!("{function}-{number}");
            while original.contains(names) {
                *number += 1;
                names.1 = format!("{function}-{number}");
            }
        }
        rows
    }
}

/// The cache and the function of a row. Direct calls of a cache have no function.
fn names(subject: &Subject) -> (String, String) {
    let has_name = subject.site().is_some() || subject.query().is_some();
    let function = if has_name { subject.name().to_owned() } else { String::new() };
    (subject.cache.clone().unwrap_or_default(), function)
}

pub(super) fn family(name: &'static str, kind: Kind, help: &'static str) -> Family {
    Family { name, help, kind, samples: Vec::new() }
}

pub(super) fn number(labels: Labels, value: u64) -> Sample {
    Sample { labels, value: float(value), buckets: Vec::new() }
}

pub(super) fn distribution(labels: Labels, durations: &Durations) -> Sample {
    let (times, total) = (durations.histogram(), durations.total());
    let limit = |exponent: u32| (float(1 << exponent) / 1e9, times.below(exponent));
    let buckets = LIMITS.into_iter().map(limit).chain([(f64::INFINITY, times.count())]).collect();
    Sample { labels, value: float(total) / 1e9, buckets }
}
