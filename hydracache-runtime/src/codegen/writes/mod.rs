//! A call of a function with `#[invalidates]` or `#[cache_put]`.
//!
//! | file | contains |
//! |---|---|
//! | `invalidates.rs` | `#[invalidates]`: invalidates entries after a write |
//! | `cache_put.rs` | `#[cache_put]`: stores the result of a write |
//! | `write_body.rs` | the body of `#[invalidates]` and `#[cache_put]` |
//! | `hiding.rs` | its hiding, which opens after the wait for its announcement |
//! | `changing.rs` | targets that use a `&mut` argument |
//! | `stack.rs` | the write attributes of one function are one write |
//! | `at_commit.rs` | `#[invalidates(.., at = commit(tx))]`: invalidations that wait for the commit of a transaction |
//! | `returned_future.rs` | a write that is not `async`, but returns a future |
//! | `future_probe.rs` | whether a return type is such a future |
//! | `published.rs` | a write waits until other processes have its invalidations |
//! | `held_output.rs` | whether an async write can keep its output during that wait |

pub(super) mod at_commit;
pub(super) mod cache_put;
pub(super) mod changing;
pub(super) mod future_probe;
pub(super) mod held_output;
mod hiding;
pub(super) mod invalidates;
pub(super) mod published;
pub(super) mod returned_future;
mod stack;
pub(super) mod write_body;
