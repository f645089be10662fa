//! [`Visit`]: one call at the gate, from its miss until it loads or has an answer.

use std::mem;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use super::{Gate, Pass, Places};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::Arc;
use crate::base::time::clock::{Clock, Tick};
use crate::base::time::sleep::Sleep;

/// The shortest pause of a waiting call, in nanoseconds.
const SHORTEST_PAUSE: u64 = 1_000_000;

/// How many loads of one key start in the usual time of a load, unless `max_extra_loads` is lower.
const LOADS_OF_KEY: u64 = 4;

/// When a call that nobody wakes looks again. That adds at most a quarter to its wait.
fn look_again_at(waits_since: Tick, now: Tick) -> Tick {
    now.plus((now.nanos_since(waits_since) / 4).max(SHORTEST_PAUSE))
}

/// What the gate needs to know of a function at one moment. Times are in nanoseconds.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Terms {
    /// The `max_extra_loads` of its cache.
    pub(crate) fewest_places: u64,
    /// `None` before its first load.
    pub(crate) usual_time: Option<u64>,
    pub(crate) late_after: u64,
    pub(crate) overdue_after: u64,
}

impl Terms {
    /// For how long disturbed calls wait for an earlier load. `None` if they wait for its end.
    fn patience(self) -> Option<u64> {
        let usual_time = self.usual_time.filter(|_| !planted(PlantedBug::DisturbedCallKeepsWaiting))?;
        Some(usual_time / self.loads_of_key())
    }

    /// Whether a key with this many running loads may get another. If it has many, it may be much slower than
    /// the other keys, or hang.
    fn allows_another_load(self, running: u32) -> bool {
        u64::from(running) <= self.loads_of_key() + 1
    }

    fn loads_of_key(self) -> u64 {
        self.fewest_places.min(LOADS_OF_KEY)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Outside,
    Queued {
        since: Tick,
    },
    /// It has a place, after waiting for this many nanoseconds.
    Admitted {
        waited: u64,
    },
}

/// Dropping it leaves the gate.
pub(crate) struct Visit {
    gate: Arc<Gate>,
    clock: Arc<dyn Clock>,
    call: u64,
    stage: Stage,
    timer: Option<Sleep>,
    has_queued: bool,
    /// When it next counts the loads of its key, after it has found too many.
    counts_again_at: Tick,
    /// If not, the call is an ordinary miss that has found a queue at the gate.
    pub(crate) is_disturbed: bool,
}

impl Visit {
    pub(crate) fn new(gate: Arc<Gate>, clock: Arc<dyn Clock>, call: u64) -> Self {
        Self {
            gate,
            clock,
            call,
            stage: Stage::Outside,
            timer: None,
            has_queued: false,
            counts_again_at: Tick::ALWAYS,
            is_disturbed: false,
        }
    }

    /// Whether the call has been in the queue at any time.
    pub(crate) fn has_queued(&self) -> bool {
        self.has_queued
    }

    pub(crate) fn is_queued(&self) -> bool {
        matches!(self.stage, Stage::Queued { .. })
    }

    pub(crate) fn is_admitted(&self) -> bool {
        matches!(self.stage, Stage::Admitted { .. })
    }

    /// Takes a place, if the call can have one now.
    pub(crate) fn try_enter(&mut self, now: Tick) -> bool {
        let has_place = self.gate.change(|places| places.take(self.call));
        if has_place {
            self.stage = Stage::Admitted { waited: self.waited(now) };
        }
        has_place
    }

    /// Makes the call wait for a place, at most until its `deadline`. Nobody tells it that a write has ended,
    /// or that its value is stored, so it also looks again by a timer.
    pub(crate) fn queue(&mut self, terms: Terms, now: Tick, deadline: Tick) {
        let since = if let Stage::Queued { since } = self.stage { since } else { now };
        self.stage = Stage::Queued { since };
        self.has_queued = true;
        self.gate.change(|places| places.give_up_if_stalled(terms.overdue_after, since, now));
        self.timer = Some(Sleep::until(Arc::clone(&self.clock), look_again_at(since, now).min(deadline)));
    }

    /// Pending while the call is queued, until it has a place or must look again.
    pub(crate) fn poll_queue(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if !self.is_queued() {
            return Poll::Ready(());
        }
        let waker = context.waker().clone();
        let (has_place, _unused_waker) = self.gate.change(|places| {
            if places.take(self.call) {
                (true, Some(waker))
            } else {
                (false, places.enqueue(self.call, waker))
            }
        });
        if has_place {
            self.stage = Stage::Admitted { waited: self.waited(Tick::of(&*self.clock)) };
        } else if let Some(timer) = &mut self.timer {
            ready!(Pin::new(timer).poll(context));
        }
        self.timer = None;
        Poll::Ready(())
    }

    /// For a call that waits for a load which `began` before it. Ready when it should give that load up.
    /// `running` counts the loads of its key.
    pub(crate) fn poll_giving_up(
        &mut self,
        terms: Terms,
        began: Tick,
        running: impl Fn() -> u32,
        context: &mut Context<'_>,
    ) -> Poll<()> {
        let Some(patience) = terms.patience() else { return Poll::Pending };
        loop {
            let at = began.plus(patience).max(self.counts_again_at);
            let timer = self.timer.get_or_insert_with(|| Sleep::until(Arc::clone(&self.clock), at));
            ready!(timer.poll_until(at, context));
            if terms.allows_another_load(running()) {
                return Poll::Ready(());
            }
            self.counts_again_at = look_again_at(began, Tick::of(&*self.clock));
        }
    }

    /// How many nanoseconds the call has been queued.
    pub(crate) fn waited(&self, now: Tick) -> u64 {
        match self.stage {
            Stage::Outside => 0,
            Stage::Queued { since } => now.nanos_since(since),
            Stage::Admitted { waited } => waited,
        }
    }

    /// Whether so many loads have passed the gate that the time of another may be that of their queue at the
    /// source. Such a time must not become the usual one, or no load would be late any more.
    pub(crate) fn is_crowded(&self, terms: Terms) -> bool {
        self.gate.places.lock().taken() > terms.fewest_places && !planted(PlantedBug::CrowdedLoadIsUsual)
    }

    /// Hands the place to the load of this call, which `began` just now. `None` if the call has no place.
    pub(crate) fn begin_load(&mut self, terms: Terms, began: Tick) -> Option<Pass> {
        if !self.is_admitted() {
            return None;
        }
        self.stage = Stage::Outside;
        Some(Pass {
            gate: Arc::clone(&self.gate),
            clock: Arc::clone(&self.clock),
            late_at: began.plus(terms.late_after),
            fewest_places: terms.fewest_places,
        })
    }

    /// Leaves the queue, or gives back a place that no load has used. The call may come again.
    pub(crate) fn leave(&mut self) {
        self.timer = None;
        match mem::replace(&mut self.stage, Stage::Outside) {
            Stage::Outside => {}
            Stage::Queued { .. } => drop(self.gate.change(|places| places.dequeue(self.call))),
            Stage::Admitted { .. } => self.gate.change(Places::free),
        }
    }
}

impl Drop for Visit {
    fn drop(&mut self) {
        self.leave();
    }
}
