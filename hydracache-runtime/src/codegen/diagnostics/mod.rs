//! Bounds that exist for their compiler messages.
//!
//! | file | contains |
//! |---|---|
//! | `bounds.rs` | traits for the expressions in an attribute |
//! | `targets.rs` | what the compiler says about the target of a write |
//! | `value_members.rs` | names the member of a tuple or a map that keeps a value from being cached |

pub(crate) mod bounds;
pub(super) mod targets;
pub(super) mod value_members;
