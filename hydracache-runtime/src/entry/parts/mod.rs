//! What a value shows of its parts through `Serialize` and `Debug`. The search for hidden entities, the
//! encodings and the audit all look at values this way.
//!
//! | file | contains |
//! |---|---|
//! | `shape.rs` | hashes what `Serialize` shows, and lists its structs |
//! | `bounded_debug.rs` | prints a value that may be huge or cyclic |
//! | `debug_text.rs` | parses and compares `Debug` texts |
//! | `tree.rs`, `printed.rs` | a value as a tree of strings, and the tree of its `Debug` text |
//! | `error.rs` | why a value cannot be walked, encoded or decoded |

mod bounded_debug;
pub(crate) mod debug_text;
mod error;
pub(crate) mod printed;
pub(crate) mod shape;
mod tree;

pub(crate) use bounded_debug::{Bounds, DebugText};
pub use error::CodecError;
pub(crate) use error::{MAX_DEPTH, without_panic};
pub(crate) use tree::Tree;
