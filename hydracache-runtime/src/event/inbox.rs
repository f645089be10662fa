//! The unread events of one subscriber.

use std::collections::VecDeque;
use std::mem;
use std::task::{Context, Poll, Waker};

use super::cache_event::CacheEvent;
use super::filter::Filter;
use super::recv_error::CacheEventRecvError;
use super::wakes::Wakes;
use crate::base::sync::Mutex;

/// The bounded queue of one subscriber. When it is full, the oldest event is overwritten.
///
/// Each subscriber has its own queue. So events that it did not subscribe to cannot push out others, and
/// `Lagged` counts only events that it would have received. The events themselves are shared.
#[derive(Debug)]
pub(super) struct Inbox {
    filter: Filter,
    capacity: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    unread: VecDeque<CacheEvent>,
    /// Events overwritten since the last `Lagged` error.
    missed: u64,
    waiting: Option<Waker>,
    closed: bool,
}

/// The next event or error, or pending.
type Next = Poll<Result<CacheEvent, CacheEventRecvError>>;

impl Inbox {
    pub(super) fn new(filter: Filter, capacity: usize) -> Self {
        Self { filter, capacity, state: Mutex::default() }
    }

    pub(super) fn filter(&self) -> &Filter {
        &self.filter
    }

    /// Adds an event. Returns `true` if another event was overwritten. Runs no user code.
    pub(super) fn deliver(&self, event: &CacheEvent, wakes: &mut Wakes) -> bool {
        let mut state = self.state.lock();
        let full = state.unread.len() >= self.capacity;
        if full {
            state.unread.pop_front();
            state.missed += 1;
        }
        state.unread.push_back(event.clone());
        if let Some(waker) = state.waiting.take() {
            wakes.push(waker);
        }
        full
    }

    /// Stops delivery. Unread events remain readable.
    pub(super) fn close(&self, wakes: &mut Wakes) {
        let mut state = self.state.lock();
        state.closed = true;
        if let Some(waker) = state.waiting.take() {
            wakes.push(waker);
        }
    }

    pub(super) fn next(&self) -> Next {
        self.state.lock().next()
    }

    /// Returns the next event, or registers the waker.
    pub(super) fn poll_next(&self, cx: &Context<'_>) -> Next {
        {
            let mut state = self.state.lock();
            let next = state.next();
            let has_this_waker = state.waiting.as_ref().is_some_and(|waker| waker.will_wake(cx.waker()));
            if next.is_ready() || has_this_waker {
                return next;
            }
        }
        // Cloning or dropping a waker runs code of the caller's executor, which must not happen under the
        // lock.
        let waker = cx.waker().clone();
        let mut state = self.state.lock();
        // An event may have arrived while the lock was released, and it would wake nobody.
        let next = state.next();
        let unused = if next.is_ready() { Some(waker) } else { state.waiting.replace(waker) };
        drop(state);
        drop(unused);
        next
    }
}

impl State {
    /// Reports lost events first, because they are older than all unread ones. `Closed` comes only after the
    /// last event.
    fn next(&mut self) -> Next {
        if self.missed > 0 {
            return Poll::Ready(Err(CacheEventRecvError::Lagged(mem::take(&mut self.missed))));
        }
        match self.unread.pop_front() {
            Some(event) => Poll::Ready(Ok(event)),
            None if self.closed => Poll::Ready(Err(CacheEventRecvError::Closed)),
            None => Poll::Pending,
        }
    }
}
