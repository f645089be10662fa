//! What an entry can depend on, and what a change of a cache names.

use serde::{Deserialize, Serialize};

use crate::key::Key;
use crate::key::bytes::find_byte;

/// What a version stands for. Nodes send the position of a variant, so add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Kind {
    Flush,
    Namespace,
    Tag,
    /// A key, without the version of its function.
    Key,
    /// A key that the loader has found absent and then stored itself. Other loaders that do the same do not
    /// change its version.
    RewrittenKey,
    KeyPrefix,
    TagPrefix,
    /// Every change of the cache.
    Anything,
    /// Every tag invalidation of the cache, for an outcome that lacks the value from which its tags come.
    AnyTag,
}

/// What a dependency is on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Name {
    pub(crate) kind: Kind,
    pub(crate) text: String,
}

/// A change of a cache.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Written<'a> {
    /// A key was removed or expired.
    Key(Key<'a>),
    /// A key got a value that is not from an ordinary load.
    Value(Key<'a>),
    /// A key got a value from a loader that had found it absent.
    Rewritten(Key<'a>),
    Prefix(&'a str),
    Tag(&'a str),
    /// All tags with this start.
    Tags(&'a str),
    Namespace(&'a str),
    Flush,
}

/// The first segment of a key or tag. All that have only one segment share the empty prefix.
pub(crate) fn name_prefix(text: &str) -> &str {
    &text[..find_byte(text, b':').unwrap_or(0)]
}

/// Whether the [`name_prefix`] of `text` is `prefix`, without a search for the `:` in most cases. `prefix`
/// must be the result of `name_prefix` for some name.
#[inline]
pub(crate) fn has_prefix(text: &str, prefix: &str) -> bool {
    if prefix.is_empty() {
        return name_prefix(text).is_empty();
    }
    text.as_bytes().get(prefix.len()) == Some(&b':') && text.starts_with(prefix)
}
