//! Finds out at compile time which traits the types of the user have.
//!
//! | file | contains |
//! |---|---|
//! | `value_probe.rs` | finds out at compile time what the value of a function can do |
//! | `loader_probe.rs` | finds out whether the loader of a call can outlive the call |
//! | `audit.rs` | what generated code tells the audit: how to compare values, and whether the body can run twice |
//! | `captures.rs` | copies of the arguments of a call: for closures of the value, and for a key in the background |
//! | `placeholder.rs` | compares the placeholders of tags with what `format!` would write |
//! | `list_in_tag.rs` | refuses a list in the placeholder of a tag |
//! | `result.rs` | finds the value that `result` means in the tags of `#[cached]` |

pub(super) mod audit;
pub(super) mod captures;
pub(super) mod list_in_tag;
pub(super) mod loader_probe;
pub(super) mod placeholder;
pub(super) mod result;
pub(super) mod value_probe;
