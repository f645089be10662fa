//! A call of a function with `#[invalidates]` or `#[cache_put]`.
//!
//! | file | contains |
//! |---|---|
//! | `invalidates.rs` | `#[invalidates]`: invalidates entries after a write |
//! | `cache_put.rs` | `#[cache_put]`: stores the result of a write |
//! | `write_body.rs` | the body of `#[invalidates]` and `#[cache_put]` |
//! | `stack.rs` | the write attributes of one function are one write |
//! | `at_commit.rs` | `#[invalidates(.., at = commit(tx))]`: invalidations that wait for the commit of a transaction |
//! | `published.rs` | a write waits until other processes have its invalidations |

pub(super) mod at_commit;
pub(super) mod cache_put;
pub(super) mod invalidates;
pub(super) mod published;
mod stack;
pub(super) mod write_body;
