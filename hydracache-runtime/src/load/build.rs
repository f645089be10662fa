//! From the value of a load to its entry.

use std::time::Duration;

use super::leader::Leader;
use crate::cluster::PeerValue;
use crate::engine::{Claim, EntrySpec, FoundInTier, enter};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::error::Error;
use crate::event::{CacheEventKind, Obstacle};
use crate::sync::Arc;
use crate::time::clock::Tick;

/// The time to live of a value that has expired on its way from another node.
const SHORTEST_TTL: Duration = Duration::from_millis(1);

/// Where a value was found instead of being loaded.
pub(super) enum Found {
    Nowhere,
    InTier(Box<FoundInTier>),
    AtOwner(Box<PeerValue>),
}

/// An entry that nobody else knows yet.
pub(super) struct Built {
    pub(super) entry: Arc<Entry>,
    pub(super) source: Source,
    pub(super) place: Place,
}

/// Where an entry is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// Also in the second tier, if there is one.
    Memory,
    Tier,
    /// Only the caller gets it, and the stored value stays. The write around the call decides about that.
    Caller,
    Nowhere,
}

impl<T: Clone + Send + Sync + 'static, E> Leader<T, E> {
    #[inline]
    pub(super) fn build(&self, value: T, found: Found) -> Built {
        let claim: &Arc<Claim> = &self.claim;
        let (engine, now) = (&claim.engine, claim.engine.now());
        let mut spec =
            EntrySpec { cells: claim.cells.clone(), settings: claim.settings, ..EntrySpec::default() };
        // The hook is user code, so deadlock detection covers it.
        let hook = self.params.value_hook.as_ref();
        let wanted =
            hook.map_or(Ok(true), |hook| enter(claim, || hook.call(&value)).apply(engine, &mut spec));
        let source = self.limit(&mut spec, found, now);
        spec.dependencies = claim.dependencies();
        let tier_only = spec.settings.tier_only;
        // The weight does not see spare capacity, and a clone has none.
        let is_weighed = engine.config().in_bytes && spec.settings.weight.is_none();
        let new = self.params.format.enter(if is_weighed { enter(claim, || value.clone()) } else { value });
        let finish = || engine.entry(claim.key.as_str(), new, claim.read_stamp, spec);
        // So is `Serialize`, which weighs the value.
        let (entry, wanted) = match if engine.config().in_bytes { enter(claim, finish) } else { finish() } {
            Ok(entry) => (entry, wanted),
            Err((entry, error)) => (entry, wanted.and(Err(error))),
        };
        let place = self.place(&entry, wanted, source, tier_only);
        if place != Place::Nowhere && entry.fresh_until() <= now {
            let took = now.since(claim.read_stamp.at);
            claim.report_obstacle(Obstacle::ExpiresWhileLoading, &format_args!("it took {took:?}"));
        }
        if source == Source::Loaded {
            self.claim.emit(CacheEventKind::LoadSucceeded, Some(&entry));
        }
        Built { entry, source, place }
    }

    /// Limits an entry by where its value is from.
    #[inline]
    fn limit(&self, spec: &mut EntrySpec, found: Found, now: Tick) -> Source {
        let Claim { engine, counters, cells, read_stamp, .. } = &**self.claim;
        match found {
            Found::Nowhere => {
                let took = now.nanos_since(read_stamp.at);
                engine.load_times(counters.as_ref()).add(took);
                engine.record_load(counters.as_ref(), took, self.claim.refreshes.is_none());
                (spec.copy_use, spec.markers) =
                    self.tier_write.of_copy(spec.cells.tag_count() > cells.tag_count());
                Source::Loaded
            }
            Found::InTier(found) => {
                self.claim.add_names(&found.inner, &spec.cells);
                found.limit(spec);
                Source::Tier
            }
            Found::AtOwner(sent) => {
                let own = spec.settings.ttl.map(|ttl| ttl.saturating_sub(sent.age()));
                let left = own.into_iter().chain(self.claim.add_sent(sent.dependencies(), &spec.cells)).min();
                let left = left.map_or(Duration::MAX, |left| left.max(SHORTEST_TTL));
                spec.settings.ttl =
                    Some(left.min(engine.config().near_ttl)).filter(|ttl| *ttl != Duration::MAX);
                Source::Owner
            }
        }
    }

    #[inline]
    fn place(&self, entry: &Entry, wanted: Result<bool, Error>, source: Source, tier_only: bool) -> Place {
        let Claim { engine, key, .. } = &**self.claim;
        let is_in_tier =
            || source == Source::Tier || enter(&self.claim, || self.tier_write.stores(engine, entry));
        match wanted {
            _ if self.ends_tentative(&entry.cells) => Place::Caller,
            Ok(true) if source == Source::Owner && engine.config().near_ttl.is_zero() => Place::Nowhere,
            Ok(true) if tier_only && is_in_tier() && !engine.is_in_doubt(key.as_str(), &entry.cells) => {
                Place::Tier
            }
            Ok(true) => Place::Memory,
            Ok(false) => Place::Nowhere,
            Err(error) => {
                self.claim.report_obstacle(Obstacle::NotStored, &error);
                Place::Nowhere
            }
        }
    }
}
