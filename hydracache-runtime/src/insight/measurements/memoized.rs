//! The measurements of memoized functions. They have their own names, so that no sum or alert over the cached
//! functions includes them.

use super::{Family, Kind, family, number};
use crate::insight::MemoizedReport;

pub(super) fn families(functions: Vec<MemoizedReport>) -> Vec<Family> {
    let mut hits = family("hydracache_memoized_hits_total", Kind::Counter, "Hits of memoized functions.");
    let mut loads =
        family("hydracache_memoized_loads_total", Kind::Counter, "Finished runs of memoized bodies.");
    let mut evictions = family(
        "hydracache_memoized_evictions_total",
        Kind::Counter,
        "Entries of memoized functions that were dropped to make room.",
    );
    let mut entries = family("hydracache_memoized_entries", Kind::Gauge, "Entries of memoized functions.");
    for function in functions {
        let labels = vec![("function", function.name)];
        hits.samples.push(number(labels.clone(), function.hits));
        loads.samples.push(number(labels.clone(), function.loads));
        evictions.samples.push(number(labels.clone(), function.evictions));
        entries.samples.push(number(labels, function.entries));
    }
    [hits, loads, evictions, entries].into_iter().filter(|family| !family.samples.is_empty()).collect()
}
