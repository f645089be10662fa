//! Protects the bus thread against panics and endless calls, of the bus as well as of the store.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Weak;
use std::task::Poll;
use std::time::Duration;

use tokio::task::spawn_blocking;

use super::MAX_RETRY_DELAY;
use crate::base::error::Error;
use crate::engine::Engine;
use crate::sharing::bus::{CacheInvalidationReceive, CacheInvalidationReceiver};

/// The next retry delay.
pub(super) fn double(retry_delay: Duration) -> Duration {
    (2 * retry_delay).min(MAX_RETRY_DELAY)
}

/// Awaits a call of the bus. Turns a panic of the call or of its future into an error.
pub(super) async fn catch_panics<F: Future>(call: impl FnOnce() -> F) -> Result<F::Output, Error> {
    let panicked = || Error::Backend("the invalidation bus panicked");
    let mut future = pin!(catch_unwind(AssertUnwindSafe(call)).map_err(|_| panicked())?);
    poll_fn(|context| match catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(context))) {
        Ok(polled) => polled.map(Ok),
        Err(_) => Poll::Ready(Err(panicked())),
    })
    .await
}

/// Runs `work` if the cache still exists. Catches panics of a store of the user, also at the end of the
/// cache, if its last handle is dropped during `work`.
///
/// These are two separate steps. If the cache were dropped while a first panic unwinds, a second one would
/// abort the process.
pub(in crate::sharing) fn with_engine(engine: &Weak<Engine>, work: impl FnOnce(&Engine)) {
    let Some(engine) = engine.upgrade() else { return };
    let worked = catch_unwind(AssertUnwindSafe(|| work(&engine)));
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(engine)));
    if worked.is_err() || dropped.is_err() {
        tracing::error!("an invalidation from the bus panicked");
    }
}

/// Drops a subscription on a blocking thread. The subscription may own a tokio runtime, and tokio panics if
/// that is dropped in an async task.
pub(super) fn drop_receiver(receiver: Box<dyn CacheInvalidationReceiver>) {
    let dropped = catch_unwind(AssertUnwindSafe(|| drop(spawn_blocking(move || drop(receiver)))));
    if dropped.is_err() {
        tracing::error!("a closed subscription could not be dropped, because no thread could be started");
    }
}

/// A subscription that is closed from the start. Stands in until the next attempt to subscribe.
pub(super) struct Closed;

#[async_trait::async_trait]
impl CacheInvalidationReceiver for Closed {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        CacheInvalidationReceive::Closed
    }
}
