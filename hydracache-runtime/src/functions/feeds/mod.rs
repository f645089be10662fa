//! Functions that the triggers of a change feed do not reach. `feed_gaps.rs` finds them, `feed_checks.rs`
//! reports them, and `uncached.rs` keeps their values out of the cache.

pub(crate) mod feed_checks;
pub(crate) mod feed_gaps;
pub(crate) mod uncached;
