//! The rows of the list of functions, and their numbers over time.
//!
//! | file | contains |
//! |---|---|
//! | `subject.rs` | a row: an annotated function, a query, or the direct calls of a cache |
//! | `totals.rs` | the numbers of a row since the start |
//! | `history.rs` | snapshots of the totals, which give the numbers of the last 15 minutes |
//! | `savings.rs` | the time that a row saves and loses |

pub(super) mod history;
pub(super) mod savings;
pub(super) mod subject;
pub(super) mod totals;
