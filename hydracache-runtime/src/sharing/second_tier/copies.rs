//! Compares copies in memory with the tier.

use std::collections::HashSet;

use super::{SecondTier, second_tier};
use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::nanos;
use crate::engine::{Engine, Initiator};
use crate::entry::Entry;
use crate::entry::validity::ReadStamp;
use crate::lease::{Near, SeenMarkers};

/// Makes every invalidation final here that the tier has accepted before this call.
pub(crate) async fn catch_up(engine: &Engine) {
    let Some(tier) = second_tier(engine) else { return };
    // Nobody reports the changes of copies without a lease.
    tier.copies.caught_up.fetch_max(engine.validity.next_seq(), Ordering::AcqRel);
    // The answer follows the reports under its own lease, but not those of an earlier connection.
    let read = tier.call(tier.config.tier.read(None, &[tier.names.all()])).await;
    if !read.is_ok_and(|read| !tier.near.has_lease_besides(read.lease.as_ref())) {
        engine.flush(Initiator::Node(super::invalidations::TIER));
    }
}

impl SecondTier {
    /// Lets a value that only this process has be used for another lease, if none of its markers has changed.
    /// Otherwise a tier that reports no changes would cost a load for each lease.
    pub(crate) async fn confirm(&self, engine: &Engine, key: &str, entry: &Entry, since: ReadStamp) {
        let is_own =
            entry.near().is_some_and(|near| near.record.get().is_none() && near.lease.get().is_none());
        let knows_markers = |near: &Arc<Near>| near.markers.get().is_some_and(|seen| !seen.all().is_empty());
        if !is_own || !entry.copies().all(knows_markers) || !self.is_up_to_date(engine).await {
            return;
        }
        let Ok(mut names) = self.inner_names(entry) else { return };
        names.extend(self.names.of_entry(key, entry.tags.names()));
        let names: Vec<String> = names.into_iter().collect();
        let Ok(read) = self.call(self.config.tier.read(None, &names)).await else { return };
        // With a lease, one more load is cheaper than asking again and again.
        if read.lease.is_some() {
            return;
        }
        let current: HashSet<_> = SeenMarkers::of_read(&names, &read.markers).all().iter().copied().collect();
        let seen = entry.copies().filter_map(|near| near.markers.get()).flat_map(SeenMarkers::all);
        if seen.copied().collect::<HashSet<_>>() == current {
            let until = since.at.plus(nanos(self.config.near_lease));
            entry.copies().for_each(|near| near.confirm(until, since.stamp));
        }
    }
}
