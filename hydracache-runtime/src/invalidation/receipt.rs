//! The result of a write: done in this process, and perhaps still to be published to others.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use smallvec::SmallVec;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::base::secrets::masked;
use crate::base::sync::worker::only_thread_of_runtime;
use crate::base::sync::{Handle, block_on};
use crate::base::time::position::CachePosition;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::invalidation::{Ticket, ticket};

/// How long a blocking wait may stop a current-thread runtime. A bus may need that runtime without saying so.
/// The buses of this project give up earlier.
const LONGEST_STANDSTILL: Duration = Duration::from_secs(10);

/// The result of a write or an invalidation, which is already done in this process.
///
/// - `.await` it to get the result and to wait until the invalidation bus has accepted the message. It does
///   not wait until other caches have applied it, except in a `HydraCluster`.
/// - Call [`wait_blocking`](Self::wait_blocking) for the same in code that is not async.
/// - Call [`fire`](Self::fire) to ignore the result.
/// - Call [`local`](Self::local) to get the result in this process, without waiting.
///
/// Dropping it undoes nothing: the invalidation is published in any case.
///
/// # Errors
///
/// The error of the write itself. [`NotConfirmed`](crate::ErrorKind::NotConfirmed) if the bus did not accept
/// the invalidation, or has not answered for ten seconds. It is done in this process, and publishing is
/// retried until it succeeds. [`Error::position`](crate::Error::position) names the message.
///
/// # Cancellation
///
/// Dropping the future only cancels the wait.
///
/// An invalidation that stands after a write in your own code **never runs if the caller gives up before
/// it**, as when a client disconnects. The database may still commit. `#[invalidates]` on the writing
/// function covers that case.
#[derive(Debug)]
#[must_use = "the write is done in this process; `.await` it to learn whether it was published, or call `.fire()` to ignore the result"]
pub struct WriteReceipt<T = ()> {
    /// The result in this process. `None` only after the future has returned it.
    local: Option<CacheResult<T>>,
    /// One for each cache that publishes it.
    published: SmallVec<Ticket, 1>,
}

impl<T> WriteReceipt<T> {
    pub(crate) fn new(local: CacheResult<T>) -> Self {
        Self { local: Some(local), published: SmallVec::new() }
    }

    pub(crate) fn with_ticket(local: CacheResult<T>, published: Option<Ticket>) -> Self {
        Self { local: Some(local), published: published.into_iter().collect() }
    }

    /// A ticket for the publication, if there is one.
    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.published.last().cloned()
    }

    /// The result in this process, and the ticket. Only for the write of one cache: other tickets are lost.
    pub(crate) fn into_parts(mut self) -> (CacheResult<T>, Option<Ticket>) {
        let ticket = self.published.pop();
        (self.local(), ticket)
    }

    pub(crate) fn map<R>(self, change: impl FnOnce(T) -> R) -> WriteReceipt<R> {
        WriteReceipt { local: self.local.map(|local| local.map(change)), published: self.published }
    }

    /// Combines two writes: the first error, and the last publication of each cache, which implies its
    /// earlier ones.
    pub(crate) fn and(mut self, later: Self) -> Self {
        let local = match (self.local, later.local) {
            (Some(Err(error)), _) => Some(Err(error)),
            (_, later) => later,
        };
        for ticket in later.published {
            let publisher = ticket.position().publisher();
            let generation = ticket.position().generation();
            self.published.retain(|earlier| {
                (earlier.position().publisher(), earlier.position().generation()) != (publisher, generation)
            });
            self.published.push(ticket);
        }
        Self { local, published: self.published }
    }

    /// Runs a further publication, and makes the receipt wait for it too. See
    /// [`publish_too`](crate::db_support::publish_too).
    pub(crate) fn publish_too(
        mut self,
        publish: impl Future<Output = CacheResult<()>> + Send + 'static,
    ) -> Self {
        let Ok(runtime) = Handle::try_current() else {
            return self.refused(Error::new(
                ErrorKind::NotConfirmed,
                "invalidated in this process, but other processes do not know of it, because publishing it needs a tokio runtime",
            ));
        };
        let position = self.published.last().map(|ticket| ticket.position().clone());
        let (ticket, resolver) = ticket(position.unwrap_or_else(|| CachePosition::new("", 0, 0)));
        // A task runs it, because the invalidation must be published even if the receipt is dropped.
        runtime.spawn(async move {
            resolver.finish(publish.await.map_err(|error| {
                tracing::warn!(error = %masked(&error), "an invalidation could not be published to other processes");
                let message = format!(
                    "invalidated in this process, but other processes do not know of it: {error}; invalidate again"
                );
                Error::new(ErrorKind::NotConfirmed, message)
            }));
        });
        // Tickets are awaited from the last one on, and the first error is returned. This error must win,
        // because it is not retried, unlike that of a bus.
        self.published.push(ticket.needing(only_thread_of_runtime()));
        self
    }

    /// Replaces the local result by an error.
    pub(crate) fn refused(self, error: Error) -> Self {
        Self { local: Some(Err(error)), ..self }
    }

    /// The result in this process, and a receipt for the publication alone.
    pub(crate) fn split(mut self) -> (CacheResult<T>, WriteReceipt) {
        let published = WriteReceipt { local: Some(Ok(())), published: std::mem::take(&mut self.published) };
        (self.local(), published)
    }

    /// Ignores the result. An error of the write in this process, such as a key that is too long, is logged.
    pub fn fire(self) {
        if let Some(Err(error)) = self.local {
            tracing::warn!(error = %masked(&error), "a write to the cache failed, and its caller ignores the result");
        }
    }

    /// The result in this process, without waiting for the invalidation bus.
    pub fn local(self) -> CacheResult<T> {
        self.local.expect("the result is only taken when the future completes")
    }
}

impl<T: Unpin> WriteReceipt<T> {
    /// Blocks the thread as long as `.await` would wait, and returns the same result. It needs no async
    /// runtime, and works inside one.
    ///
    /// # Errors
    ///
    /// Those of `.await`. On the thread of a current-thread runtime, also
    /// [`NotConfirmed`](crate::ErrorKind::NotConfirmed) if the bus needs that runtime: at once if the bus
    /// [says so](crate::CacheInvalidationBus::needs_thread), or else after ten seconds.
    ///
    /// ```
    /// # let cache = hydracache_runtime::HydraCache::local().build();
    /// cache.invalidate_tag("users").wait_blocking()?;
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    pub fn wait_blocking(mut self) -> CacheResult<T> {
        let Some(position) = self.published.last().map(|ticket| ticket.position().clone()) else {
            return self.local();
        };
        // `None` means that the wait was given up, because it keeps the publication from running.
        let waited = if self.published.iter().any(Ticket::needs_this_thread) {
            None
        } else if only_thread_of_runtime().is_some() {
            block_on(first_of(&mut self, system_sleep(LONGEST_STANDSTILL)))
        } else {
            Some(block_on(&mut self))
        };
        if let Some(result) = waited {
            return result;
        }
        let cause = "this call blocks the only thread of a tokio runtime that publishing may need; call it in \
                     `spawn_blocking`, or make it async";
        self.published.iter().for_each(Ticket::count_unconfirmed);
        tracing::warn!("an invalidation is not confirmed, because {cause}");
        // An error of the write itself comes first.
        self.local().and(Err(Error::not_confirmed(position, &cause)))
    }
}

impl<T: Unpin> Future for WriteReceipt<T> {
    type Output = CacheResult<T>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        while let Some(ticket) = self.published.last_mut() {
            ticket.begin_wait();
            let published = ready!(Pin::new(&mut *ticket).poll(context));
            if published.is_err() {
                ticket.count_unconfirmed();
            }
            // Dropping the ticket records how long the caller has waited for it.
            self.published.pop();
            // The first error stays, and the other tickets are still awaited.
            if let (Err(error), Some(Ok(_))) = (published, &self.local) {
                self.local = Some(Err(error));
            }
        }
        Poll::Ready(self.local.take().expect("a future is not polled after it has completed"))
    }
}
