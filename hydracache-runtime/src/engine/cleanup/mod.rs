//! The removal of dead entries and old tags.
//!
//! | file | contains |
//! |---|---|
//! | `sweeper.rs` | the sweeper: removes expired and invalidated entries, so that their memory is freed even if nobody reads them |
//! | `tag_pass.rs` | `TagPass`: checks all entries, and then forgets the invalidated tags that none of them needs |

pub(super) mod sweeper;
mod tag_pass;
