//! Finds functions whose values rarely last, because of something that their loaders read.

use std::sync::atomic::Ordering::Relaxed;

use super::LoadReporter;
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::Dependencies;
use crate::engine::{EntrySpec, Inherits};
use crate::event::Count;
use crate::problem::ProblemKind;

/// A function is judged after this many cases, and again after as many more.
const CASES: u64 = 10;

impl LoadReporter<'_> {
    /// Reports a function if most of its values lose over half of their own time to live to a deadline.
    #[inline]
    pub(crate) fn check_inherited_deadline(self, spec: &EntrySpec) {
        // Any other function has asked for the expiries of its inner values, or has none of its own.
        if spec.settings.inherits == Inherits::Deadlines && spec.inherited_deadline() != Tick::NEVER {
            self.count_cut_ttl(spec);
        }
    }

    #[cold]
    fn count_cut_ttl(self, spec: &EntrySpec) {
        // As for a guessed token. No advice would be safe.
        if spec.is_made_of_refused_value(self.claim.engine.now()) {
            return;
        }
        let created = self.claim.read_stamp.at;
        let own_end = spec.own_end(created);
        let left = spec.inherited_deadline().since(created);
        if own_end == Tick::NEVER || left >= own_end.since(created) / 2 {
            return;
        }
        let counters = self.claim.counters_or_direct();
        let cuts = counters.short_lives.cut_ttls.fetch_add(1, Relaxed) + 1;
        if cuts.is_multiple_of(CASES) && 2 * cuts > counters.sum(Count::LoadSuccess) {
            let why = format_args!("the last one got {left:.0?} of its {:.0?}", own_end.since(created));
            self.report_problem(ProblemKind::TtlCutShort, &why);
        }
    }

    /// Reports a function that mostly misses while the caches that it reads keep being dropped.
    ///
    /// It watches one cache at a time: the youngest that a load has read.
    pub(in crate::engine) fn check_dropped_caches(self, all: &Dependencies) {
        let Some(youngest) = all.others().max_by_key(|other| other.id()) else { return };
        let counters = self.claim.counters_or_direct();
        let drops = {
            let mut watched = counters.short_lives.watched_cache.lock();
            let is_dropped = watched.is_dropped.as_ref().is_some_and(|flag| flag.load(Relaxed));
            watched.loads = if is_dropped { 0 } else { watched.loads + 1 };
            // The watched cache may live for ever, so the watch moves on. It does so ever more rarely,
            // because a request may last for many loads.
            if is_dropped || watched.loads.is_power_of_two() {
                watched.is_dropped = Some(Arc::clone(youngest.is_closed()));
            }
            if !is_dropped {
                return;
            }
            counters.short_lives.dropped_caches.fetch_add(1, Relaxed) + 1
        };
        if drops.is_multiple_of(CASES) && counters.sum(Count::Hit) < counters.sum(Count::LoadSuccess) {
            self.report_problem(ProblemKind::DroppedCache, &format_args!("that has happened {drops} times"));
        }
    }
}
