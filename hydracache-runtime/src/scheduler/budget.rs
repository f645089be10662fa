//! The extra loads of one function: how many run, and which wait. `engine/claims/extra_loads.rs` says which
//! loads these are.
//!
//! A load that takes much longer than usual is *overdue*, and makes room for another one. But the whole
//! source may hang, and then more loads would do harm. So there are three limits:
//!
//! | loads | at most |
//! |---|---|
//! | that are not overdue | `max_extra_loads` |
//! | with those that became overdue after the source has last answered in time | twice that |
//! | all | four times that |
//!
//! A load that outlasts its soft timeout has begun as that of a caller, so it can exceed these limits.
//! [`Budget::is_congested`] says when callers stop beginning such loads.
//!
//! With the default of 4, such loads are not limited while only a few are late, and can fill a small pool.
//! Once over a quarter are late, at most 16 run, and at most 8 if the last four were all late.
//!
//! One hedge may go ahead of the queue. Keys that have hung, or failed twice, wait in a second queue. If hung
//! loads use up the limits, healthy keys wait until one of them ends. Loads that outlive their callers do not
//! count here.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::Wake;

use event_listener::{Event, EventListener};

use super::refresh_queue::{End, RefreshQueue};
use super::soft_timeouts::SoftTimeouts;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::PlainMutex;
use crate::base::time::clock::{Clock, Tick};
use crate::base::time::timer::Alarm;

/// The most loads in each queue: as many as a cache of the default size has entries.
pub(crate) const MAX_QUEUED: usize = 10_000;

/// Retries and hedged loads each get at most `max_extra_loads` permits, overdue or not. So keys that are
/// known to hang leave the rest to healthy ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ExtraLoad {
    Refresh,
    /// The refresh of a value whose earlier refreshes have failed.
    Retry,
    /// A load beside another one of its key.
    Hedge,
}

/// A semaphore whose limit comes with each call, because a function may use several caches.
#[derive(Default)]
pub(crate) struct Budget {
    state: PlainMutex<State>,
    /// Whether any extra load runs. If none does, an ordinary load need not take the lock to record its
    /// answer.
    is_in_use: AtomicBool,
    released: Event,
}

#[derive(Default)]
struct State {
    /// The running loads of each kind of [`ExtraLoad`].
    running: [u64; 3],
    /// The running loads that are not overdue.
    on_time: u64,
    /// The running loads that became overdue after the source has last answered in its usual time.
    overdue_since_answer: u64,
    /// How often the source has answered in its usual time.
    answers: u64,
    soft_timeouts: SoftTimeouts,
    refreshes: RefreshQueue<Queued>,
    /// The queued retries, each with its number.
    retries: VecDeque<(u64, Queued)>,
    /// Both queues number their loads in the order of arrival.
    last_number: u64,
    /// A thread is in [`Budget::start_queued`].
    is_starting: bool,
}

struct Queued {
    limit: u64,
    start: Box<dyn FnOnce(Permit) + Send>,
}

impl State {
    fn total(&self) -> u64 {
        self.running.iter().sum()
    }

    /// Whether the retries, or the hedged loads, have all the permits that their kind may have.
    fn has_its_share(&self, kind: ExtraLoad, limit: u64) -> bool {
        kind != ExtraLoad::Refresh && self.running[kind as usize] >= limit
    }

    /// Whether one more load of this kind stays within the three limits of the table above.
    fn has_room(&self, kind: ExtraLoad, limit: u64) -> bool {
        // Queued refreshes take each permit that is released, so a caller that wants to hedge would never get
        // one. Such a caller may exceed the first limit by one.
        let ahead_of_queue = u64::from(kind == ExtraLoad::Hedge && !self.refreshes.is_empty());
        // Retries and hedged loads are for keys in trouble. They leave the last permit to a healthy key.
        let for_healthy_key = u64::from(kind != ExtraLoad::Refresh);
        let fits = self.on_time < limit.saturating_add(ahead_of_queue)
            && self.on_time + self.overdue_since_answer + for_healthy_key < limit.saturating_mul(2)
            && self.total() + for_healthy_key < limit.saturating_mul(4);
        (fits && !self.has_its_share(kind, limit)) || planted(PlantedBug::EndlessBudget)
    }

    /// Takes the load that may start now out of its queue, if there is one.
    fn next(&mut self) -> Option<(ExtraLoad, Queued)> {
        if self.is_turn_of_retry() {
            let (_, retry) = self.retries.pop_front()?;
            return Some((ExtraLoad::Retry, retry));
        }
        let (_, oldest) = self.refreshes.oldest()?;
        if !self.has_room(ExtraLoad::Refresh, oldest.limit) {
            return None;
        }
        // The neighbours of a key that hangs often hang too, as the rows of one server do. So while a load is
        // overdue, the queue is served from its other end.
        let end = if self.overdue_since_answer > 0 { End::Newest } else { End::Oldest };
        Some((ExtraLoad::Refresh, self.refreshes.pop(end)?))
    }

    /// Whether the oldest retry may start. While refreshes of healthy keys wait, a retry goes first only if
    /// it came before them and no other retry runs.
    fn is_turn_of_retry(&self) -> bool {
        let Some((number, retry)) = self.retries.front() else { return false };
        let may_pass_refreshes = match self.refreshes.oldest() {
            Some((oldest, _)) => *number < oldest && self.running[ExtraLoad::Retry as usize] == 0,
            None => true,
        };
        may_pass_refreshes && self.has_room(ExtraLoad::Retry, retry.limit)
    }
}

impl Budget {
    /// Whether a load would probably outlast its soft timeout, and then exceed a limit.
    ///
    /// A full second limit counts only if the latest loads were all late. So a few slow keys leave the others
    /// their fresh values. A full third limit counts only if many loads are late, because a slow tail fills
    /// it although most queries would be fast.
    pub(crate) fn is_congested(&self, kind: ExtraLoad, limit: u64) -> bool {
        let state = self.state.lock();
        let fills_second_limit = state.on_time + state.overdue_since_answer >= limit.saturating_mul(2);
        let fills_third_limit = state.total() >= limit.saturating_mul(4);
        (fills_second_limit && state.soft_timeouts.are_unbroken(limit))
            || (fills_third_limit && state.soft_timeouts.are_frequent(limit))
            || state.has_its_share(kind, limit)
    }

    /// A permit, if there is room for the load now.
    pub(crate) fn take(self: &Arc<Self>, kind: ExtraLoad, limit: u64) -> Option<Permit> {
        let mut state = self.state.lock();
        if state.has_room(kind, limit) { Some(self.grant(&mut state, kind)) } else { None }
    }

    /// A permit for a load that has outlasted its soft timeout. The load runs already, so it gets the permit
    /// even without room.
    pub(crate) fn take_after_soft_timeout(self: &Arc<Self>, kind: ExtraLoad, limit: u64) -> Permit {
        let mut state = self.state.lock();
        state.soft_timeouts.record(limit);
        self.grant(&mut state, kind)
    }

    /// Counts a load as running and on time, until its permit is dropped.
    fn grant(self: &Arc<Self>, state: &mut State, kind: ExtraLoad) -> Permit {
        state.running[kind as usize] += 1;
        state.on_time += 1;
        self.is_in_use.store(true, Relaxed);
        let load = Running { budget: Arc::clone(self), kind, stage: PlainMutex::new(Stage::OnTime) };
        Permit { load: Arc::new(load), alarm: None }
    }

    pub(crate) fn is_queue_full(&self, kind: ExtraLoad) -> bool {
        let state = self.state.lock();
        let queued = if kind == ExtraLoad::Refresh { state.refreshes.len() } else { state.retries.len() };
        queued >= MAX_QUEUED
    }

    /// Records that a caller has read a key whose refresh waits, which moves the refresh ahead. `number`
    /// comes from [`queue`](Self::queue).
    pub(crate) fn record_read(&self, number: u64) {
        self.state.lock().refreshes.record_read(number);
    }

    /// Calls `start` as soon as there is room, on the thread that has made it. `start` must not block.
    /// Returns the number of the load in the queue.
    pub(crate) fn queue(
        self: &Arc<Self>,
        kind: ExtraLoad,
        limit: u64,
        start: Box<dyn FnOnce(Permit) + Send>,
    ) -> u64 {
        let mut state = self.state.lock();
        state.last_number += 1;
        let number = state.last_number;
        if kind == ExtraLoad::Refresh {
            state.refreshes.push(number, Queued { limit, start });
        } else {
            state.retries.push_back((number, Queued { limit, start }));
        }
        drop(state);
        self.start_queued();
        number
    }

    /// Starts queued loads while there is room. Call it without the lock.
    ///
    /// Only one call does this at a time, and the others leave their work to it. Otherwise loads that end at
    /// once would start each other recursively.
    fn start_queued(self: &Arc<Self>) {
        let mut state = self.state.lock();
        if state.is_starting {
            return;
        }
        state.is_starting = true;
        while let Some((kind, queued)) = state.next() {
            let permit = self.grant(&mut state, kind);
            // `start` may drop its permit, which takes this lock.
            drop(state);
            // A runtime that has shut down drops the arguments of the load here, which is user code. A panic
            // in it must not leave `is_starting` set, or no queued load would ever start again.
            drop(catch_unwind(AssertUnwindSafe(|| (queued.start)(permit))));
            state = self.state.lock();
        }
        state.is_starting = false;
        if state.total() == 0 {
            // Nothing runs, so the queues are empty. The reset also frees their memory.
            *state = State::default();
            self.is_in_use.store(false, Relaxed);
        }
    }

    #[inline]
    pub(crate) fn is_in_use(&self) -> bool {
        self.is_in_use.load(Relaxed)
    }

    /// Records that a load has returned in its usual time. The source as a whole does not hang then, so the
    /// overdue loads no longer count against the second limit.
    pub(crate) fn record_answer(self: &Arc<Self>, is_within_soft_timeout: bool) {
        let mut state = self.state.lock();
        state.answers += 1;
        state.overdue_since_answer = 0;
        if is_within_soft_timeout {
            state.soft_timeouts.record_timely_answer();
        }
        drop(state);
        self.start_queued();
    }

    /// Each load that ends or becomes overdue wakes one listener.
    pub(crate) fn listen(&self) -> EventListener {
        self.released.listen()
    }
}

impl std::fmt::Debug for Budget {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Budget").finish_non_exhaustive()
    }
}

/// The right to run one extra load, until it is dropped. Do not drop it under a lock: that starts others.
#[derive(Debug)]
pub(crate) struct Permit {
    load: Arc<Running>,
    alarm: Option<Alarm>,
}

#[derive(Debug)]
struct Running {
    budget: Arc<Budget>,
    kind: ExtraLoad,
    stage: PlainMutex<Stage>,
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    OnTime,
    /// The load became overdue when `State::answers` had this value.
    Overdue(u64),
    Ended,
}

impl Permit {
    /// Sets an alarm that makes the load overdue at this time, unless the permit is dropped before.
    pub(crate) fn overdue_at(mut self, clock: &dyn Clock, at: Tick) -> Self {
        self.alarm = Some(clock.wake_at(at.on_clock(), Arc::clone(&self.load).into()));
        self
    }

    pub(crate) fn is_overdue(&self) -> bool {
        matches!(*self.load.stage.lock(), Stage::Overdue(_))
    }
}

impl Running {
    /// Applies a change that may free room, and then offers that room: first to the queues, then to a caller
    /// that waits. Both locks are released before that.
    fn make_room(&self, change: impl FnOnce(&mut State, &mut Stage)) {
        change(&mut self.budget.state.lock(), &mut self.stage.lock());
        self.budget.start_queued();
        self.budget.released.notify_additional(1);
    }
}

impl Wake for Running {
    /// The alarm of the permit has fired, so the load becomes overdue unless it has just ended.
    fn wake(self: Arc<Self>) {
        self.make_room(|state, stage| {
            if let Stage::OnTime = stage {
                state.on_time -= 1;
                state.overdue_since_answer += 1;
                *stage = Stage::Overdue(state.answers);
            }
        });
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.load.make_room(|state, stage| {
            state.running[self.load.kind as usize] -= 1;
            match std::mem::replace(stage, Stage::Ended) {
                Stage::OnTime => state.on_time -= 1,
                Stage::Overdue(since) if since == state.answers => state.overdue_since_answer -= 1,
                // A later answer has reset that count, so it no longer includes this load.
                Stage::Overdue(_) | Stage::Ended => {}
            }
        });
    }
}
