//! Recognises the outbox rows of a cache, whose invalidations were applied by the commit itself.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use hydracache_runtime::Marker;
use hydracache_runtime::db_support::process_id;

/// A random number for this run of the program. The children of a `fork` inherit it.
static RUN: LazyLock<u128> = LazyLock::new(|| u128::from_le_bytes(*Marker::random().as_bytes()));

/// The name of a cache in the outbox: that of the process, and the number of the cache in it. Several caches
/// of one process have different content, so each must apply the rows of the others.
pub(super) fn origin(cache_id: u64) -> String {
    format!("{:032x}-{cache_id}", *RUN ^ u128::from(process_id()))
}

/// Whether the outcome of any commit of this process is unknown. Such a commit may succeed after its
/// invalidations were applied. Its outbox row exists only if it did, so from then on this process applies its
/// own rows too.
static HAS_UNKNOWN_COMMIT: AtomicBool = AtomicBool::new(false);

/// Records that the outcome of a commit is unknown.
pub(crate) fn record_unknown_commit() {
    HAS_UNKNOWN_COMMIT.store(true, Ordering::Release);
}

/// Whether the commit that wrote a row has already applied it to the cache.
#[cfg(feature = "sqlx")]
pub(super) fn is_already_applied(row_origin: Option<&str>, cache_id: u64) -> bool {
    let own = row_origin.is_some_and(|row_origin| row_origin == origin(cache_id));
    own && !HAS_UNKNOWN_COMMIT.load(Ordering::Acquire)
}
