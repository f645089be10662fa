//! The result of a write: done in this process, and perhaps still to be published to others.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use crate::error::{CacheResult, Error, ErrorKind};
use crate::invalidation::{Ticket, ticket};
use crate::position::CachePosition;
use crate::sync::Handle;

/// The result of a write or an invalidation, which is already done in this process.
///
/// - `.await` it to get the result and to wait until the invalidation bus has accepted the message. It does
///   not wait until other caches have applied it, except in a `HydraCluster`.
/// - Call [`fire`](Self::fire) to ignore the result.
/// - Call [`local`](Self::local) to get the local result in code that is not async.
///
/// Dropping it undoes nothing: the invalidation is published in any case.
///
/// # Errors
///
/// The error of the write itself. [`NotConfirmed`](crate::ErrorKind::NotConfirmed) if the bus did not accept
/// the invalidation: it is done in this process, and publishing is retried until it succeeds.
/// [`Error::position`](crate::Error::position) names the message.
///
/// # Cancellation
///
/// Dropping the future only ends the wait.
///
/// An invalidation that stands after a write in your own code **never runs if the caller gives up before
/// it**, as when a client disconnects. The database may still commit. `#[invalidates]` on the writing
/// function covers that case.
#[derive(Debug)]
#[must_use = "the write is done in this process; `.await` it to learn whether it was published, or call `.fire()` to ignore the result"]
pub struct WriteReceipt<T = ()> {
    local: Option<CacheResult<T>>,
    published: Option<Ticket>,
}

impl<T> WriteReceipt<T> {
    pub(crate) fn new(local: CacheResult<T>) -> Self {
        Self { local: Some(local), published: None }
    }

    pub(crate) fn announced(local: CacheResult<T>, published: Option<Ticket>) -> Self {
        Self { local: Some(local), published }
    }

    /// A ticket for the publication, if there is one.
    pub(crate) fn ticket(&self) -> Option<Ticket> {
        self.published.clone()
    }

    pub(crate) fn map<R>(self, change: impl FnOnce(T) -> R) -> WriteReceipt<R> {
        WriteReceipt { local: self.local.map(|local| local.map(change)), published: self.published }
    }

    /// Combines two writes: the first error, and the later publication, which implies the earlier one.
    pub(crate) fn and(self, later: Self) -> Self {
        let local = match (self.local, later.local) {
            (Some(Err(error)), _) => Some(Err(error)),
            (_, later) => later,
        };
        Self { local, published: later.published.or(self.published) }
    }

    /// See [`publish_too`](crate::db_support::publish_too).
    pub(crate) fn publish_too(self, publish: impl Future<Output = CacheResult<()>> + Send + 'static) -> Self {
        let Ok(runtime) = Handle::try_current() else {
            return self.refused(Error::new(
                ErrorKind::NotConfirmed,
                "invalidated in this process, but other processes do not know of it, because publishing it needs a tokio runtime",
            ));
        };
        let on_bus = self.published;
        let position = on_bus.as_ref().map(|ticket| ticket.position().clone());
        let (ticket, resolver) = ticket(position.unwrap_or_else(|| CachePosition::new("", 0, 0)));
        runtime.spawn(async move {
            let published = publish.await;
            let on_bus = match on_bus {
                Some(ticket) => ticket.await,
                None => Ok(()),
            };
            match published {
                Ok(()) => resolver.finish(on_bus),
                Err(error) => {
                    tracing::warn!(%error, "an invalidation could not be published to other processes");
                    let message = format!(
                        "invalidated in this process, but other processes do not know of it: {error}; invalidate again"
                    );
                    resolver.finish(Err(Error::new(ErrorKind::NotConfirmed, message)));
                }
            }
        });
        Self { published: Some(ticket), ..self }
    }

    /// Replaces the local result by an error.
    pub(crate) fn refused(self, error: Error) -> Self {
        Self { local: Some(Err(error)), ..self }
    }

    /// Ignores the result. An error of the write in this process, such as a key that is too long, is logged.
    pub fn fire(self) {
        if let Some(Err(error)) = self.local {
            tracing::warn!(%error, "a write to the cache failed, and its caller ignores the result");
        }
    }

    /// The result in this process, without waiting for the invalidation bus.
    pub fn local(self) -> CacheResult<T> {
        self.local.expect("the result is only taken when the future completes")
    }
}

impl<T: Unpin> Future for WriteReceipt<T> {
    type Output = CacheResult<T>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(published) = &mut self.published {
            let published = ready!(Pin::new(published).poll(context));
            self.published = None;
            if let (Err(error), Some(Ok(_))) = (published, &self.local) {
                self.local = Some(Err(error));
            }
        }
        Poll::Ready(self.local.take().expect("a future is not polled after it has completed"))
    }
}
