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

    /// An empty key for a call. Once the stem is known, the key is probably a number, and gets no text.
    #[inline]
    pub(crate) fn begin_key(&self) -> KeyBuf {
        KeyBuf::for_call(matches!(self.0.get(), Some(Some(_))))
    }

    /// The key with this number, if the stem is known.
    #[inline]
    pub(crate) fn with(&'static self, number: u64) -> Option<LazyText> {
        let Some(Some(stem)) = self.0.get() else { return None };
        Some(LazyText::new(NumberKey { stem, number }))
    }

    /// Learns the stem from a key whose only value is `number`. The other parts of a key are constant, so one
    /// key shows the stem of all, or that the function has none.
    #[cold]
    fn learn(&self, written: &KeyBuf, number: u64) -> Option<&Stem> {
        self.0.get_or_init(|| stem_of(written, number)).as_ref()
    }
}

/// The text before `number`, if the key ends with that value. The position counts too: in `{id}:v1`, the
/// constant at the end could equal the value by chance.
fn stem_of(written: &KeyBuf, number: u64) -> Option<Stem> {
    let (stem, last) = split_number(written.as_str())?;
    let ends_with_value = last == number && stem.len() == written.last_value_at();
    if ends_with_value { Stem::new(stem) } else { None }
}

/// A key that was begun by [`KnownStem::begin_key`], and is complete.
pub(crate) struct CallKey<'k> {
    written: &'k KeyBuf,
    /// The key as a stem and a number, if it has that form. `written` may then have no text.
    number: Option<LazyText>,
}

impl<'k> CallKey<'k> {
    /// Takes a written key as a number if it can. The first such key of a function teaches its stem.
    #[inline]
    pub(crate) fn new(written: &'k KeyBuf, stem: &'static KnownStem) -> Self {
        let Some(number) = written.only_number() else { return Self { written, number: None } };
        let stem = match stem.0.get() {
            Some(known) => known.as_ref(),
            None => stem.learn(written, number),
        };
        Self { written, number: stem.map(|stem| LazyText::new(NumberKey { stem, number })) }
    }

    /// The whole key.
    #[inline]
    pub(crate) fn as_key(&self) -> Key<'_> {
        match &self.number {
            Some(number) => Key::Number(number),
            None => Key::Text(self.written.as_str()),
        }
    }

    /// The stored form of the key, or an error if it is too long.
    #[inline]
    pub(crate) fn stored(&self) -> Result<Key<'_>, Error> {
        match &self.number {
            // A stem is so short that its keys are their own stored forms.
            Some(number) => Ok(Key::Number(number)),
            None => self.written.stored().map(Key::Text),
        }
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
