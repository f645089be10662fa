//! The state machine of a load: join a flight or lead one.

mod joined;

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use event_listener::EventListener;

use crate::audit::Auditor;
use crate::engine::{
    Arrival, Blocked, Claim, Edge, FlightRequest, FlightStart, LoadMode, Patience, Waiter, own_write,
};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::read::ReadError;
use crate::error::Error;
use crate::event::{CacheEventKind, Count};
use crate::flights::FlightResult;
use crate::load::check::Check;
use crate::load::leader::Leader;
use crate::load::task_scope::TaskScope;
use crate::load::{Failure, LoadParams, Loaded};
use crate::sync::Arc;
use crate::time::clock::Tick;
use crate::time::sleep::Sleep;

/// A call that missed. [`next`](Self::next) returns what its driver must do: return, run the loader, or wait.
pub(crate) struct Call<T, E> {
    /// Begins if the call becomes a leader.
    pub(in crate::load) own: Arc<Claim>,
    pub(in crate::load) params: LoadParams<T, E>,
    /// The sequence number at the start of the call. Whatever was invalidated before it must not be returned.
    arrival: u64,
    /// Join only flights that began at this sequence number or later. Set when a joined value was too old.
    since: Option<u64>,
    /// Boxed, because most calls never wait.
    joined: Option<Box<Joined>>,
    /// The flight for which the call has waited long enough, or must not wait. It is not joined again.
    timed_out: Option<Arc<Claim>>,
    rejected: Option<Arc<Entry>>,
    /// When the soft timeout expires. `None` after that.
    pub(in crate::load) soft_deadline: Option<Tick>,
    /// Joined flights that failed or panicked without an error for this call.
    unshared_failures: u8,
    /// The loader that makes this call is a bulk load that already loads the key.
    beside_bulk_load: bool,
    /// The call was counted as a hit, a miss or a join.
    counted: bool,
}

/// A flight that the call waits for.
struct Joined {
    claim: Arc<Claim>,
    /// Registers the wait for deadlock detection.
    #[allow(dead_code, reason = "it acts when it is dropped")]
    edge: Option<Edge>,
    /// When the wait began.
    since: Tick,
    /// Tells the load that it is needed.
    #[allow(dead_code, reason = "it acts when it is dropped")]
    waiter: Waiter,
    /// When the wait timeout expires.
    deadline: Tick,
}

/// What the driver of a [`Call`] does next.
pub(crate) enum Step<T, E> {
    /// Return the result.
    Done(Result<Loaded<T>, Failure<E>>),
    /// Take the [`leader`](Call::leader) at once, and run the loader.
    Leads,
    /// Wait, then call [`Call::next`] again.
    Wait(Box<Waiting>),
}

/// Ends when the joined flight has finished or a timeout of the call has expired.
pub(crate) struct Waiting {
    finished: EventListener,
    timer: Sleep,
}

impl Future for Waiting {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        match Pin::new(&mut self.finished).poll(context) {
            Poll::Ready(()) => Poll::Ready(()),
            Poll::Pending => Pin::new(&mut self.timer).poll(context),
        }
    }
}

impl<T: Clone + Send + Sync + 'static, E> Call<T, E> {
    /// A call whose look-up missed.
    ///
    /// `arrival` may be noted after the look-up: a later number only makes the check of joined values
    /// stricter.
    #[inline]
    pub(crate) fn new(own: Arc<Claim>, arrival: Arrival, mut params: LoadParams<T, E>) -> Self {
        own.note_miss();
        let is_dry_run = params.audit.is_some() && own.engine.auditor().is_some_and(Auditor::is_dry_run);
        if (!arrival.may_share || is_dry_run) && !params.mode.reloads() {
            params.mode = LoadMode::FromSource;
        }
        if own_write::outdates(own.key.as_str(), &own.cells) && params.mode != LoadMode::ForceReload {
            params.mode = LoadMode::InWrite;
        }
        let soft_timeout = own.policy.soft_timeout;
        let soft_deadline = (soft_timeout != 0).then(|| own.read_stamp.at.plus(soft_timeout));
        Self {
            own,
            params,
            arrival: arrival.seq,
            since: None,
            joined: None,
            timed_out: None,
            rejected: None,
            soft_deadline,
            unshared_failures: 0,
            beside_bulk_load: false,
            counted: false,
        }
    }

    /// Makes the call ignore `entry`, which the store holds but the caller does not accept.
    pub(crate) fn rejecting(mut self, entry: Arc<Entry>) -> Self {
        self.rejected = Some(entry);
        self
    }

    /// Starts a background refresh of `entry`. Returns `None` if the key is already being loaded.
    pub(crate) fn begin_refresh(mut self, entry: Arc<Entry>) -> Option<Leader<T, E>> {
        self.rejected = Some(Arc::clone(&entry));
        let patience = Patience::of_refresh(self.own.policy.wait_timeout);
        match self.request_flight(patience) {
            FlightStart::Leads => {
                self.count(Count::Refresh);
                Some(self.leader(Some(entry)))
            }
            FlightStart::Found(_) | FlightStart::Joined(_) => None,
        }
    }

    /// The check, if the call is a hit that the audit checks. Then the call has no further step.
    #[inline]
    pub(crate) fn take_check(&mut self) -> Option<Check<T>> {
        let audited = self.params.audit.as_mut()?;
        let hit = audited.hit.take()?;
        Some(audited.check(&self.own, hit, Source::Hit))
    }

    /// See [`Recursions`](crate::nested::Recursions).
    #[inline]
    pub(in crate::load) fn kept_by_recursion(&mut self) -> Option<Result<Loaded<T>, Failure<E>>> {
        let mode = self.params.mode;
        let entry = self.own.kept_by_recursion().filter(|_| mode == LoadMode::InWrite || !mode.reloads())?;
        self.answer_with(entry)
    }

    /// Claims the key if this is the first step and nobody else wants it. Then go on as after
    /// [`Step::Leads`].
    #[inline]
    pub(crate) fn claim_free_key(&mut self) -> bool {
        let is_shared = !self.own.policy.alone && self.params.mode != LoadMode::InWrite;
        let leads = !self.counted && is_shared && self.own.engine.claim(&self.own);
        if leads {
            self.count_call(Count::Miss, None);
        }
        leads
    }

    /// The load that the call could not join, because its own loader is a part of a bulk load.
    pub(crate) fn beside_bulk_load(&self) -> Option<Arc<Claim>> {
        self.timed_out.clone().filter(|_| self.beside_bulk_load)
    }

    /// Advances the call and returns what its driver must do. Never blocks.
    pub(crate) fn next(&mut self) -> Step<T, E> {
        loop {
            // A single call needs a value. If a bulk load has found none, the call loads itself.
            if let Some(step) = self.next_in_bulk() {
                return step;
            }
        }
    }

    /// As [`next`](Self::next), for one key of a bulk call. `None` ends the call without a value: the bulk
    /// load of another caller has found none for this key.
    pub(crate) fn next_in_bulk(&mut self) -> Option<Step<T, E>> {
        loop {
            if let Some(joined) = &self.joined {
                let claim = Arc::clone(&joined.claim);
                match claim.flight().result_or_wait() {
                    // Without a value, nothing says whether the write outdates the answer.
                    Ok(FlightResult::Absent | FlightResult::Failed(_)) if own_write::is_running() => {
                        self.end_wait();
                        self.params.mode = LoadMode::InWrite;
                    }
                    Ok(result) if result.is_answer() && !claim.suits(&self.own) => {
                        self.after_outdated(&claim);
                    }
                    Ok(result) => {
                        self.end_wait();
                        if result.is_answer() && !matches!(result, FlightResult::Value(_)) {
                            claim.note_no_value(|| None);
                        }
                        if let FlightResult::Absent = result
                            && self.knows_absence(&claim)
                        {
                            return None;
                        }
                        if let Some(result) = self.on_flight_result(&claim, result) {
                            return Some(Step::Done(result));
                        }
                    }
                    Err(finished) => {
                        if let Some(result) = self.stored_by_rival(&claim) {
                            return Some(Step::Done(result));
                        }
                        if let Some(step) = self.wait_for(claim, finished) {
                            return Some(step);
                        }
                    }
                }
            }
            if let Some(step) = self.join_or_lead() {
                return Some(step);
            }
        }
    }

    /// How long the call waits for a load.
    fn patience(&self) -> Patience {
        let usual = self.own.engine.load_times(self.own.counters.as_ref()).usual();
        Patience::new(usual, self.own.policy.wait_timeout)
    }

    /// The value of another load of the key that has ended before `claim`.
    fn stored_by_rival(&mut self, claim: &Claim) -> Option<Result<Loaded<T>, Failure<E>>> {
        if !claim.has_rivals {
            return None;
        }
        let entry = self.own.engine.stored_by_rival(&self.own, &self.flight_request(self.patience()))?;
        self.on_found(entry)
    }

    fn flight_request(&self, patience: Patience) -> FlightRequest {
        FlightRequest {
            since: self.since,
            mode: if self.own.policy.alone { LoadMode::Unshared } else { self.params.mode },
            rejected: self.rejected.clone(),
            timed_out: self.timed_out.clone(),
            patience,
            answers_peer: TaskScope::answers_peer(),
        }
    }

    fn request_flight(&mut self, patience: Patience) -> FlightStart {
        let (engine, request) = (Arc::clone(&self.own.engine), self.flight_request(patience));
        engine.begin(&mut self.own, &request)
    }

    /// `refreshes` is the entry that callers get during a background refresh.
    #[inline]
    pub(crate) fn leader(&mut self, refreshes: Option<Arc<Entry>>) -> Leader<T, E> {
        let reloads = self.rejected.is_some() || self.params.mode.reloads();
        Leader::new(Arc::clone(&self.own), self.params.take(), refreshes, reloads)
    }

    /// Takes a value that was stored meanwhile, joins a flight, or leads a new one. `None` means: go on in
    /// [`next`](Self::next).
    fn join_or_lead(&mut self) -> Option<Step<T, E>> {
        if self.params.mode == LoadMode::InWrite
            && let Some(cycle) = self.own.cycle_in_write()
        {
            return Some(self.in_cycle(cycle));
        }
        match self.request_flight(self.patience()) {
            FlightStart::Found(entry) => self.on_found(entry).map(Step::Done),
            FlightStart::Joined(claim) => {
                match Edge::join(&claim) {
                    Ok(edge) => {
                        // Before it is counted, so that a thread that sees the counter can rely on the
                        // waiter.
                        let waiter = Waiter::new(&claim);
                        self.count_call(Count::Join, None);
                        let since = self.own.engine.now();
                        let deadline = self.wait_deadline(&claim, since);
                        self.joined = Some(Box::new(Joined { claim, edge, since, waiter, deadline }));
                    }
                    Err(Blocked::ByBulkLoad) => {
                        self.beside_bulk_load = true;
                        self.timed_out = Some(claim);
                    }
                    Err(Blocked::Cycle(cycle)) => return Some(self.in_cycle(cycle)),
                }
                None
            }
            FlightStart::Leads => {
                self.count_call(Count::Miss, None);
                if self.own.is_hedge {
                    self.count(Count::Hedge);
                }
                Some(Step::Leads)
            }
        }
    }

    fn in_cycle(&mut self, cycle: Error) -> Step<T, E> {
        self.count_call(Count::Join, None);
        self.count(Count::Cycle);
        Step::Done(Err(Failure::Cache(cycle)))
    }

    /// Returns a value, or a cached error, that another call has just stored. `None` if this call cannot use
    /// it.
    fn on_found(&mut self, entry: Arc<Entry>) -> Option<Result<Loaded<T>, Failure<E>>> {
        if own_write::outdates_entry(self.own.key.as_str(), &entry) {
            self.params.mode = LoadMode::InWrite;
            return None;
        }
        self.answer_with(entry)
    }

    fn answer_with(&mut self, entry: Arc<Entry>) -> Option<Result<Loaded<T>, Failure<E>>> {
        match self.read(&entry) {
            Ok(()) => {
                self.count_call(Count::Hit, Some(&entry));
                Some(Ok(self.loaded(&entry, Source::Hit)))
            }
            Err(error) => {
                if let ReadError::Failure(shared) = &error
                    && let Some(error) = (self.params.sharing.unshare)(shared)
                {
                    self.count_call(Count::Hit, Some(&entry));
                    self.own.engine.note_entry(self.own.key.as_str(), &entry);
                    return Some(Err(Failure::Loader(error)));
                }
                self.count_read_error(&error);
                self.rejected = Some(entry);
                None
            }
        }
    }

    /// Reads the value of an entry as a `T`.
    pub(in crate::load) fn read(&self, entry: &Entry) -> Result<(), ReadError> {
        let version = self.own.settings.version;
        entry.stored.read(&self.params.format, self.own.engine.codec(), version).map(drop)
    }

    /// The value of an entry. It must have been [read](Self::read) before.
    pub(in crate::load) fn loaded(&self, entry: &Arc<Entry>, source: Source) -> Loaded<T> {
        self.own.engine.note_entry(self.own.key.as_str(), entry);
        Loaded::new(Arc::clone(entry), source, self.own.engine.now().since(entry.created))
    }

    /// Counts the call as a hit, a miss or a join and emits the event. `entry` is the entry of a hit. Does
    /// nothing from the second time on, so that a call which joins several flights is counted once.
    #[inline]
    fn count_call(&mut self, count: Count, entry: Option<&Entry>) {
        if !self.counted {
            self.counted = true;
            self.count(count);
            let key = self.own.key.as_ref();
            let kind = match entry {
                Some(entry) => {
                    entry.note_hits(1);
                    CacheEventKind::Hit
                }
                None => {
                    // A dry run reports why the cache would have missed.
                    let is_forced = match self.params.mode {
                        LoadMode::FromSource => !self.own.engine.auditor().is_some_and(Auditor::is_dry_run),
                        mode => mode.reloads(),
                    };
                    self.own.engine.record_miss(self.own.counters.as_ref(), key, is_forced);
                    CacheEventKind::Miss
                }
            };
            self.own.engine.report_read(kind, key, entry);
        }
    }

    fn count_read_error(&self, error: &ReadError) {
        if let Some(count) = error.counts_as() {
            self.count(count);
        }
    }

    pub(crate) fn count(&self, count: Count) {
        self.own.count(count);
    }
}
