//! The longest keys that a cache accepts. A limit counts what the caller has passed, not its escaped text.

use super::versions::version_of;
use crate::base::error::{Error, ErrorKind, key_preview};

/// The maximum length of a key in bytes: 1 MiB.
///
/// Escapes do not count, nor does the name of an annotated function or a typed view. A key of more than 1,024
/// bytes is stored as its first 896 bytes and a SHA-256 digest of the rest. Events and the actuator show that
/// form, and invalidations accept it.
pub const MAX_KEY_BYTES: usize = 1 << 20;

/// What a namespace and the constant parts of a template may add to a key.
const NAME_BYTES: usize = 4096;

/// The most bytes that writing a value adds for each `%` in its text, and for each byte of the value. The 16
/// bytes of a UUID in a list become 40, with two `%`.
const GROWTH: usize = 16;

/// No key with a longer text is accepted, whatever it consists of.
pub(super) const LONGEST_TEXT: usize = GROWTH * (MAX_KEY_BYTES + NAME_BYTES);

/// Whether a string may have been written from at most `limit` bytes. Those bytes are not known any more, so
/// the text is allowed the most that escapes and marks can have added: see [`GROWTH`].
pub(crate) fn is_within(text: &str, limit: usize) -> bool {
    text.len() <= limit
        || (text.len() <= GROWTH * limit && text.len() <= limit + GROWTH * text.matches('%').count())
}

/// Who has written a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WrittenBy {
    /// The caller alone.
    Caller,
    /// The caller, and a typed view that has put its namespace first.
    View,
    /// An annotated function or a cache. Its key may be in the stored form already.
    Cache,
}

/// Returns an error if the key is longer than [`MAX_KEY_BYTES`].
pub(crate) fn check_key(text: &str, writer: WrittenBy) -> Result<(), Error> {
    if is_within(text, MAX_KEY_BYTES) {
        return Ok(());
    }
    // The name of a view or a function does not count. A caller may also pass the key of a function.
    let has_names = writer != WrittenBy::Caller || version_of(text).is_some();
    if has_names && is_within(text, MAX_KEY_BYTES + NAME_BYTES) {
        return Ok(());
    }
    // The key of a call is not written beyond `LONGEST_TEXT`, so its true length is unknown.
    let length =
        if text.len() > LONGEST_TEXT { format!("over {LONGEST_TEXT}") } else { text.len().to_string() };
    Err(Error::new(
        ErrorKind::KeyTooLong,
        format!(
            "the key has {length} bytes, but at most {MAX_KEY_BYTES} are allowed; it starts with `{}`; \
             use a hash of the long part instead",
            key_preview(text),
        ),
    ))
}
