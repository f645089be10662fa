//! `refresh` and `#[cache_put]`: a value that outdates all others of its key, in every process.
//!
//! 1. Before the source is used, the marker of the key is read.
//! 2. Afterwards the key is invalidated, through the queue of all invalidations. That ends older values and
//!    loads, and all that was made of them.
//! 3. If that change has replaced the marker of step 1, no other write has overlapped. Then the value is
//!    stored under the new marker.
//!
//! If the same write invalidates tags, their markers and epochs take these steps too.

use std::time::Duration;

use foldhash::HashMap;
use futures_util::future::{try_join, try_join_all};

use super::SecondTier;
use crate::base::error::CacheResult;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::invalidation::CacheInvalidation;
use crate::lease::Marker;

/// The overwrites of this process that are between steps 1 and 3, by the names of their markers.
#[derive(Debug, Default)]
pub(super) struct Overwrites(PlainMutex<HashMap<String, OfKey>>);

#[derive(Debug, Default)]
struct OfKey {
    open: usize,
    /// The invalidations of the key in this process. The queue may merge them into one change of the marker.
    invalidations: usize,
    /// The marker of step 1, while the invalidation of step 2 is on its way.
    expected: Option<Marker>,
    /// The marker that step 2 has replaced, and the new one.
    change: Option<(Marker, Marker)>,
    /// Step 2 has other targets too.
    is_in_write: bool,
}

#[derive(Debug)]
pub(super) struct Overwrite {
    tier: Arc<SecondTier>,
    pub(super) marker: String,
}

impl Overwrite {
    /// Call it before step 1. Returns one for each marker of the key.
    pub(super) fn begin(tier: &Arc<SecondTier>, key: &str) -> Vec<Self> {
        tier.names.of_key(key).map(|marker| Self::of_marker(tier, marker)).collect()
    }

    pub(super) fn of_marker(tier: &Arc<SecondTier>, marker: String) -> Self {
        tier.overwrites.0.lock().entry(marker.clone()).or_default().open += 1;
        Self { tier: Arc::clone(tier), marker }
    }

    pub(super) fn join_write(&self) {
        self.with(|state| state.is_in_write = true);
    }

    /// Call it just before step 2.
    pub(super) fn expect(&self, before: Marker) {
        self.with(|state| state.expected = (state.invalidations == 0).then_some(before));
    }

    /// After step 2: the marker that has replaced `before`, if no other write has overlapped.
    pub(super) fn new_marker(&self, before: Marker) -> Option<Marker> {
        let (replaced, new) = self.with(|state| state.change.filter(|_| state.invalidations == 1))?;
        (replaced == before).then_some(new)
    }

    fn with<R>(&self, work: impl FnOnce(&mut OfKey) -> R) -> R {
        work(
            self.tier.overwrites.0.lock().get_mut(&self.marker).expect("it stays while an overwrite is open"),
        )
    }
}

impl Drop for Overwrite {
    fn drop(&mut self) {
        let mut all = self.tier.overwrites.0.lock();
        if all.get_mut(&self.marker).is_some_and(|state| {
            state.open -= 1;
            state.open == 0
        }) {
            all.remove(&self.marker);
        }
    }
}

impl SecondTier {
    /// Call it before an invalidation of this process goes to the tier.
    pub(super) fn count_for_overwrites(&self, what: &CacheInvalidation) {
        let mut all = self.overwrites.0.lock();
        if !all.is_empty() {
            for marker in self.names.of_invalidation(what) {
                all.entry(marker).and_modify(|state| state.invalidations += 1);
            }
        }
    }

    /// Changes the markers of a key, and updates them in `seen`. Returns whether no other write had changed
    /// them, or `None` if one may be unchanged.
    pub(super) async fn change_key_from(&self, key: &str, seen: &mut [(String, Marker)]) -> Option<bool> {
        let mut is_alone = true;
        for own in self.names.of_key(key) {
            let (_, marker) = seen.iter_mut().find(|(name, _)| *name == own)?;
            match self
                .call(self.config.tier.change_from(&own, *marker, self.config.marker_ttl()))
                .await
                .ok()?
            {
                Some(new) => *marker = new,
                None => is_alone = false,
            }
        }
        Some(is_alone)
    }

    /// Removes the markers whose next change must compare them.
    pub(super) fn leave_to_overwrites(&self, markers: &mut Vec<String>) {
        let all = self.overwrites.0.lock();
        markers.retain(|marker| all.get(marker).is_none_or(|state| state.expected.is_none()));
    }

    /// Changes markers in their order, except that those of overwrites are compared in a later step.
    pub(super) async fn change_markers(&self, mut markers: Vec<String>, ttl: Duration) -> CacheResult<()> {
        let (mut compared, mut is_one_write) = (Vec::new(), false);
        {
            let mut all = self.overwrites.0.lock();
            markers.retain(|marker| {
                let Some(state) = all.get_mut(marker) else { return true };
                let Some(expected) = state.expected.take() else { return true };
                compared.push((marker.clone(), expected));
                is_one_write |= state.is_in_write;
                false
            });
        }
        let (epochs, compared): (Vec<_>, Vec<_>) =
            compared.into_iter().partition(|(marker, _)| self.names.is_epoch(marker));
        // A step without markers is left out, because its success would close the circuit breaker.
        if !epochs.is_empty() || !markers.is_empty() {
            self.step(try_join(self.compare_and_change(epochs, ttl), self.change_unseen(&markers, ttl)))
                .await?;
        }
        if !compared.is_empty() {
            self.step(self.compare_and_change(compared, ttl)).await?;
        }
        // Between the steps, another process may have rebuilt a total from a row that had not had its turn.
        // And the marker of a tag must change after its epoch.
        if is_one_write {
            markers.retain(|marker| !self.names.is_epoch(marker));
            if !markers.is_empty() {
                self.step(self.change_unseen(&markers, ttl)).await?;
            }
        }
        Ok(())
    }

    /// One round trip, with a timeout of its own. It also runs while the circuit breaker is open: this is how
    /// the cache learns that the tier is back.
    async fn step<T>(&self, change: impl Future<Output = CacheResult<T>>) -> CacheResult<T> {
        self.observe(Tick::of(&self.clock), change).await
    }

    async fn change_unseen(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        if markers.is_empty() { Ok(()) } else { self.config.tier.change(markers, ttl).await }
    }

    async fn compare_and_change(&self, compared: Vec<(String, Marker)>, ttl: Duration) -> CacheResult<()> {
        let change = async |(marker, expected): (String, Marker)| {
            let mut changed_to = self.config.tier.change_from(&marker, expected, ttl).await?;
            if planted(PlantedBug::OverwriteIgnoresOthers) {
                changed_to = self.config.tier.read(None, std::slice::from_ref(&marker)).await?.markers[0];
            }
            self.overwrites
                .0
                .lock()
                .entry(marker)
                .and_modify(|state| state.change = Some(expected).zip(changed_to));
            Ok(())
        };
        try_join_all(compared.into_iter().map(change)).await.map(drop)
    }
}
