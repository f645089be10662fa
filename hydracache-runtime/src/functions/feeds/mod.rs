//! Functions that the triggers of a change feed do not reach. `feed_gaps.rs` finds them, and `feed_checks.rs`
//! reports them.

pub(crate) mod feed_checks;
pub(crate) mod feed_gaps;
