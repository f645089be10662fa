//! The handle that has the name of a cached function.
//!
//! | file | contains |
//! |---|---|
//! | `entry_ref.rs` | one entry of an annotated function: `key`, `peek`, `find`, `put`, `invalidate` and `expire` of its handle, and what `#[invalidates]` and `#[cache_put]` do with it |
//! | `all_entries.rs` | operations on all entries of an annotated function |

pub(super) mod all_entries;
pub(super) mod entry_ref;
