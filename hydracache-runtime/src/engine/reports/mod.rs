//! What the engine tells those who watch it.
//!
//! | file | contains |
//! |---|---|
//! | `observation.rs` | what the core tells those who watch it: event subscribers, the profiles of functions, and an `Observer` |
//! | `problems.rs` | counts, logs and remembers the problems that calls run into |
//! | `inspection.rs` | what observers read: entries, their sizes, and running loads |
//! | `tally.rs`, `census.rs` | the counters of a cache, and the numbers of its entries |
//! | `trace.rs` | the log at the level TRACE |

pub(super) mod census;
pub(super) mod inspection;
pub(super) mod observation;
mod problems;
pub(super) mod tally;
mod trace;
