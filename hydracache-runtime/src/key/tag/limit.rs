//! The longest tags that a cache accepts, and how many of them.

use super::forms::{has_escapes, has_parts};
use crate::base::error::{Error, ErrorKind, key_preview};
use crate::key::is_within;
use crate::key::reserved::{DB_PREFIX, Reserved, in_db};

/// The maximum length of a tag in bytes: 4 KiB.
///
/// Escapes do not count, nor does the namespace of a `DbCache`. A tag of more than 256 bytes is stored as its
/// begin and a SHA-256 digest of the rest. Events and the actuator show that form, and invalidations accept
/// it.
pub const MAX_TAG_BYTES: usize = 4096;

/// The maximum number of tags of one entry, besides those that come from its value or from the cache itself.
pub const MAX_TAGS: usize = 1000;

/// The most tags that the cache and `hydracache-db` add to those of the caller.
const OWN_TAGS: usize = 64;

/// Returns an error if the tag is longer than [`MAX_TAG_BYTES`].
#[inline]
pub(crate) fn check_text(tag: &str) -> Result<(), Error> {
    if tag.len() <= MAX_TAG_BYTES { Ok(()) } else { check_long(tag) }
}

/// The rare case of [`check_text`]: the tag may be within the limit without its escapes and its namespace.
#[cold]
fn check_long(tag: &str) -> Result<(), Error> {
    if is_within(in_db(tag).unwrap_or(tag), MAX_TAG_BYTES) {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::TagTooLong,
        format!(
            "a tag has {} bytes, but at most {MAX_TAG_BYTES} are allowed; it starts with `{}`; use a hash of the \
             long part instead",
            tag.len(),
            key_preview(tag),
        ),
    ))
}

/// How many of these different stored forms count towards [`MAX_TAGS`]. Each tag counts by its last form.
pub(crate) fn counted<'a>(forms: impl Iterator<Item = &'a str>) -> usize {
    // A caller can write these prefixes too, so only a limited number of such tags is free.
    let may_be_own = |tag: &&str| tag.starts_with(DB_PREFIX) || Reserved::of(tag).is_some();
    let counts = |form: &&str| !has_escapes(form) && !has_parts(form) && !Reserved::is_internal(form);
    let (own, given): (Vec<_>, Vec<_>) = forms.filter(counts).partition(may_be_own);
    given.len() + own.len().saturating_sub(OWN_TAGS)
}

/// Returns an error if an entry with this many stored forms has more than [`MAX_TAGS`] tags. `exactly`
/// returns how many of them are [`counted`], and how many the caller has given.
#[inline]
pub(super) fn check_count(forms: usize, exactly: impl FnOnce() -> (usize, usize)) -> Result<(), Error> {
    // No more tags count than there are forms, so most entries need no exact count.
    if forms <= MAX_TAGS {
        return Ok(());
    }
    let (counted, given) = exactly();
    if counted <= MAX_TAGS {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::TooManyTags,
        format!(
            "the entry has {given} tags, but at most {MAX_TAGS} are allowed; replace several of them by one common tag"
        ),
    ))
}
