//! The invalidations of this process.

use std::future::Future;

use super::masked;
use crate::audit::{replay_after_write, replay_after_write_blocking};
use crate::base::error::CacheResult;
use crate::cache::HydraCache;
use crate::engine::{self, Initiator};
use crate::functions::submitted;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;
use crate::key::tag::Tag;
use crate::sharing;

/// Call it after the invalidations of a commit. An audited test then checks its cached entries.
pub async fn after_commit() {
    replay_after_write().await;
}

/// As [`after_commit`], on a thread that may block.
pub fn after_commit_blocking() {
    replay_after_write_blocking();
}

/// Logs why the invalidations of a commit have failed, unless the publish queue has logged the outage.
pub fn log_failed_commit(published: CacheResult<()>) {
    // An error with a position is logged where it arises.
    if let Err(error) = published
        && error.position().is_none()
    {
        tracing::warn!(error = %masked(&error), "other processes may have missed the invalidations of a commit");
    }
}

/// Invalidates these tags, and not what they mean in the namespaces of query results.
#[track_caller]
pub fn invalidate_exactly(cache: &HydraCache, tags: &[Tag]) -> WriteReceipt {
    let all: Vec<_> = tags.iter().map(|tag| CacheInvalidation::Tag(tag.to_string())).collect();
    cache.engine.writer().invalidate_all(&all, Initiator::here())
}

/// Erases the values of these namespaces from the second tier. Call it after their invalidation.
pub fn erase_cleared(cache: &HydraCache, cleared: &[CacheInvalidation]) {
    cache.engine.writer().erase_cleared(cleared);
}

/// The receipt of a key's invalidation, which also counts a value that the caller has `found` before.
pub fn or_found(removed: WriteReceipt<bool>, found: bool) -> WriteReceipt<bool> {
    removed.map(|was_there| was_there || found)
}

/// Applies an invalidation and publishes it on the bus, if there is one.
#[track_caller]
pub fn request(cache: &HydraCache, what: &CacheInvalidation) -> WriteReceipt {
    cache.engine.writer().invalidate_and_publish(what, Initiator::here())
}

/// As [`request`], for several invalidations that act as one.
#[track_caller]
pub fn invalidate_all(all: &[(HydraCache, CacheInvalidation)]) -> WriteReceipt {
    let by = Initiator::here();
    let targets: Vec<_> = all.iter().map(|(cache, what)| (&*cache.engine, what, by)).collect();
    engine::invalidate_all(&targets, engine::Announcement::default())
}

/// Makes invalidations act as one. Keep the result until all are applied.
pub fn as_one(all: &[(HydraCache, CacheInvalidation)]) -> impl Send + use<> {
    engine::AtomicInvalidation::new(all.iter().map(|(cache, what)| (&cache.engine.invalidating, what)))
}

/// Publishes an invalidation on an additional channel, and makes its receipt wait for that. `publish` runs in
/// the tokio runtime of the caller, whether or not the receipt is awaited.
pub fn publish_too<T>(
    cache: &HydraCache,
    applied: WriteReceipt<T>,
    publish: impl Future<Output = CacheResult<()>> + Send + 'static,
) -> WriteReceipt<T> {
    applied.publish_too(sharing::unsent(&cache.engine).count_invalidation(publish))
}

/// The invalidations of all annotated functions that have tags, and so may depend on any row.
pub fn functions_with_tags() -> impl Iterator<Item = CacheInvalidation> {
    let functions = submitted::functions().iter();
    let with_tags = functions.filter(|site| site.may_have_tags());
    with_tags.map(|site| CacheInvalidation::Namespace(site.escaped_namespace().to_owned()))
}
