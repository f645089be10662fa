//! Event listeners: callbacks on their own threads.

use std::any::Any;
use std::fmt;
use std::panic::{self, AssertUnwindSafe};
use std::thread;

use super::cache_event::CacheEvent;
use super::filter::Filter;
use super::hub::{EventHub, Subscription};
use super::recv_error::CacheEventRecvError;
use super::subscriber::CacheEvents;
use crate::base::platform::EventLoop;
use crate::base::sync::block_on;

/// A callback for events.
///
/// Every closure that takes a `&CacheEvent` is a listener. Implement the trait for a type with state:
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as event; }
/// use std::collections::HashMap;
/// use hydracache::event::{CacheEvent, CacheEventKind, EventListener};
///
/// #[derive(Default)]
/// struct Tally(HashMap<CacheEventKind, u64>);
///
/// impl EventListener for Tally {
///     fn on_event(&mut self, event: &CacheEvent) {
///         *self.0.entry(event.kind()).or_default() += 1;
///     }
/// }
/// ```
pub trait EventListener: Send + 'static {
    /// Handles one event.
    ///
    /// The method runs on a thread of its own, one event at a time. It may block and may use the cache;
    /// events of that use are delivered too. Events that it is too slow for are lost and counted. A panic is
    /// logged, and the listener continues with the next event.
    fn on_event(&mut self, event: &CacheEvent);
}

impl<F: FnMut(&CacheEvent) + Send + 'static> EventListener for F {
    fn on_event(&mut self, event: &CacheEvent) {
        self(event);
    }
}

/// Keeps a listener subscribed. Dropping the handle unsubscribes it.
///
/// Unsubscribing does not wait. The listener still receives the events published before, and is then dropped
/// on its thread. The same happens when the cache is dropped. A listener that holds a handle of the cache
/// keeps the cache alive until it is unsubscribed.
#[must_use = "dropping the handle unsubscribes the listener"]
pub struct ListenerHandle {
    subscription: Subscription,
}

impl ListenerHandle {
    /// Unsubscribes the listener, like dropping the handle. Does not wait: events published before are still
    /// delivered.
    pub fn unsubscribe(self) {
        drop(self);
    }
}

impl fmt::Debug for ListenerHandle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ListenerHandle")
            .field("filter", self.subscription.inbox().filter())
            .finish_non_exhaustive()
    }
}

impl EventHub {
    /// Starts a thread that calls the listener for each event from now on.
    ///
    /// If the thread cannot be started, an error is logged and the listener receives no events.
    pub(crate) fn listen(&self, filter: Filter, listener: impl EventListener) -> ListenerHandle {
        let events = self.subscribe(filter);
        let handle = ListenerHandle { subscription: events.subscription().share() };
        // A browser has no threads, so the listener is a task there.
        if let Some(event_loop) = EventLoop::current() {
            event_loop.spawn(run(events, listener));
            return handle;
        }
        let thread = thread::Builder::new().name("hydracache-listener".into());
        if let Err(error) = thread.spawn(move || block_on(run(events, listener))) {
            tracing::error!(%error, "the thread of an event listener could not be started; the listener receives no events");
        }
        handle
    }
}

/// Calls the listener for each event until it is unsubscribed or the cache is dropped.
async fn run(mut events: CacheEvents, mut listener: impl EventListener) {
    loop {
        match events.recv().await {
            Ok(event) => {
                // The listener's own state may be inconsistent after a panic. No state of the cache is
                // involved.
                let result = panic::catch_unwind(AssertUnwindSafe(|| listener.on_event(&event)));
                if let Err(panic) = result {
                    tracing::error!(
                        ?event,
                        panic = message(&*panic),
                        "an event listener panicked; it continues with the next event"
                    );
                }
            }
            Err(CacheEventRecvError::Lagged(missed)) => {
                tracing::debug!(missed, "an event listener was too slow and lost events");
            }
            Err(CacheEventRecvError::Closed) => return,
        }
    }
}

/// The message of a panic. Its payload is a `&str` for a literal, and a `String` if it was formatted.
fn message(panic: &(dyn Any + Send)) -> &str {
    let literal = panic.downcast_ref::<&str>().copied();
    literal
        .or_else(|| panic.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("the panic message is not a string")
}
