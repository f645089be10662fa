//! Writes to the source: invalidating at a commit, and filling a cache without a stale value.

pub use hydracache_runtime::{AtCommit, CommitList, FillToken, WriteIntent};
