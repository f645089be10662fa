//! The measurements of caches, independent of their functions.

use super::measurements::{Family, Kind, family, number};
use super::{Insight, Watched};
use crate::event::CacheStats;

/// A number that every cache has.
type Measure = (&'static str, Kind, &'static str, fn(&Watched, &CacheStats) -> u64);

const MEASURES: [Measure; 13] = [
    ("hydracache_entries", Kind::Gauge, "Entries in the cache, including expired ones.", |cache, _| {
        cache.cache.engine.memory.store().len() as u64
    }),
    ("hydracache_weight", Kind::Gauge, "The used part of the capacity: entries or bytes.", |cache, _| {
        cache.cache.engine.memory.store().weight()
    }),
    ("hydracache_capacity", Kind::Gauge, "The capacity: entries or bytes. 0 if unknown.", |cache, _| {
        cache.cache.engine.config().capacity
    }),
    (
        "hydracache_evictions_total",
        Kind::Counter,
        "Entries removed because the cache was full.",
        |_, stats| stats.evictions,
    ),
    ("hydracache_detached_loads", Kind::Gauge, "Running loads whose caller was cancelled.", |cache, _| {
        cache.cache.engine.running_detached_loads()
    }),
    ("hydracache_bus_published_total", Kind::Counter, "Invalidations that the bus accepted.", |_, stats| {
        stats.distributed_invalidations_published
    }),
    (
        "hydracache_bus_received_total",
        Kind::Counter,
        "Invalidations received from other caches.",
        |_, stats| stats.distributed_invalidations_received,
    ),
    (
        "hydracache_bus_gaps_total",
        Kind::Counter,
        "How often messages of another cache were missing.",
        |_, stats| stats.distributed_invalidation_gaps,
    ),
    (
        "hydracache_bus_flushes_total",
        Kind::Counter,
        "Flushes because missing messages could not be replayed.",
        |_, stats| stats.distributed_invalidation_flushes,
    ),
    (
        "hydracache_bus_publish_failures_total",
        Kind::Counter,
        "Failed attempts to publish. Each is retried.",
        |_, stats| stats.distributed_invalidation_publish_failures,
    ),
    ("hydracache_bus_unpublished", Kind::Gauge, "Invalidations that wait for the bus.", |cache, _| {
        cache.cache.engine.unpublished()
    }),
    ("hydracache_events_lost_total", Kind::Counter, "Events that slow subscribers lost.", |_, stats| {
        stats.event_subscriber_lag
    }),
    (
        "hydracache_stale_discards_total",
        Kind::Counter,
        "Loaded values that were outdated at once.",
        |_, stats| stats.stale_discards,
    ),
];

impl Insight {
    pub(super) fn of_caches(&self) -> Vec<Family> {
        let stats: Vec<_> = self.caches.iter().map(|cache| cache.cache.stats()).collect();
        let labels = |cache: &Watched| vec![("cache", cache.name.clone())];
        let mut all: Vec<_> = MEASURES
            .into_iter()
            .map(|(name, kind, help, measure)| Family {
                samples: self
                    .caches
                    .iter()
                    .zip(&stats)
                    .map(|(cache, stats)| number(labels(cache), measure(cache, stats)))
                    .collect(),
                ..family(name, kind, help)
            })
            .collect();
        let mut invalidations =
            family("hydracache_invalidations_total", Kind::Counter, "Invalidations, by what they name.");
        for (cache, stats) in self.caches.iter().zip(&stats) {
            for (scope, count) in [
                ("key", stats.key_invalidations),
                ("tag", stats.tag_invalidations),
                ("namespace", stats.namespace_invalidations),
                ("prefix", stats.prefix_invalidations),
                ("everything", stats.flushes),
            ] {
                let labels = labels(cache).into_iter().chain([("scope", scope.to_owned())]).collect();
                invalidations.samples.push(number(labels, count));
            }
        }
        all.push(invalidations);
        all
    }
}
