//! Writes to the source: invalidating at a commit, unconfirmed invalidations, and filling a cache without a
//! stale value.

pub use hydracache_runtime::{Announced, AtCommit, CommitList, FillToken, NotConfirmed, WriteIntent};
