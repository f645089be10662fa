//! The key of a call of an annotated function: a number if the function has a stem, and text otherwise.

use std::sync::OnceLock;

use super::number::split_number;
use super::{CompactKey, Key, KeyBuf, LazyText, NumberKey, Stem, Through};
use crate::base::error::Error;

/// The stem of a function. It is learned from the first key that consists of one number.
#[derive(Debug)]
pub(crate) struct KnownStem(OnceLock<Option<Stem>>);

impl KnownStem {
    pub(crate) const fn new() -> Self {
        Self(OnceLock::new())
    }

    /// An empty key for a call.
    #[inline]
    pub(crate) fn begin_key(&self) -> KeyBuf {
        KeyBuf::for_call(matches!(self.0.get(), Some(Some(_))))
    }

    /// The key with this number, if the stem is known.
    #[inline]
    pub(crate) fn with(&'static self, number: u64) -> Option<LazyText> {
        Some(LazyText::new(NumberKey { stem: self.0.get()?.as_ref()?, number }))
    }

    /// The parts of a key besides its values are constant. So one key shows the stem of all.
    #[cold]
    fn learn(&self, written: &KeyBuf, number: u64) -> Option<&Stem> {
        self.0
            .get_or_init(|| {
                let is_last =
                    |&(stem, last): &(&str, u64)| last == number && stem.len() == written.last_value_at();
                Stem::new(split_number(written.as_str()).filter(is_last)?.0)
            })
            .as_ref()
    }
}

/// A key that was begun by [`KnownStem::begin_key`], and is complete.
pub(crate) struct CallKey<'k> {
    written: &'k KeyBuf,
    number: Option<LazyText>,
}

impl<'k> CallKey<'k> {
    #[inline]
    pub(crate) fn new(written: &'k KeyBuf, stem: &'static KnownStem) -> Self {
        let number = written.only_number().and_then(|number| {
            let stem = stem.0.get().map_or_else(|| stem.learn(written, number), Option::as_ref)?;
            Some(LazyText::new(NumberKey { stem, number }))
        });
        Self { written, number }
    }

    /// The whole key.
    #[inline]
    pub(crate) fn as_key(&self) -> Key<'_> {
        self.number.as_ref().map_or_else(|| Key::Text(self.written.as_str()), Key::Number)
    }

    /// The stored form of the key, or an error if it is too long.
    #[inline]
    pub(crate) fn stored(&self) -> Result<Key<'_>, Error> {
        self.number.as_ref().map_or_else(|| self.written.stored().map(Key::Text), |key| Ok(Key::Number(key)))
    }

    #[inline]
    pub(crate) fn compact(&self) -> &CompactKey {
        self.written.compact()
    }

    #[inline]
    pub(crate) fn through(&self) -> Through {
        self.written.through
    }

    /// The tag that the key shares with its case variants.
    #[inline]
    pub(crate) fn tag_of_case_variants(&self) -> Option<Box<str>> {
        self.written.tag_of_case_variants()
    }
}
