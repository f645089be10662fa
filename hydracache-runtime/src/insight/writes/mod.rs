//! Which writes invalidate which functions.
//!
//! | file | contains |
//! |---|---|
//! | `graph.rs` | what the attributes say, before the first call |
//! | `invalidated_by.rs` | which writes have ended the entries of a function, and how often |
//! | `ledger/` | the counts behind that: invalidations, and the reloads that each has caused |
//! | `authors.rs` | the attribute, the call or the person behind an invalidation |
//! | `events.rs` | invalidations and failed loads as they happen |

pub(super) mod authors;
pub(super) mod events;
mod graph;
pub(super) mod invalidated_by;
pub(super) mod ledger;
