//! How a loader leaves calls out of its dependencies, and how a loader or a write takes other tasks in.

use std::future::{Future, IntoFuture, poll_fn};
use std::pin::pin;

use crate::engine::own_write::Writes;
use crate::engine::scope::{track_in, with_reads};
use crate::nested::Reads;
use crate::sync::Arc;

/// Awaits cached calls that the loader around them does not depend on: their invalidation does not reach its
/// entry.
///
/// Outside a loader it changes nothing. It is as cancel safe as `calls`.
///
/// ```
/// # async fn loader(cache: hydracache_runtime::HydraCache) -> hydracache_runtime::CacheResult<()> {
/// let visitors = hydracache_runtime::untracked(cache.get::<u64>("visitors")).await?;
/// # Ok(())
/// # }
/// ```
pub fn untracked<F: IntoFuture>(calls: F) -> impl Future<Output = F::Output> {
    noted_in(None, calls.into_future())
}

/// As [`untracked`], for blocking calls.
///
/// ```
/// # let cache = hydracache_runtime::HydraCache::local().build();
/// let visitors = hydracache_runtime::untracked_sync(|| cache.peek::<u64>("visitors"));
/// ```
pub fn untracked_sync<R>(calls: impl FnOnce() -> R) -> R {
    track_in(None, calls)
}

/// Makes a future a part of the loader or the annotated write that calls this function, also in another task.
///
/// The loader depends on its cached calls. Inside the write, they read the new values back. Calls after the
/// end of the loader or the write are ordinary ones, and outside both it changes nothing. It is as cancel
/// safe as `calls`.
///
/// [`spawn`](crate::spawn) does this for a task of tokio.
///
/// ```
/// # async fn loader(cache: hydracache_runtime::HydraCache) {
/// let name = async move { cache.get::<String>("name").await };
/// let name = tokio::spawn(hydracache_runtime::tracked(name)).await;
/// # }
/// ```
pub fn tracked<F: IntoFuture>(calls: F) -> impl Future<Output = F::Output> {
    let (caller, calls) = (Caller::current(), calls.into_future());
    async move {
        let mut calls = pin!(calls);
        poll_fn(|context| caller.enter(|| calls.as_mut().poll(context))).await
    }
}

/// As [`tracked`], for a closure that runs on another thread.
///
/// ```
/// # let cache = hydracache_runtime::HydraCache::local().build();
/// let name = std::thread::spawn(hydracache_runtime::tracked_sync(move || cache.peek::<String>("name"))).join();
/// ```
pub fn tracked_sync<R>(calls: impl FnOnce() -> R) -> impl FnOnce() -> R {
    let caller = Caller::current();
    move || caller.enter(calls)
}

/// The loader and the writes around a call.
struct Caller {
    reads: Option<Arc<Reads>>,
    writes: Writes,
}

impl Caller {
    fn current() -> Self {
        Self { reads: with_reads(Arc::clone), writes: Writes::for_other_task() }
    }

    fn enter<R>(&self, work: impl FnOnce() -> R) -> R {
        self.writes.enter(|| if self.reads.is_some() { track_in(self.reads.as_ref(), work) } else { work() })
    }
}

/// Awaits `calls`, and notes what they read in `reads`, or nowhere.
pub(crate) async fn noted_in<F: Future>(reads: Option<Arc<Reads>>, calls: F) -> F::Output {
    let mut calls = pin!(calls);
    poll_fn(|context| track_in(reads.as_ref(), || calls.as_mut().poll(context))).await
}
