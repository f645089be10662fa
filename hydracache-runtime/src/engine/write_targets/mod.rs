//! Writes that have not invalidated all their targets yet.
//!
//! An annotated write invalidates only when it returns, and then one target after the other. So a value that
//! one of its targets invalidates cannot be trusted by two kinds of call:
//!
//! - Calls inside the write, which have it in their frame. They may read its result back, and that may never
//!   be committed.
//! - Loads that begin while it invalidates, which find it in [`Invalidating`]. They may read an entry that
//!   has not had its turn.
//!
//! The outcome of such a load is private: it is not stored, and no waiter gets it.
//!
//! | file | contains |
//! |---|---|
//! | `target.rs` | one target, and which names it reaches |
//! | `write.rs`, `index.rs` | one write, and the search among its targets |
//! | `writes.rs` | the writes around a call |
//! | `atomic.rs` | the writes that are invalidating at this moment |

mod atomic;
mod index;
mod target;
mod write;
mod writes;

pub(crate) use atomic::{AtomicInvalidation, Invalidating};
pub(crate) use target::Target;
pub(crate) use write::Write;
pub(crate) use writes::{WriteId, Writes};
