//! Tokio tasks that inherit their caller's context.

use tokio::task::JoinHandle;

use crate::engine::{InScope, TaskScope, tracked, tracked_sync};

/// `tokio::spawn` for a future with cached calls. They behave as if the caller made them:
///
/// - A loader around the caller depends on them, so their invalidation reaches its entry.
/// - Inside an annotated write, they read the new values back.
/// - They use the caches of the caller's [`Runtime::scope`](crate::Runtime::scope).
///
/// The first two hold until the loader or the write returns. Dropping the handle does not cancel the task.
///
/// # Panics
///
/// Outside a tokio runtime.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn loader(cache: hydracache_runtime::HydraCache) -> Result<(), Box<dyn std::error::Error>> {
/// let name = hydracache::spawn(async move { cache.get::<String>("name").await }).await??;
/// # Ok(())
/// # }
/// ```
#[track_caller]
pub fn spawn<F>(task: F) -> JoinHandle<F::Output>
where
    F: Future<Output: Send + 'static> + Send + 'static,
{
    tokio::spawn(InScope::new(TaskScope::current(), tracked(task)))
}

/// As [`spawn`], for `tokio::task::spawn_blocking` and for `web::block` of actix-web. Use it where async code
/// calls blocking cached functions, such as those of Diesel.
///
/// # Panics
///
/// Outside a tokio runtime.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn loader(cache: hydracache_runtime::HydraCache) -> Result<(), Box<dyn std::error::Error>> {
/// let name = hydracache::spawn_blocking(move || cache.peek::<String>("name")).await??;
/// # Ok(())
/// # }
/// ```
#[track_caller]
pub fn spawn_blocking<R: Send + 'static>(work: impl FnOnce() -> R + Send + 'static) -> JoinHandle<R> {
    let scope = TaskScope::current();
    let work = tracked_sync(work);
    tokio::task::spawn_blocking(move || scope.enter(work))
}
