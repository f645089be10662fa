//! [`Totals`]: the numbers behind every report, summed since the start.

use std::sync::atomic::Ordering;

use crate::event::{CacheStats, Count, Counters, MissReason};
use crate::insight::numbers::float;

/// What the calls of a function did. The difference of two totals describes the time between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) calls: u64,
    /// Calls that were answered from memory, fresh or stale.
    pub(crate) hits: u64,
    /// Calls that waited for the source.
    pub(crate) misses: u64,
    /// Misses that a second tier has answered.
    pub(crate) tier_hits: u64,
    /// Calls that waited at the gate of their function.
    pub(crate) gate_waits: u64,
    /// How often the source was read.
    pub(crate) loads: u64,
    /// The loads that `choose_source` has sent to the primary.
    pub(crate) primary_loads: u64,
    /// The runs of a bulk function, and their keys.
    pub(crate) bulk_queries: u64,
    pub(crate) bulk_keys: u64,
    /// Loads that failed, except with an expected error.
    pub(crate) failures: u64,
    /// The time that callers waited for loads, in nanoseconds.
    pub(crate) waited: u64,
    /// The part of `waited` in which they waited for other processes.
    pub(crate) sharing: u64,
    /// Misses that other processes have answered with a fresh value.
    pub(crate) shared_values: u64,
    /// The writes that waited for their confirmation, and their time in nanoseconds. The row of the direct
    /// calls has those of the whole cache.
    pub(crate) writes: u64,
    pub(crate) write_wait: u64,
    /// The calls of `catch_up` and `try_catch_up` that waited, and their time in nanoseconds.
    pub(crate) catch_ups: u64,
    pub(crate) catch_up_wait: u64,
    /// The time that finished loaders took, in nanoseconds.
    pub(crate) load_time: u64,
    pub(crate) finished_loads: u64,
    /// The misses by reason, in the order of [`MissReason::ALL`].
    pub(crate) missed: [u64; MissReason::ALL.len()],
    /// For the [`reloads`](Self::reloads): the time since their last load, in nanoseconds.
    pub(crate) unused: u64,
}

impl Totals {
    /// The misses of keys whose earlier value is recorded.
    pub(crate) fn reloads(&self) -> u64 {
        let reasons = [MissReason::Expired, MissReason::Evicted, MissReason::Invalidated];
        reasons.into_iter().map(|reason| self.missed_because(reason)).sum()
    }

    /// The mean time between two uses of a key, in nanoseconds: the time from each load to the next, divided
    /// among the calls in it.
    pub(crate) fn gap(&self) -> f64 {
        float(self.unused) / float((self.reloads() + self.hits).max(1))
    }

    pub(crate) fn of(counters: &Counters) -> Self {
        let mut stats = CacheStats::default();
        counters.add_to(&mut stats);
        let hits = stats.hits + stats.stale_served;
        let misses = stats.misses + stats.joins + stats.bypassed;
        let mut totals = Self {
            calls: hits + misses,
            hits,
            misses,
            // A call that bypasses the cache reads the source as well.
            loads: stats.loads + stats.bypassed,
            tier_hits: stats.tier_hits,
            gate_waits: stats.gate_waits,
            primary_loads: stats.primary_loads,
            bulk_queries: stats.bulk_queries,
            bulk_keys: stats.bulk_keys,
            failures: counters.sum(Count::UnexpectedError) + stats.load_panics + stats.load_timeouts,
            ..Self::default()
        };
        if let Some(profile) = counters.profile() {
            totals.waited = profile.waited();
            totals.sharing = profile.sharing();
            totals.shared_values = profile.shared_values.load(Ordering::Relaxed);
            totals.load_time = profile.loads.total();
            totals.finished_loads = profile.loads.histogram().count();
            totals.missed = profile.misses();
            totals.unused = profile.unused();
        }
        totals.missed[MissReason::Bypassed as usize] += stats.bypassed;
        totals
    }

    /// What happened since `earlier`.
    pub(crate) fn since(&self, earlier: &Self) -> Self {
        self.combine(earlier, u64::saturating_sub)
    }

    pub(crate) fn plus(&self, other: &Self) -> Self {
        self.combine(other, u64::saturating_add)
    }

    /// Applies `each` to every pair of numbers.
    fn combine(&self, other: &Self, each: fn(u64, u64) -> u64) -> Self {
        Self {
            calls: each(self.calls, other.calls),
            hits: each(self.hits, other.hits),
            misses: each(self.misses, other.misses),
            tier_hits: each(self.tier_hits, other.tier_hits),
            gate_waits: each(self.gate_waits, other.gate_waits),
            loads: each(self.loads, other.loads),
            primary_loads: each(self.primary_loads, other.primary_loads),
            bulk_queries: each(self.bulk_queries, other.bulk_queries),
            bulk_keys: each(self.bulk_keys, other.bulk_keys),
            failures: each(self.failures, other.failures),
            waited: each(self.waited, other.waited),
            sharing: each(self.sharing, other.sharing),
            shared_values: each(self.shared_values, other.shared_values),
            writes: each(self.writes, other.writes),
            write_wait: each(self.write_wait, other.write_wait),
            catch_ups: each(self.catch_ups, other.catch_ups),
            catch_up_wait: each(self.catch_up_wait, other.catch_up_wait),
            load_time: each(self.load_time, other.load_time),
            finished_loads: each(self.finished_loads, other.finished_loads),
            missed: std::array::from_fn(|at| each(self.missed[at], other.missed[at])),
            unused: each(self.unused, other.unused),
        }
    }

    pub(crate) fn missed_because(&self, reason: MissReason) -> u64 {
        self.missed[reason as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn totals_count_each_call_once() {
        let counters = Counters::new(true);
        for (count, times) in [
            (Count::Hit, 5),
            (Count::StaleServed, 1),
            (Count::Miss, 3),
            (Count::Join, 2),
            (Count::Bypassed, 4),
            (Count::Load, 3),
        ] {
            counters.increment_by(count, times);
        }
        counters.recorded_profile().missed(MissReason::Expired, Some(70));
        let totals = Totals::of(&counters);
        assert_eq!((totals.calls, totals.hits, totals.misses, totals.loads), (15, 6, 9, 7));
        assert_eq!(totals.missed_because(MissReason::Bypassed), 4);
        assert_eq!((totals.missed_because(MissReason::Expired), totals.unused), (1, 70));
        counters.increment(Count::Hit);
        let later = Totals::of(&counters);
        assert_eq!(later.since(&totals), Totals { calls: 1, hits: 1, ..Totals::default() });
        assert_eq!(later.since(&totals).plus(&totals), later);
    }
}
