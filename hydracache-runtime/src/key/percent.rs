//! Reads the percent-encoded characters in the text of a key.

use arrayvec::ArrayVec;

/// The text of a key without the escapes of separators. The escapes of `%` and `:` stay.
pub(super) fn with_plain_separators(key: &str) -> String {
    let mut plain = String::with_capacity(key.len());
    let mut rest = key;
    while let Some(at) = rest.find('%') {
        let (before, found) = rest.split_at(at);
        let (character, after) = match split_encoded(found) {
            Some(('%' | ':', _)) | None => ('%', &found[1..]),
            Some(decoded) => decoded,
        };
        plain.push_str(before);
        plain.push(character);
        rest = after;
    }
    plain + rest
}

/// Decodes the percent-encoded character at the start of `text`. Also returns what follows it.
fn split_encoded(text: &str) -> Option<(char, &str)> {
    let mut bytes = ArrayVec::<u8, 4>::new();
    let mut rest = text;
    loop {
        bytes.try_push(escaped_byte(rest)?).ok()?;
        rest = &rest["%3A".len()..];
        if let Ok(decoded) = str::from_utf8(&bytes) {
            return Some((decoded.chars().next()?, rest));
        }
    }
}

/// The byte, if `text` starts with `%` and two hexadecimal digits.
pub(super) fn escaped_byte(text: &str) -> Option<u8> {
    let [b'%', high, low, ..] = *text.as_bytes() else { return None };
    let high = char::from(high).to_digit(16)?;
    let low = char::from(low).to_digit(16)?;
    u8::try_from(high << 4 | low).ok()
}
