//! What the engine tells those who watch it.
//!
//! | file | contains |
//! |---|---|
//! | `observation.rs` | what the core tells those who watch it: event subscribers, the profiles of functions, and an `Observer` |
//! | `problems.rs` | counts, logs and remembers the problems that calls run into |
//! | `inspection.rs` | what observers read: entries, their sizes, and running loads |
//! | `stats.rs` | the counters and diagnostics of a cache |
//! | `trace.rs` | the log at the level TRACE |

pub(super) mod inspection;
pub(super) mod observation;
mod problems;
pub(super) mod stats;
mod trace;
