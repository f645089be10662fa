//! Which tags a pair of a write and a read gets, and why not finer ones. An id that is not proved is coarse.
//!
//! `written.rs` chooses the tags, with the ids of `selection.rs` or `row_tags.rs`. `why_coarse.rs` has each
//! reason for a coarse tag. `claim.rs` and `wrong_ids.rs` judge the ids that the source already has.

pub(super) mod claim;
pub(super) mod link;
pub(super) mod row_tags;
pub(super) mod selection;
pub(super) mod template;
pub(super) mod why_coarse;
pub(super) mod written;
pub(super) mod wrong_ids;
