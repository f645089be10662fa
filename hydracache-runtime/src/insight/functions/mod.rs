//! The report about functions.
//!
//! | file | contains |
//! |---|---|
//! | `report.rs` | the list of all functions, and the details of one |
//! | `nested_calls.rs` | which functions read which |
//! | `reloads.rs` | whether reloads bring new values; only while somebody looks |

pub(super) mod nested_calls;
pub(super) mod reloads;
pub(super) mod report;
