//! The loads that a call could wait for, as the schedule sees them. All of this runs under the lock of the
//! key.

use std::ops::ControlFlow;

use super::Claim;
use super::SingleFlight;
use super::line::{Needs, Place, Takes, is_usable};
use super::recency::{Occasion, Oldest, Recency};
use super::request::{FlightRequest, FlightStart, LoadMode, Wait};
use super::schedule::{self, Caller, Loads, Next, Reason, Surplus};
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::engine::Slot;
use crate::memory::store::Displaced;
use crate::scheduler::{ExtraLoad, Permit};

impl SingleFlight<'_> {
    /// Tells the schedule what the call finds, and carries out all but the start of a load.
    pub(super) fn ask_schedule(
        self,
        slot: Option<&mut Slot>,
        claim: &Claim,
        request: &FlightRequest,
        place: &mut Option<Box<Place>>,
        now: Tick,
        displaced: &mut Displaced,
    ) -> ControlFlow<FlightStart, Start> {
        let Some(slot) = slot else {
            let Next::Load(reason, _) = schedule::next(&Loads::NONE, &request.caller, now) else {
                unreachable!("there is nothing to wait for")
            };
            if request.waits_for_pass(reason) {
                return ControlFlow::Break(FlightStart::NeedsPass);
            }
            return ControlFlow::Continue(Start { reason, first_beside: None, permit: None, surplus: None });
        };
        let mut caller = request.caller_in(slot, claim);
        let mut candidates = self.candidates(slot, claim, request, place.as_deref());
        if let Some(Place { watched, .. }) = place.as_deref()
            && candidates.loads.iter().any(|load| Arc::ptr_eq(load, watched))
            && caller.counts_on(&watched.as_load(), now)
        {
            candidates.loads.retain(|load| load.first_beside() <= watched.id());
        }
        let usable: Vec<_> = candidates.loads.iter().map(|load| load.as_load()).collect();
        let loads = Loads {
            usable: &usable,
            current: slot.current.as_ref().map(|load| load.as_load()),
            running: slot.loads(),
            quiet_until: slot.quiet_until().unwrap_or(Tick::ALWAYS),
            hangs_until: self.hangs_until(claim, request, displaced),
        };
        let mut next = schedule::next(&loads, &caller, now);
        let mut permit = None;
        if matches!(next, Next::Load(Reason::Overdue, _)) && candidates.need_permit(request) {
            permit = claim.extra_loads().try_permit(ExtraLoad::Hedge);
            if permit.is_none() {
                caller.lacks_permit = true;
                next = schedule::next(&loads, &caller, now);
            }
        }
        ControlFlow::Break(match next {
            Next::Load(reason, _) if request.waits_for_pass(reason) => FlightStart::NeedsPass,
            Next::Load(reason, surplus) => {
                // In the other modes the call would load anyway, so its load is no hedge and replaces none.
                let is_shared = request.mode == LoadMode::Shared;
                let first_beside = if is_shared { candidates.first } else { None };
                let surplus = if is_shared { candidates.make_room(slot, surplus) } else { None };
                return ControlFlow::Continue(Start { reason, first_beside, permit, surplus });
            }
            Next::AskAt(until) => {
                let load = candidates.wait(slot, claim, request, place);
                FlightStart::Waits(Wait { load, until, is_deferred: caller.lacks_permit })
            }
            Next::TakeStale => FlightStart::TakesStale,
            Next::SoftTimeout => FlightStart::SoftTimeout,
        })
    }

    /// See [`Loads::hangs_until`]. The stale value of the call knows it. Call it under the lock of the key.
    fn hangs_until(self, claim: &Claim, request: &FlightRequest, displaced: &mut Displaced) -> Tick {
        let wants_new_value = request.rejected.is_some() || request.mode.reloads();
        if !claim.notices_hangs() || wants_new_value {
            return Tick::ALWAYS;
        }
        let Some(entry) = self.engine.memory.peek(claim.key.as_ref()) else { return Tick::ALWAYS };
        let given_up = entry.given_up();
        let hangs = given_up.hangs && claim.has_database_of(&entry);
        // This may be the last reference, which must not be dropped under the lock.
        displaced.take(entry);
        if hangs { given_up.until } else { Tick::ALWAYS }
    }

    fn candidates(
        self,
        slot: &Slot,
        claim: &Claim,
        request: &FlightRequest,
        place: Option<&Place>,
    ) -> Candidates {
        let (mut loads, oldest) = self.usable_loads(slot, claim, request, place);
        let are_usable = !loads.is_empty();
        // With `hedge = false`, the call waits for the end of a load that it cannot join.
        if !are_usable
            && request.queues
            && let Some(current) = &slot.current
            && !request.is_awaited_by(current)
        {
            loads.push(Arc::clone(current));
        }
        let first = loads.first().map(|load| load.id());
        loads.retain(|load| !load.is_hopeless());
        Candidates { loads, are_usable, first, oldest }
    }

    /// The running loads whose value would suit the call, the oldest first. Also returns which loads
    /// the call may take from now on.
    fn usable_loads(
        self,
        slot: &Slot,
        claim: &Claim,
        request: &FlightRequest,
        place: Option<&Place>,
    ) -> (Vec<Arc<Claim>>, Oldest) {
        let mut oldest = place.map_or(Oldest(claim.read_stamp), |place| place.oldest);
        let mut usable = Vec::new();
        if !request.joins {
            return (usable, oldest);
        }
        let takes_public = request.mode == LoadMode::Shared;
        let needs = Needs {
            type_id: claim.options.type_id,
            database: claim.options.settings.database,
            write: claim.ancestry.write(),
            takes_public,
        };
        let join =
            Occasion::Join { call: claim, slot, validity: &self.engine.validity, since: request.since };
        for load in slot.joinable() {
            let recency = oldest.recency_of(load, join);
            if recency == Recency::Outdated {
                // The earlier loads are outdated too.
                break;
            }
            if recency == Recency::Recent && load.id() < oldest.0.reading {
                oldest = Oldest(load.read_stamp);
            }
            if is_usable(load, recency, needs) {
                usable.push(Arc::clone(load));
            }
        }
        usable.reverse();
        // A waiter keeps its load, even if new callers no longer find it.
        if let Some(Place { watched, .. }) = place
            && !watched.standing.has_left()
            && !usable.iter().any(|load| Arc::ptr_eq(load, watched))
            && is_usable(watched, oldest.recency_of(watched, Occasion::KeepWatching { call: claim }), needs)
        {
            let older = usable.partition_point(|load| load.id() < watched.id());
            usable.insert(older, Arc::clone(watched));
        }
        // A wait for such a load could never end.
        usable.retain(|load| !request.is_awaited_by(load));
        (usable, oldest)
    }
}

impl FlightRequest {
    /// Whether the caller must pass the gate before it loads for this `reason`. Hedges and turns have their
    /// own limits.
    fn waits_for_pass(&self, reason: Reason) -> bool {
        self.needs_pass && reason == Reason::NoUsableLoad
    }

    /// Whether the node that this caller answers may be the one that `load` waits for.
    fn is_awaited_by(&self, load: &Claim) -> bool {
        load.options.asks_owner && self.answers_peer
    }

    /// What the schedule knows of the call, at its place in the line of `slot`.
    fn caller_in(&self, slot: &Slot, claim: &Claim) -> Caller {
        let forbids_hedges = slot.current.as_ref().is_some_and(|load| load.options.policy.never_hedges);
        // A key that joins a query which runs anyway need not let others go first.
        let ahead = if self.is_paid_for { 0 } else { slot.ahead_of(claim) };
        Caller { may_hedge: self.caller.may_hedge && !forbids_hedges, ahead, ..self.caller }
    }
}

/// A call may start a load.
pub(super) struct Start {
    pub(super) reason: Reason,
    /// The id of the oldest load that the call could have waited for.
    pub(super) first_beside: Option<u64>,
    pub(super) permit: Option<Permit>,
    /// The load that must make room.
    pub(super) surplus: Option<Arc<Claim>>,
}

/// The loads that a call could wait for.
struct Candidates {
    /// The oldest first.
    loads: Vec<Arc<Claim>>,
    /// If not, the call would only wait for the end of the one load (`hedge = false`).
    are_usable: bool,
    /// The id of the oldest such load, even if nobody polls it.
    first: Option<u64>,
    /// Which loads the call may take from now on.
    oldest: Oldest,
}

impl Candidates {
    /// Whether a load beside these is an extra load. Beside one without a caller, it only takes that place.
    fn need_permit(&self, request: &FlightRequest) -> bool {
        let has_caller = self.loads.last().is_some_and(|newest| newest.cancellation().is_none());
        self.are_usable && has_caller && !request.is_paid_for
    }

    /// The load to cancel.
    fn make_room(&self, slot: &mut Slot, surplus: Option<Surplus>) -> Option<Arc<Claim>> {
        match surplus? {
            Surplus::Outdated => slot.current.clone(),
            Surplus::Hedge => {
                // A hedge that is overdue too counts as a failure: the trouble is not one dead connection.
                slot.line.get_or_insert_default().record_failure(None);
                self.loads.last().cloned()
            }
        }
    }

    /// Puts the call into the line. Returns the load that it watches.
    fn wait(
        &self,
        slot: &mut Slot,
        claim: &Claim,
        request: &FlightRequest,
        place: &mut Option<Box<Place>>,
    ) -> Arc<Claim> {
        let newest = self.loads.last().expect("the schedule lets a call wait only for a load");
        let place = place.get_or_insert_with(|| Box::new(Place::new(claim, newest)));
        place.watched = Arc::clone(newest);
        place.oldest = self.oldest;
        let takes =
            Takes { watched: self.are_usable, others: request.joins && request.mode == LoadMode::Shared };
        slot.wait(claim, place, takes);
        Arc::clone(newest)
    }
}
