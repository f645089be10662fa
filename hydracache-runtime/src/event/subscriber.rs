//! The receiver of events.

use std::fmt;
use std::future::poll_fn;
use std::task::Poll;

use super::cache_event::CacheEvent;
use super::filter::Filter;
use super::hub::{EventHub, Subscription};
use super::recv_error::CacheEventRecvError;
use crate::base::sync::block_on;

/// A subscription to the events of a cache, in the order in which they happened.
///
/// The cache never waits for a subscriber. Each subscriber has a queue of 1,024 unread events, unless the
/// cache was built with another capacity. When the queue is full, the oldest events are lost, and the
/// subscriber receives [`Lagged`](CacheEventRecvError::Lagged) with their number.
///
/// A subscription does not keep the cache alive. After the cache is dropped, the subscriber receives its
/// unread events and then [`Closed`](CacheEventRecvError::Closed). Dropping the subscription unsubscribes. No
/// async runtime is needed.
///
/// Cost: without subscribers, no event is created. Otherwise each event copies its key and tags, and each
/// subscriber adds one filter check.
#[must_use = "dropping it unsubscribes"]
pub struct CacheEvents {
    subscription: Subscription,
}

impl EventHub {
    /// Subscribes to the events from now on that pass `filter`.
    pub(crate) fn subscribe(&self, filter: Filter) -> CacheEvents {
        CacheEvents { subscription: self.register(filter) }
    }
}

impl CacheEvents {
    pub(super) fn subscription(&self) -> &Subscription {
        &self.subscription
    }

    /// Waits for the next event and returns it.
    ///
    /// Cancel safe: no event is lost if the future is dropped, for example in `select!`.
    ///
    /// # Errors
    ///
    /// [`Lagged`](CacheEventRecvError::Lagged) if events were lost since the last call. The next call returns
    /// the oldest event that is left. [`Closed`](CacheEventRecvError::Closed) if the cache was dropped and
    /// all events were read.
    pub async fn recv(&mut self) -> Result<CacheEvent, CacheEventRecvError> {
        poll_fn(|context| self.subscription.inbox().poll_next(context)).await
    }

    /// Waits for the next event and skips lost ones. Returns `None` when the cache was dropped and all events
    /// were read.
    ///
    /// Cancel safe, like [`recv`](Self::recv).
    pub async fn next_event(&mut self) -> Option<CacheEvent> {
        loop {
            match self.recv().await {
                Ok(event) => return Some(event),
                Err(CacheEventRecvError::Lagged(_)) => {}
                Err(CacheEventRecvError::Closed) => return None,
            }
        }
    }

    /// Returns the next event without waiting, or `None` if there is none yet.
    ///
    /// # Errors
    ///
    /// As [`recv`](Self::recv).
    pub fn try_recv(&mut self) -> Result<Option<CacheEvent>, CacheEventRecvError> {
        match self.subscription.inbox().next() {
            Poll::Ready(next) => next.map(Some),
            Poll::Pending => Ok(None),
        }
    }

    /// Blocks the current thread until the next event. Do not call it in an async task.
    ///
    /// # Errors
    ///
    /// As [`recv`](Self::recv).
    #[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
    pub fn recv_blocking(&mut self) -> Result<CacheEvent, CacheEventRecvError> {
        block_on(self.recv())
    }

    /// Unsubscribes, like dropping. Unread events are lost.
    pub fn unsubscribe(self) {
        drop(self);
    }
}

impl fmt::Debug for CacheEvents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CacheEvents")
            .field("filter", self.subscription.inbox().filter())
            .finish_non_exhaustive()
    }
}
