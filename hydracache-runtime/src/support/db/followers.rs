//! What the follower of an outbox or a feed does to a cache.

use super::{Checkpoint, ReaderLease};
use crate::base::error::CacheResult;
use crate::cache::HydraCache;
use crate::engine::{self, Initiator};
use crate::invalidation::CacheInvalidation;
use crate::sharing;

/// Applies an invalidation of another process. Does not publish it on the bus.
///
/// # Errors
///
/// A key or a tag that is too long.
pub fn apply_from_elsewhere(
    cache: &HydraCache,
    what: &CacheInvalidation,
    publisher: &str,
) -> CacheResult<()> {
    cache.engine.writer().apply_received(what, publisher)
}

/// As [`apply_from_elsewhere`], for several invalidations, each with its publisher. They act as one, also in
/// a second tier.
///
/// # Errors
///
/// The first key or tag that is too long. The others are applied.
pub fn apply_all_from_elsewhere(all: &[(HydraCache, CacheInvalidation, String)]) -> CacheResult<()> {
    let targets =
        all.iter().map(|(cache, what, publisher)| (&*cache.engine, what, Initiator::Node(publisher)));
    engine::apply_all_received(&targets.collect::<Vec<_>>()).local()
}

/// As [`apply_from_elsewhere`], without the second tier.
///
/// # Errors
///
/// A key or a tag that is too long.
pub fn apply_to_memory(cache: &HydraCache, what: &CacheInvalidation, publisher: &str) -> CacheResult<()> {
    cache.engine.writer().invalidate_locally(what, Initiator::Node(publisher))
}

/// The checkpoint with this name in the second tier of a cache. `None` without a tier.
pub fn checkpoint(cache: &HydraCache, name: &str) -> Option<Checkpoint> {
    sharing::tier_protocol::checkpoint(&cache.engine, name)
}

/// Records that the cache has a follower of its own, which may be ahead of those of other nodes. `database`
/// identifies what it follows.
pub fn add_follower(cache: &HydraCache, database: u64) {
    sharing::add_follower(&cache.engine, database);
}

/// Records that a follower of the cache has ended without `stop`. The cache no longer answers, until another
/// follower of that database starts.
pub fn lose_follower(cache: &HydraCache, database: u64) {
    sharing::lose_follower(&cache.engine, database);
}

/// From now on, the cache answers only while the lease is valid.
pub fn add_reader(cache: &HydraCache, max_lag: std::time::Duration) -> ReaderLease {
    cache.engine.leases.add_reader(max_lag)
}
