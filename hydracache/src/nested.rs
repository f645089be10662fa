//! Cached functions that call each other: an invalidation reaches what was made of the old value.
//!
//! See `docs/reference/nested.md` in the repository.

pub use hydracache_runtime::{tracked, tracked_sync, untracked, untracked_sync};
