//! A write that may still commit pauses the caching of its targets in all processes of a tier.
//!
//! The writer changes the markers of the pause first, and those of its invalidation second. So a load either
//! has markers that the invalidation ends, or finds one that has just changed. It then asks for the pause.
//!
//! The time in a marker says how long the pause lasts. A wrong clock can shorten it, but the writer repeats
//! its invalidation at the end anyway.

use std::collections::BTreeSet;
use std::time::Duration;

use super::client::TierClient;
use crate::base::sync::{Arc, AtomicU64, Ordering, PlainMutex};
use crate::invalidation::CacheInvalidation;
use crate::key::tag::Reserved;
use crate::key::without_version;
use crate::lease::{Marker, NearLease};
use crate::sharing::tier_storage::TierRead;

/// Asks the tier for pauses. What it remembers spares that call to a program without such writes.
pub(super) struct Pauses {
    client: Arc<TierClient>,
    length: Duration,
    /// How often the tier has reported the marker of any pause.
    reports: AtomicU64,
    /// The lease of the last read that found no pause at all, and the `reports` before that read.
    none_since: PlainMutex<Option<(NearLease, u64)>>,
}

impl Pauses {
    pub(super) fn new(client: Arc<TierClient>, length: Duration) -> Self {
        Self { client, length, reports: AtomicU64::new(0), none_since: PlainMutex::default() }
    }

    pub(super) fn record_report(&self) {
        self.reports.fetch_add(1, Ordering::AcqRel);
    }

    fn is_recent(&self, marker: Option<&Marker>) -> bool {
        marker.is_some_and(|marker| marker.is_change() && marker.age().is_some_and(|age| age < self.length))
    }

    /// Whether a pause would have been reported by the time of a read under this lease.
    fn are_ruled_out(&self, lease: Option<&NearLease>) -> bool {
        let Some((earlier, reports)) = &*self.none_since.lock() else { return false };
        lease.is_some_and(|lease| lease.is(earlier)) && *reports == self.reports.load(Ordering::Acquire)
    }

    /// Whether a write may still change a value with this key and the markers `names`, which `read` begins
    /// with. `false` if the tier fails.
    pub(super) async fn is_caching_paused(
        &self,
        key: Option<&str>,
        names: &[String],
        read: &TierRead,
    ) -> bool {
        if self.are_ruled_out(read.lease.as_ref()) {
            return false;
        }
        let recent = names.iter().zip(&read.markers).filter(|(_, marker)| self.is_recent(marker.as_ref()));
        let changed: Vec<_> = recent.map(|(name, _)| name).collect();
        if changed.is_empty() || !self.has_any_pause().await {
            return false;
        }
        let mut targets = key.map_or_default(|key| self.prefixes_of(key));
        for name in changed {
            let tag = if *name == self.client.names.all() {
                Some(Reserved::Start.text())
            } else {
                self.client.names.tag_of(name)
            };
            targets.extend(tag.map(|tag| CacheInvalidation::Tag(tag.to_owned())));
        }
        let pauses: BTreeSet<_> = targets.iter().map(|what| self.client.names.pause_of(what)).collect();
        let Ok(read) = self.client.read(None, &Vec::from_iter(pauses)).await else { return false };
        read.markers.iter().any(|marker| self.is_recent(marker.as_ref()))
    }

    async fn has_any_pause(&self) -> bool {
        // Counted first, so that a report during the read is not taken for an earlier one.
        let reports = self.reports.load(Ordering::Acquire);
        let Ok(read) = self.client.read(None, &[self.client.names.any_pause()]).await else { return false };
        let has_any = read.markers.iter().any(|marker| self.is_recent(marker.as_ref()));
        if !has_any {
            *self.none_since.lock() = read.lease.map(|lease| (lease, reports));
        }
        has_any
    }

    /// The key, its prefixes, and the empty one. Of a secret key, the tier learns only the function.
    fn prefixes_of(&self, key: &str) -> Vec<CacheInvalidation> {
        let plain = without_version(key);
        let ends = [0].into_iter().chain(plain.match_indices(':').map(|(at, _)| at)).chain([plain.len()]);
        let count = if self.client.names.may_have_value(key) { usize::MAX } else { 2 };
        ends.take(count).map(|end| CacheInvalidation::Prefix(plain[..end].to_owned())).collect()
    }
}
