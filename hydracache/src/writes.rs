//! Writes to the source: invalidating at a commit, unconfirmed invalidations, filling a cache without a stale
//! value, and showing clients their own writes.

#[cfg(feature = "tower")]
mod read_your_writes;

#[cfg(feature = "tower")]
pub use self::read_your_writes::{ReadYourWritesLayer, ReadYourWritesService};
pub use hydracache_runtime::{Announced, AtCommit, CommitList, FillToken, NotConfirmed, WriteIntent};
