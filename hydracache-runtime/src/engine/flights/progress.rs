//! Parked loads: a load that could continue, but whose caller does not poll it.
//!
//! That happens in `buffered` while the body of the loop runs, and in a branch that `select!` has put aside.
//! Only the leader can poll its load, so the waiters must notice this and load the key themselves.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::ThreadId;

use event_listener::{Event, EventListener};
use tokio::task;

use crate::sync::stack::with_room;
use crate::sync::{Arc, PlainMutex};
use crate::time::sleep::Sleep;

/// How long a woken load may wait for its poll, in nanoseconds. A busy scheduler needs some time too.
pub(crate) const POLL_DELAY: u64 = 50_000_000;

/// The same for a waiter in the task of the load, in polls of that waiter.
const POLLS: u8 = 8;

/// The bits of [`Progress::state`]. The higher ones count the polls.
const WOKEN: u64 = 1;
const POLLING: u64 = 2;

/// The waker of a load. It passes each wake-up on to the caller, and shows it to the waiters.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    state: AtomicU64,
    /// The waker and the task of the caller.
    caller: PlainMutex<(Option<Waker>, Option<Task>)>,
    woken: std::sync::OnceLock<Event>,
    is_parked: AtomicBool,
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
    pub(crate) fn poll<R>(
        self: &Arc<Self>,
        context: &mut Context<'_>,
        load: impl FnOnce(&mut Context<'_>) -> Poll<R>,
    ) -> Poll<R> {
        // A model cannot schedule the locks and wait lists here.
        if cfg!(hydracache_shuttle) {
            return load(context);
        }
        let polls = self.state.load(Ordering::Relaxed) >> 2;
        self.state.store(((polls + 1) << 2) | POLLING, Ordering::Relaxed);
        self.is_parked.store(false, Ordering::Relaxed);
        let _replaced = self.caller.lock().0.replace(context.waker().clone());
        let polled = load(&mut Context::from_waker(&Waker::from(Arc::clone(self))));
        if polled.is_pending() {
            self.caller.lock().1 = Some(Task::current());
            if self.state.fetch_and(!POLLING, Ordering::SeqCst) & WOKEN != 0 {
                self.tell_waiters();
            }
        }
        polled
    }

    /// Releases the waker of the caller: a socket may keep the waker of a load long after its end.
    pub(crate) fn release(&self) {
        let _waker = self.caller.lock().0.take();
    }

    pub(crate) fn is_parked(&self) -> bool {
        self.is_parked.load(Ordering::Acquire)
    }

    fn tell_waiters(&self) {
        // Pairs with the fence in `Event::listen`.
        std::sync::atomic::fence(Ordering::SeqCst);
        if let Some(woken) = self.woken.get() {
            woken.notify(usize::MAX);
        }
    }

    /// The state, if the load was woken and is not being polled.
    fn unpolled(&self) -> Option<u64> {
        Some(self.state.load(Ordering::SeqCst)).filter(|state| state & (WOKEN | POLLING) == WOKEN)
    }
}

impl Wake for Progress {
    fn wake(self: Arc<Self>) {
        self.state.fetch_or(WOKEN, Ordering::SeqCst);
        let caller = self.caller.lock().0.clone();
        // The caller may be a load too, so this is as deep as the recursion.
        with_room(|| caller.map(Waker::wake));
        self.tell_waiters();
    }
}

/// What one waiter has seen of a load.
#[derive(Default)]
pub(crate) struct Watcher {
    seen: Option<u64>,
    polls: u8,
    woken: Option<EventListener>,
    pause: Option<Sleep>,
}

impl Watcher {
    /// Ready if the load is parked. `pause` sleeps for the [`POLL_DELAY`].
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
                if self.seen.is_some() && load.unpolled() == self.seen {
                    break;
                }
            }
            let was_woken = self.woken.as_mut().is_some_and(|woken| Pin::new(woken).poll(context).is_ready());
            let mut woken = load.woken.get_or_init(Event::new).listen();
            let before = std::mem::replace(&mut self.seen, load.unpolled());
            let is_same_task = load.caller.lock().1 == Some(Task::current());
            self.woken = None;
            if self.seen.is_some() && is_same_task {
                self.polls = if before == self.seen { self.polls + 1 } else { 0 };
                if self.polls == POLLS {
                    break;
                }
                context.waker().wake_by_ref();
                return Poll::Pending;
            } else if self.seen.is_some() || (was_woken && !is_same_task) {
                // Also if the load was polled, so that its wake-ups do not each wake all waiters.
                self.pause = Some(pause());
            } else if Pin::new(&mut woken).poll(context).is_pending() {
                self.woken = Some(woken);
                return Poll::Pending;
            }
        }
        load.is_parked.store(true, Ordering::Release);
        Poll::Ready(())
    }
}
