//! Keys in errors and warnings.
//!
//! An argument may be a secret, and messages end up in logs and responses. So a message shows only the name
//! of an annotated function. A key of the manual API is shown, because nothing else identifies its call.

use std::error::Error as StdError;

use super::versions::namespace_of_function;
use crate::base::error::{Error, key_preview, unescaped};

/// What a message may show of a key.
pub(crate) fn without_arguments(key: &str) -> String {
    match namespace_of_function(key) {
        Some(namespace) => unescaped(namespace),
        None => key_preview(key),
    }
}

impl Error {
    pub(crate) fn load(key: &str, source: Box<dyn StdError + Send + Sync>) -> Self {
        Self::of_loader(format!("loading `{}` failed", without_arguments(key)), source)
    }

    /// The failure of a bulk load of `count` keys. `key` is the first of them.
    pub(crate) fn load_many(key: &str, count: usize, source: Box<dyn StdError + Send + Sync>) -> Self {
        match count {
            1 => Self::load(key, source),
            _ => {
                let key = without_arguments(key);
                let others = count - 1;
                Self::of_loader(format!("loading `{key}` and {others} other keys failed"), source)
            }
        }
    }

    /// Adds the key to the message.
    pub(crate) fn about(self, key: &str) -> Self {
        Self::new(self.kind(), format!("for `{}`: {self}", without_arguments(key)))
    }
}
