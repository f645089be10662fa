//! Bounds that exist for their compiler messages.
//!
//! | file | contains |
//! |---|---|
//! | `bounds.rs` | traits for the expressions in an attribute |
//! | `missing_argument.rs` | finds arguments that an explicit `key` forgets, so that calls with different results would share one entry |
//! | `only_warned.rs` | key segments that an explicit `key` may leave out with a warning instead of an error |
//! | `targets.rs` | what the compiler says about the target of a write |
//! | `value_members.rs` | names the member of a tuple or a map that keeps a value from being cached |

pub(crate) mod bounds;
pub(super) mod missing_argument;
pub(super) mod only_warned;
pub(super) mod targets;
pub(super) mod value_members;
