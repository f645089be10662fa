//! [`Announced`]: the wait until other processes know of a write.

use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::base::sync::block_on;
use crate::base::time::sleep::{Sleep, system_sleep};
use crate::invalidation::Ticket;

/// Completes when other processes know the targets of a write. If this process dies after that, they
/// invalidate the targets. See [`announce_writes`](crate::LocalBuilder::announce_writes).
///
/// It never fails. It waits for one round trip, and at most for the
/// [`tier_timeout`](crate::LocalBuilder::tier_timeout). During an outage, and in a cache that announces
/// nothing, it is ready at once. Dropping it only cancels the wait.
///
/// ```
/// # async fn example(cache: hydracache_runtime::HydraCache) -> hydracache_runtime::CacheResult<()> {
/// # async fn rename_in_the_database() -> String { "Ada".to_owned() }
/// let intent = cache.write_intent("user:42")?;
/// intent.announced().await;
/// let user = rename_in_the_database().await;
/// intent.put(user, hydracache_runtime::CacheOptions::new()).await?;
/// # Ok(())
/// # }
/// ```
#[must_use = "`.await` it, or call `wait_blocking`"]
pub struct Announced(Vec<(Ticket, Sleep)>);

impl Announced {
    /// Waits for nothing.
    pub(crate) fn new() -> Self {
        Self(Vec::new())
    }

    pub(crate) fn add(&mut self, ticket: Ticket, timeout: Duration) {
        self.0.push((ticket, system_sleep(timeout)));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Blocks the thread as long as `.await` would wait. If the bus needs this thread, it returns at once.
    ///
    /// ```
    /// # let cache = hydracache_runtime::HydraCache::local().build();
    /// let intent = cache.write_intent("user:42")?;
    /// intent.announced().wait_blocking();
    /// # Ok::<(), hydracache_runtime::Error>(())
    /// ```
    pub fn wait_blocking(mut self) {
        self.0.retain(|(ticket, _)| !ticket.needs_this_thread());
        if !self.is_empty() {
            block_on(self);
        }
    }
}

impl Future for Announced {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        self.0.retain_mut(|(ticket, timeout)| {
            Pin::new(ticket).poll(context).is_pending() && Pin::new(timeout).poll(context).is_pending()
        });
        if self.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    }
}

impl fmt::Debug for Announced {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Announced").field("unconfirmed", &self.0.len()).finish()
    }
}
