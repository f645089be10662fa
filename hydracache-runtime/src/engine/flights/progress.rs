//! Parked loads: a load that could continue, but whose caller does not poll it.
//!
//! A load is parked in `buffered` while the body of the loop runs, and in a branch that `select!` has put
//! aside. Only the leader can poll its load, so the waiters must notice this and load the key themselves.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::thread::ThreadId;

use futures_util::task::{ArcWake, waker_ref};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task;

use crate::base::sync::stack::grow_stack;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::base::time::sleep::Sleep;

/// How many poll delays of the schedule show that a load is parked. With several threads one is not enough:
/// the system may have paused the thread of the load, or the whole process.
fn delays_until_parked() -> u8 {
    let has_one_thread =
        Handle::try_current().is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::CurrentThread);
    if has_one_thread { 1 } else { 3 }
}

/// How many polls of a waiter show that a load in the same task is parked. Such a waiter needs no timer,
/// because each of its polls proves that the task has run.
const POLLS: u8 = 8;

/// A bit of [`Progress::state`]: the load was woken since its latest poll began.
const WOKEN: u64 = 1;
/// A bit of [`Progress::state`]: the load is being polled. The bits above this one count the polls.
const POLLING: u64 = 2;

/// The waker of a load. It passes each wake-up on to the caller, and shows it to the waiters.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    state: AtomicU64,
    wakers: PlainMutex<Wakers>,
    is_parked: AtomicBool,
}

/// Who is woken with a load. Nobody is woken under the lock of this struct: a waiter may be a load too, which
/// wakes its own waiters.
#[derive(Debug, Default)]
struct Wakers {
    /// `None` until the first poll has returned.
    caller: Option<Waker>,
    has_returned: bool,
    /// The task that has polled the load last.
    task: Option<Task>,
    waiters: Vec<Waker>,
    /// How often the waiters were woken.
    round: u64,
}

impl Wakers {
    /// Returns the waiters to wake. Each of them must register again for the next round.
    #[inline]
    fn end_round(&mut self) -> Vec<Waker> {
        self.round += 1;
        std::mem::take(&mut self.waiters)
    }

    #[inline]
    fn is_used(&self) -> bool {
        self.caller.is_some() || !self.waiters.is_empty() || self.has_returned
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Task {
    OfTokio(task::Id),
    OfThread(ThreadId),
}

impl Task {
    fn current() -> Self {
        task::try_id().map_or_else(|| Self::OfThread(std::thread::current().id()), Self::OfTokio)
    }
}

impl Progress {
    /// Polls the load once, with `self` as its waker, so that the waiters see each wake-up and each poll.
    #[inline]
    pub(crate) fn poll<R>(
        self: &Arc<Self>,
        context: &mut Context<'_>,
        load: impl FnOnce(&mut Context<'_>) -> Poll<R>,
    ) -> Poll<R> {
        // A model cannot schedule the locks and wait lists here.
        if cfg!(hydracache_shuttle) {
            return load(context);
        }
        // This store also clears `WOKEN`. Only the caller of the load counts polls, so no count is lost.
        self.state.store(((self.polls() + 1) << 2) | POLLING, Ordering::Relaxed);
        self.is_parked.store(false, Ordering::Relaxed);
        let polled = load(&mut Context::from_waker(&waker_ref(self)));
        if polled.is_pending() {
            self.wait(context.waker());
        }
        polled
    }

    /// Ends a poll that was pending, and records whom to wake. That is done only after the poll, because most
    /// loads of a memoized function never wait.
    fn wait(&self, caller: &Waker) {
        let mut wakers = self.wakers.lock();
        let is_known = wakers.caller.as_ref().is_some_and(|known| known.will_wake(caller));
        // The old waker is dropped after the lock, because its drop may run any code.
        let _replaced = if is_known { None } else { wakers.caller.replace(caller.clone()) };
        wakers.task = Some(Task::current());
        drop(wakers);
        // The caller is recorded before `WOKEN` is read, and `wake_by_ref` sets `WOKEN` before it reads the
        // caller. So at least one side passes on a wake-up that races with this function.
        let state = self.state.fetch_and(!POLLING, Ordering::SeqCst);
        let was_woken_during_poll = state & WOKEN != 0;
        if was_woken_during_poll {
            // A wake-up during the poll has reached only a caller that was recorded before it.
            if !is_known {
                caller.wake_by_ref();
            }
            // The load counts as unpolled only from now on, so the waiters must look again.
            self.tell_waiters();
        }
    }

    /// Prepares this value for another load.
    #[inline]
    pub(crate) fn reset(&mut self) {
        if self.wakers.get_mut().is_used() {
            self.wakers = PlainMutex::default();
        }
        *self.state.get_mut() = 0;
        *self.is_parked.get_mut() = false;
    }

    /// Releases all wakers: a socket may keep the waker of a load long after its end.
    pub(crate) fn release(&self) {
        // The binding keeps the wakers until the lock is released.
        let _wakers =
            std::mem::replace(&mut *self.wakers.lock(), Wakers { has_returned: true, ..Wakers::default() });
    }

    /// How often the load was polled.
    #[inline]
    pub(crate) fn polls(&self) -> u64 {
        self.state.load(Ordering::Relaxed) >> 2
    }

    pub(crate) fn is_parked(&self) -> bool {
        self.is_parked.load(Ordering::Acquire)
    }

    fn tell_waiters(&self) {
        let waiters = self.wakers.lock().end_round();
        waiters.into_iter().for_each(Waker::wake);
    }

    /// The state, if the load was woken and is not being polled. The state counts the polls, so two equal
    /// results prove that the load was not polled between them.
    fn unpolled(&self) -> Option<u64> {
        let state = self.state.load(Ordering::SeqCst);
        if state & (WOKEN | POLLING) == WOKEN { Some(state) } else { None }
    }
}

impl ArcWake for Progress {
    fn wake_by_ref(progress: &Arc<Self>) {
        progress.state.fetch_or(WOKEN, Ordering::SeqCst);
        let mut wakers = progress.wakers.lock();
        let caller = wakers.caller.clone();
        let waiters = wakers.end_round();
        drop(wakers);
        if caller.is_none() && waiters.is_empty() {
            return;
        }
        // The caller may be a load too, which wakes its own caller. So these calls nest as deeply as the
        // recursion of the loads.
        grow_stack(|| {
            if let Some(caller) = caller {
                caller.wake();
            }
            waiters.into_iter().for_each(Waker::wake);
        });
    }
}

/// What one waiter has seen of a load.
#[derive(Default)]
pub(crate) struct Watcher {
    /// The result of [`Progress::unpolled`] at the latest look.
    seen: Option<u64>,
    /// How often in a row it has seen the same unpolled state.
    repeats: u8,
    /// The round in which it has asked to be woken.
    round: Option<u64>,
    pause: Option<Sleep>,
}

impl Watcher {
    /// Ready if the load is parked: several looks in a row have found it woken, but not polled. `pause`
    /// sleeps for one poll delay between two looks.
    pub(crate) fn poll(
        &mut self,
        load: &Progress,
        pause: impl Fn() -> Sleep,
        context: &mut Context<'_>,
    ) -> Poll<()> {
        while !load.is_parked() {
            if let Some(pause) = &mut self.pause {
                std::task::ready!(Pin::new(pause).poll(context));
                self.pause = None;
            }
            let mut wakers = load.wakers.lock();
            let before = self.seen;
            self.seen = load.unpolled();
            let needs_poll = self.seen.is_some();
            self.repeats = if needs_poll && before == self.seen { self.repeats + 1 } else { 0 };
            let was_woken = self.round.is_some_and(|round| round != wakers.round);
            if was_woken {
                self.round = None;
            }
            // The load was polled if it needed a poll, or was woken, and no longer waits for that poll.
            let was_polled = if before.is_some() { before != self.seen } else { was_woken && !needs_poll };
            let is_same_task = wakers.task == Some(Task::current());
            if !needs_poll && !was_polled {
                // The load waits for its source, so there is nothing to watch until its next wake-up.
                let is_registered = self.round.is_some();
                if !wakers.has_returned && !is_registered {
                    self.round = Some(wakers.round);
                    wakers.waiters.push(context.waker().clone());
                }
                return Poll::Pending;
            }
            drop(wakers);
            // A timer wakes the waiter from another thread, which lets it overtake the tasks that are queued
            // in tokio. So after its delays it yields once, and a load that is merely queued gets its turn.
            let delays = delays_until_parked();
            let repeats_until_parked = if is_same_task { POLLS } else { delays + 1 };
            if self.repeats >= repeats_until_parked {
                break;
            }
            let yields = if is_same_task { !was_polled } else { self.repeats == delays };
            if yields {
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            // A waiter also pauses after a poll of a healthy load. Otherwise each wake-up of that load would
            // wake all of its waiters.
            self.pause = Some(pause());
        }
        load.is_parked.store(true, Ordering::Release);
        Poll::Ready(())
    }

    /// Whether the last poll, which was pending, has arranged a wake-up before `deadline`. Then the waiter
    /// needs no timer for that yet.
    pub(crate) fn wakes_before(&self, deadline: Tick) -> bool {
        match &self.pause {
            Some(pause) => pause.ends_before(deadline),
            // A waiter that has seen an unpolled load, and does not pause, has woken itself.
            None => self.seen.is_some(),
        }
    }
}
