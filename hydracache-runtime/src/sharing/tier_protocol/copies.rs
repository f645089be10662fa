//! Compares copies in memory with the tier.

use std::collections::HashSet;

use super::load_locks::Task;
use super::{SecondTier, second_tier};
use crate::base::error::CacheResult;
use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::{Tick, nanos};
use crate::base::time::sleep::system_sleep;
use crate::engine::{Engine, Initiator};
use crate::entry::Entry;
use crate::key::StoreKey;
use crate::lease::{Near, SeenMarkers};
use crate::sharing::catch_up::Fallback;
use crate::sharing::tier_storage::TierRead;

/// Makes every invalidation final here that the tier has accepted before this call. Returns `false` if it has
/// needed the fallback. Only a call that may flush also sees to the open writes of other processes.
pub(crate) async fn catch_up(engine: &Engine, fallback: Fallback) -> bool {
    let Some(tier) = second_tier(engine) else { return true };
    let began = engine.validity.next_seq();
    // When a read returns, the earlier changes have been reported, but only under the lease of that read.
    // Copies under the lease of an earlier connection may have missed some.
    let read = match fallback {
        Fallback::Flush => tier.writes.catch_up(tier, engine).await,
        Fallback::GiveUp => tier.read_for_catch_up().await,
    };
    let may_miss_changes = match &read {
        Ok(read) => tier.client.near.has_lease_besides(read.lease.as_ref()),
        Err(_) if fallback == Fallback::GiveUp => return false,
        Err(_) => true,
    };
    // Nobody reports the changes of copies without a lease, so this ends all from before the call.
    tier.copies.caught_up.fetch_max(began, Ordering::AcqRel);
    if may_miss_changes {
        engine.writer().flush(Initiator::Node(super::invalidations::TIER));
    }
    read.is_ok()
}

/// The copy of the entry itself, and those of the values that it was made of.
fn exact_copies(entry: &Entry) -> impl Iterator<Item = &Arc<Near>> {
    let inner = entry.dependencies().into_iter().flat_map(|all| all.exact_copies());
    entry.near().into_iter().chain(inner)
}

impl SecondTier {
    pub(super) async fn read_for_catch_up(&self) -> CacheResult<TierRead> {
        self.client.call(self.client.config.tier.read(None, &[self.client.names.all()])).await
    }

    /// Lets a copy whose lease ends before `needed_until` be used again, if none of its markers has changed.
    /// Otherwise a new connection, or a tier that reports no changes, would cost a load.
    pub(crate) async fn confirm(&self, engine: &Engine, key: &str, entry: &Entry, needed_until: Tick) {
        // The stamp is taken before the read, because the markers may change right after it.
        let since = engine.read_stamp();
        let ends_early = entry.copies().any(|near| near.end() <= needed_until);
        let knows_markers = |near: &Arc<Near>| near.markers.get().is_some_and(|seen| !seen.all().is_empty());
        if !ends_early || !exact_copies(entry).all(knows_markers) || !self.is_up_to_date(engine).await {
            return;
        }
        let Ok(mut names) = self.inner_names(entry) else { return };
        names.extend(self.client.names.of_entry(key, entry.tags.names()));
        let names: Vec<String> = names.into_iter().collect();
        let Ok(read) = self.client.read(None, &names).await else { return };
        let current: HashSet<_> = SeenMarkers::of_read(&names, &read.markers).all().iter().copied().collect();
        let seen = exact_copies(entry).filter_map(|near| near.markers.get()).flat_map(SeenMarkers::all);
        let is_unchanged = seen.copied().collect::<HashSet<_>>() == current;
        if !is_unchanged {
            return;
        }
        for near in entry.copies() {
            near.confirm(since.at.plus(nanos(self.client.config.near_lease)), since.stamp);
            if let Some(lease) = &read.lease {
                near.begin_lease(lease.end());
            }
        }
    }

    /// Confirms the copy of a key again and again, until the result is dropped. So it can still be served
    /// when a slow load fails.
    pub(crate) fn keep_confirmed(
        self: &Arc<Self>,
        engine: &Arc<Engine>,
        key: StoreKey,
    ) -> impl Send + Sync + use<> {
        let tier = Arc::clone(self);
        let engine = Arc::downgrade(engine);
        let confirm = async move {
            loop {
                system_sleep(tier.client.config.near_lease / 4).await;
                let Some(engine) = engine.upgrade() else { return };
                let Some(entry) = engine.peek_valid(key.as_ref()) else { return };
                // The copy must last beyond the next round, so this looks ahead for two pauses.
                let needed_until = engine.now().plus(nanos(tier.client.config.near_lease / 2));
                tier.confirm(&engine, key.as_str(), &entry, needed_until).await;
            }
        };
        Task(self.client.worker().spawn(confirm).abort_handle())
    }
}
