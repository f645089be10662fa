//! Which tags a pair of a write and a read gets, and why not finer ones. An id that is not proved is coarse.
//!
//! `written.rs` chooses the tags, with the ids of `selection.rs` or `row_tags.rs`. `why_coarse.rs` has each
//! reason for a coarse tag. `id_question.rs` and `wrong_ids.rs` judge the ids that the source already has.
//!
//! An id is followed through `let`, a write's `for` loop, helpers, joins, views and one step of a cascade. A
//! write that returns its new row in `Ok` gets the id from `result`, if no `?` or `.await` follows the
//! commit.
//!
//! If a read has the tags of its rows, a write by id needs these:
//!
//! | the write | a lookup by a unique key, or a complete list | a page, or the first of several rows |
//! |---|---|---|
//! | changes no column of a filter, a join or a page's order | the row's tag | the row's tag |
//! | deletes | the row's tag | the list's tag |
//! | changes such a column | the row's tag and the new list's id, if the write knows that; otherwise the list's coarse tag | the list's tag |
//! | inserts | the list's tag | the list's tag |

pub(super) mod id_question;
pub(super) mod link;
pub(super) mod row_tags;
pub(super) mod selection;
pub(super) mod template;
pub(super) mod why_coarse;
pub(super) mod written;
pub(super) mod wrong_ids;
