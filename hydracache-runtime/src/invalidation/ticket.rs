//! Tickets: how a caller learns whether its invalidation was published.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::thread::{self, ThreadId};

use event_listener::{Event, EventListener};

use super::waits::{Wait, WriteWaits};
use crate::base::error::{CacheResult, Error};
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::position::CachePosition;

/// A future that completes when a message was published or an attempt to publish it failed.
///
/// It may be polled again after completion. Clones return the same result.
pub(crate) struct Ticket {
    shared: Arc<Shared>,
    listener: Option<EventListener>,
    /// A thread without which the message cannot be published.
    needs: Option<ThreadId>,
    /// Where the cache of the message counts the waits of its writes.
    waits: Option<Arc<WriteWaits>>,
    /// Set while the caller of a write waits for this ticket. Clones do not share it.
    wait: Option<Box<Wait>>,
}

/// The sender of a ticket's result. Dropping it reports that the message will not be published.
#[derive(Debug)]
pub(crate) struct Resolver(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    position: CachePosition,
    outcome: PlainMutex<Option<CacheResult<()>>>,
    resolved: Event,
}

/// A ticket for the message at `position`, and its sender.
pub(crate) fn ticket(position: CachePosition) -> (Ticket, Resolver) {
    let shared = Arc::new(Shared { position, outcome: PlainMutex::new(None), resolved: Event::new() });
    (
        Ticket { shared: Arc::clone(&shared), listener: None, needs: None, waits: None, wait: None },
        Resolver(shared),
    )
}

impl Ticket {
    /// The position of the message.
    pub(crate) fn position(&self) -> &CachePosition {
        &self.shared.position
    }

    /// Records a thread without which the message cannot be published.
    pub(crate) fn needing(self, thread: Option<ThreadId>) -> Self {
        Self { needs: thread, ..self }
    }

    /// Makes the waits for this ticket count in the numbers of a cache.
    pub(crate) fn counted_in(self, waits: &Arc<WriteWaits>) -> Self {
        Self { waits: Some(Arc::clone(waits)), ..self }
    }

    /// Records that the caller of a write waits, from the first call until the ticket is dropped.
    pub(super) fn begin_wait(&mut self) {
        if self.wait.is_none() {
            self.wait = self.waits.as_ref().map(|all| Box::new(Wait::begin(all)));
        }
    }

    /// Records that a caller has stopped waiting without a confirmation.
    pub(super) fn count_unconfirmed(&self) {
        if let Some(waits) = &self.waits {
            waits.unconfirmed.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Whether this thread would wait in vain if it blocked.
    pub(crate) fn needs_this_thread(&self) -> bool {
        self.needs == Some(thread::current().id()) && self.outcome().is_none()
    }

    /// The result, if it is known.
    pub(crate) fn outcome(&self) -> Option<CacheResult<()>> {
        self.shared.outcome.lock().clone()
    }

    /// Waits until the message is published.
    ///
    /// Returns [`ErrorKind::NotConfirmed`](crate::ErrorKind::NotConfirmed) if an attempt failed. Dropping the
    /// future has no effect on the message.
    #[cfg(test)]
    pub(crate) async fn wait(&self) -> CacheResult<()> {
        self.clone().await
    }
}

impl Clone for Ticket {
    fn clone(&self) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            listener: None,
            needs: self.needs,
            waits: self.waits.clone(),
            wait: None,
        }
    }
}

impl Future for Ticket {
    type Output = CacheResult<()>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        loop {
            if let Some(outcome) = self.outcome() {
                self.listener = None;
                return Poll::Ready(outcome);
            }
            match &mut self.listener {
                Some(listener) => {
                    ready!(Pin::new(listener).poll(context));
                    self.listener = None;
                }
                // The loop checks the result again before it polls the listener.
                None => self.listener = Some(self.shared.resolved.listen()),
            }
        }
    }
}

impl fmt::Debug for Ticket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ticket")
            .field("position", self.position())
            .field("outcome", &self.outcome())
            .finish_non_exhaustive()
    }
}

impl Resolver {
    /// Reports that the message, or a flush that replaces it, was published.
    pub(crate) fn published(&self) {
        self.resolve(|_| Ok(()));
    }

    /// Reports that an attempt failed.
    pub(crate) fn failed(&self, cause: &dyn fmt::Display) {
        self.resolve(|position| Err(Error::not_confirmed(position.clone(), cause)));
    }

    /// Reports a result that is known already.
    pub(crate) fn finish(&self, outcome: CacheResult<()>) {
        self.resolve(|_| outcome);
    }

    /// Whether a ticket still exists. Only tickets share the state with the one resolver.
    pub(crate) fn has_ticket(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    /// Sets the result. Only the first call has an effect.
    fn resolve(&self, outcome: impl FnOnce(&CachePosition) -> CacheResult<()>) {
        let mut result = self.0.outcome.lock();
        if result.is_none() {
            *result = Some(outcome(&self.0.position));
            // The woken tickets take the lock to read the result.
            drop(result);
            self.0.resolved.notify(usize::MAX);
        }
    }
}

impl Drop for Resolver {
    fn drop(&mut self) {
        if self.has_ticket() {
            self.failed(&"the cache was dropped before the invalidation was published");
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::base::error::ErrorKind;

    fn pair() -> (Ticket, Resolver) {
        ticket(CachePosition::new("a", 7, 3))
    }

    #[test]
    fn all_clones_return_the_first_result() {
        let (ticket, resolver) = pair();
        let clone = ticket.clone();
        assert!(ticket.wait().now_or_never().is_none());
        resolver.published();
        resolver.failed(&"too late");
        assert!(ticket.wait().now_or_never().unwrap().is_ok());
        assert!(clone.now_or_never().unwrap().is_ok());
        assert!(ticket.outcome().unwrap().is_ok());
    }

    #[test]
    fn a_failure_names_the_message_and_the_cause() {
        let (ticket, resolver) = pair();
        resolver.failed(&"the bus is gone");
        let error = ticket.wait().now_or_never().unwrap().unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotConfirmed);
        assert_eq!(error.position(), Some(ticket.position()));
        assert_eq!(
            error.to_string(),
            "invalidated in this process, but other processes may not know of it yet \
             (sequence 3 of `a` in generation 7): the bus is gone"
        );
    }

    #[test]
    fn dropping_the_cache_resolves_its_tickets() {
        let (ticket, resolver) = pair();
        assert!(resolver.has_ticket());
        drop(resolver);
        assert!(ticket.now_or_never().unwrap().unwrap_err().to_string().contains("the cache was dropped"));
        let (ticket, resolver) = pair();
        drop(ticket);
        assert!(!resolver.has_ticket());
    }

    #[test]
    fn a_waiting_thread_is_woken() {
        let (ticket, resolver) = pair();
        let waiting = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
            runtime.block_on(ticket)
        });
        resolver.published();
        assert!(waiting.join().unwrap().is_ok());
    }
}
