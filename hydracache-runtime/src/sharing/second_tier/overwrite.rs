//! `refresh` and `#[cache_put]`: a value that outdates all others of its key, in every process.
//!
//! 1. Before the source is used, the marker of the key is read.
//! 2. Afterwards the key is invalidated, through the queue of all invalidations. That ends older values and
//!    loads, and all that was made of them.
//! 3. If that change has replaced the marker of step 1, no other write has overlapped. Then the value is
//!    stored under the new marker.

use std::time::Duration;

use foldhash::HashMap;

use super::SecondTier;
use crate::base::error::CacheResult;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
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
    changed_to: Option<Marker>,
}

#[derive(Debug)]
pub(super) struct Overwrite {
    tier: Arc<SecondTier>,
    pub(super) marker: String,
}

impl Overwrite {
    /// Call it before step 1. Returns one for each marker of the key.
    pub(super) fn begin(tier: &Arc<SecondTier>, key: &str) -> Vec<Self> {
        let begin = |marker: String| {
            tier.overwrites.0.lock().entry(marker.clone()).or_default().open += 1;
            Self { tier: Arc::clone(tier), marker }
        };
        tier.names.of_key(key).map(begin).collect()
    }

    /// Call it just before step 2.
    pub(super) fn expect(&self, before: Marker) {
        // Beside another write of the key, the comparison could be made for that one.
        self.with(|state| state.expected = (state.open == 1 && state.invalidations == 0).then_some(before));
    }

    /// After step 2: the new marker, if no other write has overlapped.
    pub(super) fn new_marker(&self) -> Option<Marker> {
        self.with(|state| state.changed_to.filter(|_| state.invalidations == 1))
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

    /// Changes markers in their order, except that those of overwrites come last.
    pub(super) async fn change_markers(&self, mut markers: Vec<String>, ttl: Duration) -> CacheResult<()> {
        let mut compared = Vec::new();
        {
            let mut all = self.overwrites.0.lock();
            markers.retain(|marker| {
                let expected = all.get_mut(marker).and_then(|state| state.expected.take());
                compared.extend(expected.map(|expected| (marker.clone(), expected)));
                expected.is_none()
            });
        }
        if !markers.is_empty() {
            self.config.tier.change(&markers, ttl).await?;
        }
        let change = async |(marker, expected): (String, Marker)| {
            let mut changed_to = self.config.tier.change_from(&marker, expected, ttl).await?;
            if planted(PlantedBug::OverwriteIgnoresOthers) {
                changed_to = self.config.tier.read(None, std::slice::from_ref(&marker)).await?.markers[0];
            }
            self.overwrites.0.lock().entry(marker).and_modify(|state| state.changed_to = changed_to);
            Ok(())
        };
        futures_util::future::try_join_all(compared.into_iter().map(change)).await.map(drop)
    }
}
