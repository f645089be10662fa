//! The end of a claim: its entry is stored if that is still allowed, and its waiters are woken.

use super::Change;
use super::claim::Claim;
use super::key_lock::lock;
use crate::entry::{Entry, StoredBy};
use crate::fault_injection::{PlantedBug, planted};
use crate::flights::FlightResult;
use crate::store::Displaced;
use crate::sync::Arc;

/// A claim that ends. Call [`store`](Self::store), [`wake_waiters`](Self::wake_waiters) and
/// [`release`](Self::release), in this order.
pub(crate) struct Ending<'a> {
    claim: &'a Arc<Claim>,
    /// `None` after the waiters were woken.
    result: Option<FlightResult>,
    /// Another load of the key, whose waiters can take the stored value.
    rival: Option<Arc<Claim>>,
    displaced: Displaced,
}

impl<'a> Ending<'a> {
    #[inline]
    pub(crate) fn new(claim: &'a Arc<Claim>, result: FlightResult) -> Self {
        Self { claim, result: Some(result), rival: None, displaced: Displaced::default() }
    }

    /// Gives up the claim, and stores its entry. Returns `false` instead in three cases:
    ///
    /// - The key was written, or a later load was refused, since the load began.
    /// - The entry is already invalid, because one of its tags was invalidated since the load began. Nobody
    ///   could read it, but it could displace a valid entry. Or an abandoned write may still change its
    ///   value.
    /// - The store holds a valid entry that was read from the source later. Otherwise a slow load could undo
    ///   a refresh.
    ///
    /// Without an entry, a value in the result was refused: it is too large, or a setting such as `skip_none`
    /// excludes it. Or a bulk loader returned nothing for the key. Both are newer than the stored value,
    /// which is removed.
    pub(crate) fn store(&mut self, entry: Option<&Arc<Entry>>, by: StoredBy) -> bool {
        let (claim, engine, key) = (self.claim, &*self.claim.engine, self.claim.key.as_ref());
        let is_refused =
            entry.is_none() && matches!(self.result, Some(FlightResult::Value(_) | FlightResult::Absent));
        let mut absence = self.result.as_ref().and_then(|result| result.absence(entry.is_some()));
        if planted(PlantedBug::FlightBeforeEnd) && claim.flight.get().is_none() {
            self.result = None;
        }
        let stored = lock(engine.flights.shard(key), &mut self.displaced, |shard, displaced| {
            if is_refused {
                shard.note_refusal(key, claim.id());
                engine.take_out_older(shard, key, claim.read_stamp, displaced);
            }
            let mut allowed = false;
            let freed = shard.leave(key, |slot| {
                allowed = slot.allows(claim.epoch, claim.id());
                slot.current.take_if(|current| Arc::ptr_eq(current, claim));
            });
            let Some(entry) = entry else { return false };
            if !claim.is_still_absent() && engine.is_superseded(key, entry, displaced) {
                // The key holds a later value.
                (allowed, absence) = (false, None);
            }
            if !(allowed || planted(PlantedBug::NoFence)) || !engine.may_store(key, entry) {
                return false;
            }
            let owned = freed.unwrap_or_else(|| {
                shard.note_load(key);
                self.rival = shard.slot(key).and_then(|slot| slot.current.clone());
                claim.key.clone()
            });
            entry.note_stored_by(by);
            let change = if by == StoredBy::Refresh { Change::REFRESHED } else { Change::STORED };
            engine.store_key(owned, Arc::clone(entry), change, displaced);
            true
        });
        if !stored {
            engine.record_outcome(key, absence);
        }
        stored
    }

    /// Nobody can join the load any more, so a claim without a flight stays without one.
    pub(crate) fn wake_waiters(&mut self) {
        if let (Some(result), Some(flight)) = (self.result.take(), self.claim.flight.get()) {
            flight.finish(result);
        }
        if let Some(rival) = self.rival.take().filter(|_| !planted(PlantedBug::SilentRival)) {
            rival.wake_waiters();
        }
    }

    /// Counts the evictions. The displaced values are dropped with `self`, so no waiter waits for their
    /// destructors.
    #[inline]
    pub(crate) fn release(&mut self) {
        self.claim.engine.note_evictions(&mut self.displaced);
    }
}

impl Drop for Ending<'_> {
    /// For a store that panics.
    #[inline]
    fn drop(&mut self) {
        if self.result.is_some() {
            self.wake_waiters();
        }
    }
}
