//! Keys without their namespace.
//!
//! The keys of a function begin with its whole path, so they would be on the heap. That costs memory, and one
//! more read of it for each hit. The entry knows its namespace, so a slot keeps only the rest, if that fits.

use crate::entry::Entry;
use crate::key::{KeyRef, StoreKey};

/// The longest text that a [`StoreKey`] keeps without an allocation.
const INLINE: usize = 23;

/// How much of its key a slot keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::memory) enum KeyForm {
    Whole,
    AfterNamespace,
}

impl KeyForm {
    /// The part of a key to keep. It has the hash of the whole key.
    #[inline]
    pub(super) fn shorten(key: StoreKey, entry: &Entry) -> (Self, StoreKey) {
        let long = Some(key.as_str()).filter(|text| text.len() > INLINE);
        match long.and_then(|text| text.strip_prefix(entry.tags.namespace_name())) {
            Some(rest) if rest.len() <= INLINE => {
                (Self::AfterNamespace, KeyRef::new(key.hash_value(), rest).to_owned())
            }
            _ => (Self::Whole, key),
        }
    }

    #[inline]
    pub(super) fn is(self, kept: &StoreKey, entry: &Entry, key: KeyRef<'_>) -> bool {
        kept.hash_value() == key.hash()
            && key.as_str().strip_prefix(self.omitted(entry)) == Some(kept.as_str())
    }

    /// The whole key, written to `text`.
    pub(in crate::memory) fn restore<'t>(
        self,
        kept: &StoreKey,
        entry: &Entry,
        text: &'t mut String,
    ) -> KeyRef<'t> {
        text.clear();
        text.extend([self.omitted(entry), kept.as_str()]);
        KeyRef::new(kept.hash_value(), text)
    }

    #[inline]
    fn omitted(self, entry: &Entry) -> &str {
        if self == Self::Whole { "" } else { entry.tags.namespace_name() }
    }
}
