//! Cached functions that call each other: an invalidation reaches what was made of the old value.
//!
#![cfg_attr(all(doc, not(doctest)), doc = hydracache_macros::manual_page!(docs/reference/nested))]

pub use hydracache_runtime::{tracked, tracked_sync, untracked, untracked_sync};
