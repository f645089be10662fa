//! The error of a walk through a value, and of a codec.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The maximum number of options, lists, maps, structs and enums inside each other.
pub(crate) const MAX_DEPTH: u32 = 256;

/// Why a codec could not encode or decode a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CodecError(String);

impl CodecError {
    /// An error with this message.
    pub fn new(message: impl fmt::Display) -> Self {
        Self(message.to_string())
    }

    pub(crate) fn too_deep() -> Self {
        Self::new(format_args!("the value is nested more than {MAX_DEPTH} levels deep"))
    }
}

impl fmt::Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CodecError {}

/// Runs code of the user's type, and turns its panic into an error.
pub(crate) fn without_panic(read: &mut dyn FnMut() -> Result<(), CodecError>) -> Result<(), CodecError> {
    catch_unwind(AssertUnwindSafe(read)).unwrap_or_else(|_| Err(CodecError::new("`Deserialize` panicked")))
}
