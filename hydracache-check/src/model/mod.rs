//! What step 3 extracts, and all that later steps know about a function's queries.
//!
//! It begins with [`effects::Effects`]. The other files are its parts.

pub(crate) mod bindings;
pub(crate) mod completion;
pub(crate) mod effects;
pub(crate) mod id_types;
pub(crate) mod outcome;
