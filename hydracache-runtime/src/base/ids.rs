//! Numbers that order what happens in all caches of the process.

use crate::base::sync::{Ordering, StaticU64};

static NEXT_ID: StaticU64 = StaticU64::new(0);

/// A number that is unique in this process. Later calls return higher numbers.
#[inline]
pub(crate) fn next_id() -> u64 {
    NEXT_ID.fetch_add(1, Ordering::Relaxed)
}
