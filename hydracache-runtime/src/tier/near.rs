//! [`Near`]: what the copy of a value in memory knows of the tier.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use xxhash_rust::xxh3::xxh3_64;

use super::lease::LeaseEnd;
use super::marker::Marker;
use crate::fault_injection::{PlantedBug, planted};
use crate::sync::Arc;
use crate::time::clock::Tick;

/// The markers under which a value was read, by the hashes of their names. A value that is made of it needs
/// them too.
#[derive(Debug, Clone, Default)]
pub(crate) struct SeenMarkers(Arc<[(u64, Marker)]>);

impl SeenMarkers {
    pub(crate) fn new(markers: &[(String, Marker)]) -> Self {
        Self(markers.iter().map(|(name, marker)| (Self::hash(name), *marker)).collect())
    }

    /// Those that exist.
    pub(crate) fn of_read(names: &[String], markers: &[Option<Marker>]) -> Self {
        Self(
            names
                .iter()
                .zip(markers)
                .filter_map(|(name, marker)| Some((Self::hash(name), (*marker)?)))
                .collect(),
        )
    }

    pub(crate) fn hash(name: &str) -> u64 {
        xxh3_64(name.as_bytes())
    }

    pub(crate) fn all(&self) -> &[(u64, Marker)] {
        &self.0
    }
}

/// Until when an entry of a cache with a second tier may be used without asking the tier: other processes may
/// have invalidated the value there.
#[derive(Debug)]
pub(crate) struct Near {
    /// The end without a lease.
    pub(crate) until: Tick,
    /// Set at the start, or when the value was written to the tier.
    pub(crate) lease: OnceLock<LeaseEnd>,
    /// Set like the lease. Empty if they will never be known.
    pub(crate) markers: OnceLock<SeenMarkers>,
    is_being_stored: AtomicBool,
}

impl Near {
    pub(crate) fn new(until: Tick, lease: OnceLock<LeaseEnd>, markers: OnceLock<SeenMarkers>) -> Self {
        Self { until, lease, markers, is_being_stored: AtomicBool::new(false) }
    }

    /// Wraps the write of a value to the tier. It may learn the markers, from this call until its end.
    pub(crate) fn storing(
        near: Option<Arc<Self>>,
        write: impl Future<Output = ()>,
    ) -> impl Future<Output = ()> {
        let note =
            move |is_so| near.iter().for_each(|near| near.is_being_stored.store(is_so, Ordering::Release));
        note(true);
        async move {
            write.await;
            note(false);
        }
    }

    /// Whether it is worth waiting for the markers.
    pub(crate) fn expects_markers(&self) -> bool {
        self.is_being_stored.load(Ordering::Acquire) && self.markers.get().is_none()
    }

    /// When the entry can no longer be used, unless its lease is renewed.
    pub(crate) fn end(&self) -> Tick {
        if planted(PlantedBug::EndlessLease) {
            return Tick::NEVER;
        }
        self.lease.get().map_or(self.until, |lease| self.until.max(lease.now()))
    }

    /// One for each lease, which expires with the first of its copies. Their markers are lost.
    pub(crate) fn merge(copies: &[Arc<Self>]) -> Vec<Arc<Self>> {
        let mut merged: Vec<Self> = Vec::new();
        for copy in copies {
            let lease = copy.lease.clone();
            match merged.iter_mut().find(|known| known.lease == lease) {
                Some(known) => known.until = known.until.min(copy.until),
                None => merged.push(Self::new(copy.until, lease, SeenMarkers::default().into())),
            }
        }
        merged.into_iter().map(Arc::new).collect()
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + self.markers.get().map_or(0, |markers| size_of_val(markers.all()))
    }
}
