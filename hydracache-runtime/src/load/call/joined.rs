//! A call that has joined a flight: how long it waits, and whether it may take the result.

use event_listener::EventListener;

use super::{Call, Step, Waiting};
use crate::engine::{Claim, LoadMode, own_write};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::load_policy::GRACE;
use crate::event::Count;
use crate::fault_injection::{PlantedBug, planted};
use crate::flights::FlightResult;
use crate::load::{Failure, Loaded};
use crate::sync::Arc;
use crate::time::clock::Tick;

impl<T: Clone + Send + Sync + 'static, E> Call<T, E> {
    /// Waits for a flight, or returns a stale value after the soft timeout. `None` if the flight takes too
    /// long: the call then loads itself.
    pub(super) fn wait_for(&mut self, claim: Arc<Claim>, finished: EventListener) -> Option<Step<T, E>> {
        let now = self.own.engine.now();
        let soft_timeout_expired = self.soft_deadline.is_some_and(|deadline| now >= deadline);
        if let Some(stale) = self.stale_after_soft_timeout(soft_timeout_expired) {
            return Some(Step::Done(Ok(stale)));
        }
        let deadline = self.joined.as_ref().map_or(now, |joined| joined.deadline);
        if now >= deadline {
            self.count(Count::WaitTimeout);
            self.end_wait();
            self.timed_out = Some(claim);
            return None;
        }
        let overdue_at = claim.overdue_at(self.patience());
        if now >= overdue_at && self.own.engine.can_leave(&claim) {
            self.end_wait();
            self.timed_out = Some(claim);
            return None;
        }
        let wake_at = if now < overdue_at { deadline.min(overdue_at) } else { deadline };
        let timer = self.own.engine.sleep_until(self.soft_deadline.map_or(wake_at, |soft| soft.min(wake_at)));
        Some(Step::Wait(Box::new(Waiting { finished, timer })))
    }

    /// Ends the wait for a load that was made of something invalidated.
    pub(super) fn after_outdated(&mut self, claim: &Claim) {
        self.end_wait();
        self.count(Count::Rejoin);
        // If even a load that began after this call is outdated, the next one may be too.
        if claim.id() > self.own.id() {
            self.params.mode = LoadMode::WithoutWaiting;
        }
    }

    /// Ends the wait for a flight and records how long it took.
    pub(super) fn end_wait(&mut self) {
        if let Some(joined) = self.joined.take() {
            let waited = self.own.engine.now().nanos_since(joined.since);
            self.own.engine.record_waiting(self.own.counters.as_ref(), waited);
        }
    }

    /// When the call stops waiting for `claim`: after the wait timeout.
    ///
    /// If the load timeout of the flight expires by then, the call waits a little longer than that. Otherwise
    /// all waiters would start loads of their own at the moment in which the flight reports its timeout.
    pub(super) fn wait_deadline(&self, claim: &Claim, since: Tick) -> Tick {
        let deadline = since.plus(self.own.policy.wait_timeout);
        if claim.deadline() <= deadline { deadline.max(claim.deadline().plus(GRACE)) } else { deadline }
    }

    /// Turns the result of a joined flight into the result of this call. `None` if the call must join or lead
    /// again.
    pub(super) fn on_flight_result(
        &mut self,
        claim: &Claim,
        result: &FlightResult,
    ) -> Option<Result<Loaded<T>, Failure<E>>> {
        match result {
            FlightResult::Value(entry) if own_write::outdates_entry(self.own.key.as_str(), entry) => {
                self.params.mode = LoadMode::InWrite;
                None
            }
            FlightResult::Value(entry) if self.is_recent_enough(claim, entry) => match self.read(entry) {
                Ok(()) => Some(Ok(self.loaded(entry, Source::Joined))),
                Err(error) => {
                    self.count_read_error(&error);
                    None
                }
            },
            FlightResult::Value(_) => {
                self.count(Count::Rejoin);
                self.since = Some(self.arrival);
                None
            }
            FlightResult::Refused(error) => {
                Some(self.stale_fallback().ok_or_else(|| Failure::Cache(error.clone())))
            }
            FlightResult::Failed(shared) => {
                if let Some(stale) = self.stale_fallback() {
                    return Some(Ok(stale));
                }
                if let Some(error) = shared.as_ref().and_then(|shared| (self.params.sharing.unshare)(shared))
                {
                    return Some(Err(Failure::Loader(error)));
                }
                self.after_unshared_failure();
                None
            }
            FlightResult::Panicked => {
                self.after_unshared_failure();
                None
            }
            FlightResult::Absent | FlightResult::Abandoned => None,
        }
    }

    /// Lets the call load itself after the second flight without a result for it. Otherwise the waiters of a
    /// source that always fails would wait for each other, one after the other.
    fn after_unshared_failure(&mut self) {
        self.unshared_failures = self.unshared_failures.saturating_add(1);
        if self.unshared_failures == 2 {
            self.count(Count::SelfLoad);
            self.params.mode = LoadMode::Separate;
        }
    }

    /// Whether `claim`, which found no value, reflects every invalidation from before this call.
    ///
    /// A missing value has no tags, so any invalidation between the start of the flight and this call may
    /// have been about it. In that case the call then joins only flights that began after it.
    pub(super) fn knows_absence(&mut self, claim: &Claim) -> bool {
        let recent = self.since.is_some()
            || claim.read_stamp.stamp >= self.arrival
            || planted(PlantedBug::OutdatedAbsence);
        if !recent {
            self.count(Count::Rejoin);
            self.since = Some(self.arrival);
        }
        recent
    }

    /// Whether the value of a joined flight reflects every invalidation from before this call.
    ///
    /// That is so if the flight began after the call arrived. An older flight qualifies if nothing that its
    /// value depends on was invalidated since the flight began. This includes tags that were derived from the
    /// value, and the tags of this call, because callers of one key may declare different tags.
    ///
    /// It would be wrong to check only for invalidations between the start of the flight and the arrival of
    /// the call: a tag remembers its latest invalidation only, so a later one hides an earlier one.
    fn is_recent_enough(&self, claim: &Claim, entry: &Entry) -> bool {
        if planted(PlantedBug::JoinerChecksArrival) {
            return !entry.cells.last_raised_within(claim.read_stamp.stamp, self.arrival);
        }
        self.since.is_some()
            || claim.read_stamp.stamp >= self.arrival
            || (self.own.engine.validity.hold_since(&entry.cells, claim.read_stamp.stamp)
                && self.own.cells.hold_since(claim.read_stamp.stamp))
    }
}
