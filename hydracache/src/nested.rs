#![doc = include_str!("docs/nested.md")]

pub use hydracache_runtime::{tracked, tracked_sync, untracked, untracked_sync};
