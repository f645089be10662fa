//! A `None` or an empty list that any tag of its entity ends, see `key/tag/implied/`.
//!
//! A writer may not know the entity. But each writer of each release changes an epoch for each tag. So the
//! marker of an absence is a hash of all epochs. No tier stores that marker. An earlier release, which
//! ignores the reports of epochs, therefore finds such a record invalid.

use foldhash::HashMap;

use super::SecondTier;
use crate::base::error::CacheResult;
use crate::base::sync::PlainMutex;
use crate::engine::Claim;
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::implied::Implied;
use crate::lease::Marker;
use crate::problem::ProblemKind;
use crate::sharing::tier_storage::TierRead;

/// How many absent keys are watched for a second load.
const WATCHED: usize = 4_096;

#[derive(Default)]
pub(super) struct Absences {
    /// The tags that copies in memory may have.
    in_use: PlainMutex<Vec<&'static str>>,
    /// By the hash of its key: the marker under which an absence was last loaded.
    loaded: PlainMutex<HashMap<u64, Marker>>,
}

impl Absences {
    /// What the report of an epoch ends.
    pub(super) fn invalidations(&self) -> Vec<CacheInvalidation> {
        self.in_use.lock().iter().map(|tag| CacheInvalidation::Tag((*tag).to_owned())).collect()
    }

    /// Reports an absence that a write has ended without filling it. `epochs` are those before its load.
    pub(super) fn record_load(&self, claim: &Claim, entry: &Entry, epochs: &[Marker]) {
        // A read that states `sale:*` has said all that it can.
        let mut absences = entry.tags.names().filter_map(Implied::of_absence).filter(|one| !one.is_learned);
        let Some(Implied { entity, .. }) = absences.next() else { return };
        let (Some(marker), mut loaded) = (Marker::of_all(epochs), self.loaded.lock()) else { return };
        if loaded.len() == WATCHED {
            loaded.clear();
        }
        let before = loaded.insert(claim.key.hash_value(), marker);
        drop(loaded);
        if before.is_some_and(|before| before != marker) {
            let why = format_args!("the function states neither `{entity}:{{id}}` nor `{entity}:*`");
            claim.report_problem(ProblemKind::AbsenceInTier, &why);
        }
    }
}

impl SecondTier {
    /// [`Tier::read`](crate::Tier::read) for markers that may be those of absences.
    pub(super) async fn read(&self, value: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        let stored = self.with_epochs_for_absences(markers);
        let read = self.call(self.config.tier.read(value, stored.as_deref().unwrap_or(markers))).await?;
        Ok(if stored.is_some() { self.with_absences(read, markers) } else { read })
    }

    /// The same for [`Tier::create`](crate::Tier::create).
    pub(super) async fn create(&self, markers: &[String]) -> CacheResult<TierRead> {
        let (stored, ttl) = (self.with_epochs_for_absences(markers), self.config.marker_ttl());
        let read = self.call(self.config.tier.create(stored.as_deref().unwrap_or(markers), ttl)).await?;
        Ok(if stored.is_some() { self.with_absences(read, markers) } else { read })
    }

    fn absence_of(&self, marker: &str) -> Option<&'static str> {
        Some(Implied::of_absence(self.names.tag_of(marker)?)?.absence.as_str())
    }

    /// The names to ask the tier for, with the epochs last. `None` if there is no absence among `markers`.
    fn with_epochs_for_absences(&self, markers: &[String]) -> Option<Vec<String>> {
        let mut absences = markers.iter().filter_map(|name| self.absence_of(name)).peekable();
        absences.peek()?;
        let mut in_use = self.absences.in_use.lock();
        for tag in absences {
            if !in_use.contains(&tag) {
                in_use.push(tag);
            }
        }
        let others = markers.iter().filter(|name| self.absence_of(name).is_none());
        Some(others.cloned().chain(self.names.epochs()).collect())
    }

    /// Turns the answer to those names into that to `markers`.
    fn with_absences(&self, read: TierRead, markers: &[String]) -> TierRead {
        let others = markers.iter().filter(|name| self.absence_of(name).is_none()).count();
        let epochs: Option<Vec<Marker>> = read.markers.iter().skip(others).copied().collect();
        let (of_absence, mut stored) =
            (epochs.and_then(|all| Marker::of_all(&all)), read.markers.into_iter());
        let marker =
            |name: &String| if self.absence_of(name).is_some() { of_absence } else { stored.next()? };
        TierRead { markers: markers.iter().map(marker).collect(), ..read }
    }
}
