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

use super::client::TierClient;
use crate::base::error::CacheResult;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
use crate::invalidation::CacheInvalidation;
use crate::lease::Marker;

/// The overwrites of this process that are between steps 1 and 3. Invalidations change their markers
/// through it, so that each overwrite learns what has happened to its marker.
#[derive(Debug)]
pub(super) struct Overwrites {
    client: Arc<TierClient>,
    by_marker: PlainMutex<HashMap<String, OfKey>>,
}

#[derive(Debug, Default)]
struct OfKey {
    /// The number of [`Overwrite`]s of this marker. The last one removes the state.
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

/// What [`Overwrites::change_key_from`] has found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyChange {
    /// All markers of the key are changed, and no other write had changed them before.
    Alone,
    /// All markers of the key are changed, but another write may have come first.
    Overlapped,
    /// A marker may be unchanged.
    Failed,
}

/// The markers of one invalidation that overwrites wait for.
struct Expected {
    /// Their names, each with the marker of step 1.
    markers: Vec<(String, Marker)>,
    /// One of the overwrites is a part of a write with other targets.
    is_in_write: bool,
}

/// Follows the changes of one marker from step 1 until it is dropped.
#[derive(Debug)]
pub(super) struct Overwrite {
    all: Arc<Overwrites>,
    pub(super) marker: String,
}

impl Overwrite {
    /// Call it before step 1. Returns one for each marker of the key.
    pub(super) fn begin(all: &Arc<Overwrites>, key: &str) -> Vec<Self> {
        all.client.names.of_key(key).map(|marker| Self::of_marker(all, marker)).collect()
    }

    pub(super) fn of_marker(all: &Arc<Overwrites>, marker: String) -> Self {
        all.by_marker.lock().entry(marker.clone()).or_default().open += 1;
        Self { all: Arc::clone(all), marker }
    }

    /// Records that step 2 invalidates other targets too.
    pub(super) fn join_write(&self) {
        self.with(|state| state.is_in_write = true);
    }

    /// Asks step 2 to compare the marker with `before` when it changes it. Call it just before that step.
    pub(super) fn expect(&self, before: Marker) {
        self.with(|state| {
            // If this process has invalidated the marker since step 1, a write has overlapped already.
            state.expected = if state.invalidations == 0 { Some(before) } else { None };
        });
    }

    /// After step 2: the marker that has replaced `before`, if no other write has overlapped.
    pub(super) fn new_marker(&self, before: Marker) -> Option<Marker> {
        // The one invalidation is step 2 itself. The queue may have merged a second one into the same change,
        // so the comparison in the tier would not show it.
        let (replaced, new) =
            self.with(|state| if state.invalidations == 1 { state.change } else { None })?;
        if replaced == before { Some(new) } else { None }
    }

    /// Runs `work` on the state of the marker, under the lock.
    fn with<R>(&self, work: impl FnOnce(&mut OfKey) -> R) -> R {
        work(self.all.by_marker.lock().get_mut(&self.marker).expect("it stays while an overwrite is open"))
    }
}

impl Drop for Overwrite {
    fn drop(&mut self) {
        let mut all = self.all.by_marker.lock();
        let Some(state) = all.get_mut(&self.marker) else { return };
        state.open -= 1;
        if state.open == 0 {
            all.remove(&self.marker);
        }
    }
}

impl Overwrites {
    pub(super) fn new(client: Arc<TierClient>) -> Self {
        Self { client, by_marker: PlainMutex::default() }
    }

    /// Tells the open overwrites of an invalidation in this process. Call it before that goes to the tier.
    pub(super) fn count_invalidation(&self, what: &CacheInvalidation) {
        let mut all = self.by_marker.lock();
        // Usually no overwrite is open, and then the names need not be built.
        if all.is_empty() {
            return;
        }
        for marker in self.client.names.of_invalidation(what) {
            all.entry(marker).and_modify(|state| state.invalidations += 1);
        }
    }

    /// Changes the markers of a key. Each one that was still as in `seen` gets its new value there.
    pub(super) async fn change_key_from(&self, key: &str, seen: &mut [(String, Marker)]) -> KeyChange {
        let mut change = KeyChange::Alone;
        for own in self.client.names.of_key(key) {
            let Some((_, marker)) = seen.iter_mut().find(|(name, _)| *name == own) else {
                return KeyChange::Failed;
            };
            match self
                .client
                .call(self.client.config.tier.change_from(&own, *marker, self.client.config.marker_ttl()))
                .await
            {
                Ok(Some(new)) => *marker = new,
                Ok(None) => change = KeyChange::Overlapped,
                Err(_) => return KeyChange::Failed,
            }
        }
        change
    }

    /// Removes the markers from the list that step 2 is going to compare. A change before that step would
    /// look like an overlapping write.
    pub(super) fn leave_out_expected(&self, markers: &mut Vec<String>) {
        let all = self.by_marker.lock();
        markers.retain(|marker| all.get(marker).is_none_or(|state| state.expected.is_none()));
    }

    /// Moves the markers that step 2 must compare out of `markers`. Each is compared only once: if that
    /// attempt fails, the next one just changes the marker.
    fn take_expected(&self, markers: &mut Vec<String>) -> Expected {
        let mut expected = Expected { markers: Vec::new(), is_in_write: false };
        let mut all = self.by_marker.lock();
        markers.retain(|marker| {
            let Some(state) = all.get_mut(marker) else { return true };
            let Some(before) = state.expected.take() else { return true };
            expected.markers.push((marker.clone(), before));
            expected.is_in_write |= state.is_in_write;
            false
        });
        expected
    }

    /// Changes markers in their order, in one round trip unless overwrites wait for some of them.
    ///
    /// The markers of overwrites are compared in a second round trip. Their epochs are compared in the first,
    /// because an epoch must change before the marker of its tag.
    pub(super) async fn change_markers(&self, mut markers: Vec<String>, ttl: Duration) -> CacheResult<()> {
        let Expected { markers: compared, is_in_write } = self.take_expected(&mut markers);
        let (epochs, compared): (Vec<_>, Vec<_>) =
            compared.into_iter().partition(|(marker, _)| self.client.names.is_epoch(marker));
        // A step without markers is left out, because its success would close the circuit breaker.
        if !epochs.is_empty() || !markers.is_empty() {
            self.step(try_join(self.compare_and_change(epochs, ttl), self.change_unseen(&markers, ttl)))
                .await?;
        }
        if !compared.is_empty() {
            self.step(self.compare_and_change(compared, ttl)).await?;
        }
        // The other targets of the write are changed once more, for two reasons. Between the two steps,
        // another process may have rebuilt a total from a row whose marker was still the old one. And the
        // first step may have changed the marker of a tag before its compared epoch.
        if is_in_write {
            markers.retain(|marker| !self.client.names.is_epoch(marker));
            if !markers.is_empty() {
                self.step(self.change_unseen(&markers, ttl)).await?;
            }
        }
        Ok(())
    }

    /// One round trip, with a timeout of its own. It also runs while the circuit breaker is open: this is how
    /// the cache learns that the tier is back.
    async fn step<T>(&self, change: impl Future<Output = CacheResult<T>>) -> CacheResult<T> {
        self.client.observe(self.client.now(), change).await
    }

    /// Changes markers without comparing them. An empty list costs no call.
    async fn change_unseen(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        if markers.is_empty() { Ok(()) } else { self.client.config.tier.change(markers, ttl).await }
    }

    /// Runs [`change_for_overwrite`](Self::change_for_overwrite) for all these markers at the same time.
    async fn compare_and_change(&self, compared: Vec<(String, Marker)>, ttl: Duration) -> CacheResult<()> {
        try_join_all(
            compared.into_iter().map(|(marker, expected)| self.change_for_overwrite(marker, expected, ttl)),
        )
        .await?;
        Ok(())
    }

    /// Changes a marker. If it was still the expected one, its overwrite learns the new marker for step 3.
    async fn change_for_overwrite(&self, marker: String, expected: Marker, ttl: Duration) -> CacheResult<()> {
        let mut changed_to = self.client.config.tier.change_from(&marker, expected, ttl).await?;
        if planted(PlantedBug::OverwriteIgnoresOthers) {
            changed_to = self.client.config.tier.read(None, std::slice::from_ref(&marker)).await?.markers[0];
        }
        let change = changed_to.map(|new| (expected, new));
        self.by_marker.lock().entry(marker).and_modify(|state| state.change = change);
        Ok(())
    }
}
