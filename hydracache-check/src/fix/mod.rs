//! Step 6: decides which fixes can be written, and in the fix mode writes them into the source.
//!
//! | file | job |
//! |---|---|
//! | `mode.rs` | what the user has asked for |
//! | `places.rs` | where a function begins in its file, and how its crate refers to `hydracache` |
//! | `refusals.rs` | the fixes that are left to the user |
//! | `owned.rs` | the tags that the check may remove, and their text |
//! | `kept.rs` | those of them that something unseen may need |
//! | `plan.rs` | the tags that each function should have |
//! | `insertions.rs` | the text to insert for an attribute or a tag |
//! | `new_row.rs` | whether a tag from the result names a row that did not exist |
//! | `reads.rs` | the edits of a `#[cached]` attribute |
//! | `rewrite.rs` | changes the files, unless something else has |

mod insertions;
mod kept;
mod mode;
pub(crate) mod new_row;
mod owned;
mod places;
mod plan;
mod reads;
mod refusals;
mod rewrite;

pub(crate) use self::insertions::needed_options;
pub(crate) use self::mode::Mode;
pub(crate) use self::places::Unwritable;
pub(crate) use self::plan::Plan;
pub(crate) use self::refusals::Refusal;
pub(crate) use self::rewrite::Snapshot;
