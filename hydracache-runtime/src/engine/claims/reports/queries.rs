//! Finds loaders that cause many queries of one function.

use super::LoadReporter;
use crate::base::sync::Arc;

/// From this many queries of one function in one loader, the live page warns.
const MANY_QUERIES: u32 = 10;

impl LoadReporter<'_> {
    /// Counts a query for the loader around it. Many of one function are the pattern "N+1".
    #[inline]
    pub(crate) fn count_query(self) {
        if self.claim.ancestry.is_in_its_task() && self.claim.engine.reporter().observer().is_some() {
            self.count_inner_query();
        }
    }

    #[cold]
    fn count_inner_query(self) {
        let Some(outer) = self.claim.parent() else { return };
        let Some(counters) = &self.claim.counters else { return };
        // A function is identified by the address of its counters.
        let function = Arc::as_ptr(counters).addr();
        let mut all = outer.rare_or_new().notes.inner_queries.lock();
        let at = match all.iter().position(|(known, _)| *known == function) {
            Some(at) => at,
            None => {
                all.push((function, 0));
                all.len() - 1
            }
        };
        let (_, count) = &mut all[at];
        *count = count.saturating_add(1);
        if *count >= MANY_QUERIES {
            counters.recorded_profile().record_many_queries(outer.tags.namespace_name(), *count);
        }
    }
}
