//! Parked loads: a load that could continue, but whose caller does not poll it.
//!
//! That happens in `buffered` while the body of the loop runs, and in a branch that `select!` has put aside.
//! Only the leader can poll its load, so the waiters must notice this and load the key themselves.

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

/// How long a woken load may wait for its poll, in nanoseconds. A busy scheduler needs some time too, and
/// more for each waiter that is ahead of the load in its queue.
pub(crate) fn poll_delay(waiters: u64) -> u64 {
    (50 + waiters.saturating_sub(1).min(450)) * 1_000_000
}

/// How many of these delays show that a load is parked. With several threads one is not enough: the system
/// may have paused the thread of the load, or the whole process.
fn delays_until_parked() -> u8 {
    let is_alone = Handle::try_current().is_ok_and(|it| it.runtime_flavor() == RuntimeFlavor::CurrentThread);
    if is_alone { 1 } else { 3 }
}

/// The same for a waiter in the task of the load, in polls of that waiter.
const POLLS: u8 = 8;

/// The bits of [`Progress::state`]. The higher ones count the polls.
const WOKEN: u64 = 1;
const POLLING: u64 = 2;

/// The waker of a load. It passes each wake-up on to the caller, and shows it to the waiters.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    state: AtomicU64,
    wakers: PlainMutex<Wakers>,
    is_parked: AtomicBool,
}

/// Nobody is woken under their lock: a waiter may be a load too, which wakes its own waiters.
#[derive(Debug, Default)]
struct Wakers {
    /// `None` until the first poll has returned.
    caller: Option<Waker>,
    has_returned: bool,
    task: Option<Task>,
    waiters: Vec<Waker>,
    /// How often the waiters were woken.
    round: u64,
}

impl Wakers {
    /// Returns the waiters to wake.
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
    /// Polls the load once.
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
        self.state.store(((self.polls() + 1) << 2) | POLLING, Ordering::Relaxed);
        self.is_parked.store(false, Ordering::Relaxed);
        let polled = load(&mut Context::from_waker(&waker_ref(self)));
        if polled.is_pending() {
            self.wait(context.waker());
        }
        polled
    }

    /// Most loads of a memoized function never wait, so the caller is recorded only after the poll.
    fn wait(&self, caller: &Waker) {
        let mut wakers = self.wakers.lock();
        let is_known = wakers.caller.as_ref().is_some_and(|known| known.will_wake(caller));
        let _replaced = (!is_known).then(|| wakers.caller.replace(caller.clone()));
        wakers.task = Some(Task::current());
        drop(wakers);
        if self.state.fetch_and(!POLLING, Ordering::SeqCst) & WOKEN != 0 {
            if !is_known {
                caller.wake_by_ref();
            }
            self.tell_waiters();
        }
    }

    /// Makes it new again.
    #[inline]
    pub(crate) fn reset(&mut self) {
        if self.wakers.get_mut().is_used() {
            self.wakers = PlainMutex::default();
        }
        (*self.state.get_mut(), *self.is_parked.get_mut()) = (0, false);
    }

    /// Releases all wakers: a socket may keep the waker of a load long after its end.
    pub(crate) fn release(&self) {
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

    /// The state, if the load was woken and is not being polled.
    fn unpolled(&self) -> Option<u64> {
        Some(self.state.load(Ordering::SeqCst)).filter(|state| state & (WOKEN | POLLING) == WOKEN)
    }
}

impl ArcWake for Progress {
    fn wake_by_ref(progress: &Arc<Self>) {
        progress.state.fetch_or(WOKEN, Ordering::SeqCst);
        let mut wakers = progress.wakers.lock();
        let (caller, waiters) = (wakers.caller.clone(), wakers.end_round());
        drop(wakers);
        if caller.is_none() && waiters.is_empty() {
            return;
        }
        // The caller may be a load too, so this is as deep as the recursion.
        grow_stack(|| {
            caller.into_iter().for_each(Waker::wake);
            waiters.into_iter().for_each(Waker::wake);
        });
    }
}

/// What one waiter has seen of a load.
#[derive(Default)]
pub(crate) struct Watcher {
    seen: Option<u64>,
    /// How often in a row it has seen the same unpolled state.
    repeats: u8,
    /// The round in which it has asked to be woken.
    round: Option<u64>,
    pause: Option<Sleep>,
}

impl Watcher {
    /// Ready if the load is parked. `pause` sleeps for the [`poll_delay`].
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
            let before = std::mem::replace(&mut self.seen, load.unpolled());
            self.repeats = if self.seen.is_some() && before == self.seen { self.repeats + 1 } else { 0 };
            let was_woken = self.round.take_if(|round| *round != wakers.round).is_some();
            let was_polled =
                if before.is_some() { before != self.seen } else { was_woken && self.seen.is_none() };
            let is_same_task = wakers.task == Some(Task::current());
            if self.seen.is_none() && !was_polled {
                if !wakers.has_returned && self.round.replace(wakers.round).is_none() {
                    wakers.waiters.push(context.waker().clone());
                }
                return Poll::Pending;
            }
            drop(wakers);
            if self.repeats >= if is_same_task { POLLS } else { delays_until_parked() } {
                break;
            }
            if is_same_task && !was_polled {
                context.waker().wake_by_ref();
                return Poll::Pending;
            }
            // Also after a poll of a healthy load, so that not each of its wake-ups wakes all waiters.
            self.pause = Some(pause());
        }
        load.is_parked.store(true, Ordering::Release);
        Poll::Ready(())
    }

    /// Whether the last poll, which was pending, has arranged a wake-up before `deadline`. Then the waiter
    /// needs no timer for that yet.
    pub(crate) fn wakes_before(&self, deadline: Tick) -> bool {
        self.pause.as_ref().map_or(self.seen.is_some(), |pause| pause.ends_before(deadline))
    }
}
