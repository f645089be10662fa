//! What the engine knows of the layers above it.
//!
//! | file | contains |
//! |---|---|
//! | `remote.rs` | all that the core knows of other processes: a second tier, a bus and a cluster |
//! | `announcer.rs` | how a cache tells them which of its writes are open |
//! | `copies.rs` | a cache whose entries are copies of the values of a second tier |
//! | `waiter_check.rs` | what a load asks the second tier for callers that have joined it late |
//! | `checker.rs` | all that the core knows of the audit |
//! | `function.rs` | what the core asks of an annotated function |
//! | `loader.rs` | a loader as the cache sees it |
//! | `answer.rs` | what a call returns, without the types of its value and its error |

pub(super) mod announcer;
pub(crate) mod answer;
pub(super) mod checker;
pub(super) mod copies;
pub(super) mod function;
pub(crate) mod loader;
pub(super) mod remote;
pub(super) mod waiter_check;
