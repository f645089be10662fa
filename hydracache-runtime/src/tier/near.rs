//! [`Near`]: what the copy of a value in memory knows of the tier.

use std::sync::OnceLock;

use xxhash_rust::xxh3::xxh3_64;

use super::lease::LeaseEnd;
use super::marker::Marker;
use crate::fault_injection::{PlantedBug, planted};
use crate::sync::Arc;
use crate::time::clock::Tick;

/// The markers under which a value was read, by the hashes of their names. A value that is made of it needs them too.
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

/// Until when an entry of a cache with a second tier may be used without asking the tier: other processes may have
/// invalidated the value there.
#[derive(Debug)]
pub(crate) struct Near {
    /// The end without a lease.
    pub(crate) until: Tick,
    /// Set at the start, or when the value was written to the tier.
    pub(crate) lease: OnceLock<LeaseEnd>,
    /// Set like the lease. Empty if they will never be known.
    pub(crate) markers: OnceLock<SeenMarkers>,
}

impl Near {
    /// When the entry can no longer be used, unless its lease is renewed.
    pub(crate) fn end(&self) -> Tick {
        if planted(PlantedBug::EndlessLease) {
            return Tick::NEVER;
        }
        self.lease.get().map_or(self.until, |lease| self.until.max(lease.now()))
    }

    /// One for each lease, which ends with the first of its copies. Their markers are lost.
    pub(crate) fn merge(copies: &[Arc<Self>]) -> Vec<Arc<Self>> {
        let mut merged: Vec<Self> = Vec::new();
        for copy in copies {
            let lease = copy.lease.clone();
            match merged.iter_mut().find(|known| known.lease == lease) {
                Some(known) => known.until = known.until.min(copy.until),
                None => {
                    merged.push(Self { until: copy.until, lease, markers: SeenMarkers::default().into() });
                }
            }
        }
        merged.into_iter().map(Arc::new).collect()
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of::<Self>() + self.markers.get().map_or(0, |markers| size_of_val(markers.all()))
    }
}
