//! Many keys at once. [`load_each`](crate::load_each) and [`warm`](crate::warm) are at the root.

pub use hydracache_runtime::{BulkKey, Warmed, load_each_infallible};
