//! The counters of a cache.

use crate::base::sync::{Arc, PlainMutex};
use crate::event::queries::Queries;
use crate::event::{CacheStats, Count, Counters, Profile};

#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Counts of calls without an annotated function.
    direct: Arc<Counters>,
    /// Counts of functions that choose their cache on each call, and of those whose runtime was dropped.
    other_functions: Counters,
    /// Counters of the annotated functions that use this cache. The cache adds them to its own.
    functions: PlainMutex<Vec<Arc<Counters>>>,
    queries: Queries,
}

impl Tally {
    /// Increments a counter of the cache and, if `function` is set, of an annotated function.
    ///
    /// Call it before the event is published: a subscriber that receives an event must find it counted.
    #[inline]
    pub(crate) fn count(&self, function: Option<&Arc<Counters>>, count: Count) {
        match function {
            None => self.direct.increment(count),
            Some(function) => {
                function.increment(count);
                // `sum` sums only the counters that are registered with the cache. Others count here too.
                if !function.is_part_of_a_cache() {
                    self.other_functions.increment(count);
                }
            }
        }
    }

    pub(crate) fn count_by(&self, count: Count, by: u64) {
        self.direct.increment_by(count, by);
    }

    /// The counts of calls without an annotated function.
    #[inline]
    pub(crate) fn direct(&self) -> &Arc<Counters> {
        &self.direct
    }

    #[inline]
    pub(crate) fn queries(&self) -> &Queries {
        &self.queries
    }

    /// Adds the counters of an annotated function to those of this cache.
    pub(crate) fn count_function(&self, counters: &Arc<Counters>) {
        self.functions.lock().push(Arc::clone(counters));
    }

    /// Keeps the counts of a function whose runtime is dropped.
    pub(crate) fn forget_function(&self, counters: &Arc<Counters>) {
        let mut functions = self.functions.lock();
        if let Some(at) = functions.iter().position(|known| Arc::ptr_eq(known, counters)) {
            functions.swap_remove(at);
            // The counts move under the lock, so that `sum` sees them exactly once.
            self.other_functions.add(counters);
        }
    }

    /// The counters of a function, or those of the direct calls for keys without a function.
    #[inline]
    pub(crate) fn of<'a>(&'a self, function: Option<&'a Arc<Counters>>) -> &'a Counters {
        function.unwrap_or(&self.direct)
    }

    /// The profile in [those counters](Self::of).
    pub(crate) fn profile<'a>(&'a self, function: Option<&'a Arc<Counters>>) -> &'a Profile {
        self.of(function).recorded_profile()
    }

    /// Sums the counters of the direct calls, the functions and the queries.
    pub(super) fn sum(&self) -> CacheStats {
        let mut stats = CacheStats::default();
        // The lock also covers `other_functions`, to which `forget_function` moves counts.
        let functions = self.functions.lock();
        self.direct.add_to(&mut stats);
        self.other_functions.add_to(&mut stats);
        for function in functions.iter().chain(self.queries.all().map(|query| &query.counters)) {
            function.add_to(&mut stats);
        }
        stats
    }
}
