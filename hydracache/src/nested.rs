//! [`limits`]: crate::limits
//! [`CacheOptions::independent`]: crate::CacheOptions::independent
//! [`untracked`]: crate::nested::untracked
//! [`untracked_sync`]: crate::nested::untracked_sync
//! [`tracked`]: crate::nested::tracked
//! [`tracked_sync`]: crate::nested::tracked_sync
//! [`sharing`]: crate::sharing
//!
#![doc = include_str!("docs/nested.md")]

pub use hydracache_runtime::{tracked, tracked_sync, untracked, untracked_sync};
