//! Bytes that a second tier stores with a value. They are in its envelope.

use bytes::Bytes;

use super::envelope::{Envelope, seal};
use super::payload::{Encoding, NOTE, Payload};

/// A copy of the envelope with a note. Returns `None` for malformed bytes, and for format 1, which has no
/// room for a note.
pub(crate) fn add(sealed: &[u8], note: &[u8]) -> Option<Bytes> {
    let envelope = Envelope::unchecked(sealed)?;
    let mut payload = Payload::read(&envelope)?;
    let is_format_1 = payload.shape.is_none();
    if is_format_1 {
        return None;
    }
    payload.encodings.push(Encoding { codec: NOTE, bytes: note });
    let write = |out: &mut Vec<u8>| {
        payload.write(out);
        Ok(())
    };
    seal(envelope.codec, envelope.fingerprint, write).ok()
}

/// Whether `stored` is `sealed`, with or without a note.
pub(crate) fn is_same_value(stored: &[u8], sealed: &[u8]) -> bool {
    // A note also changes the checksum, so `sealed` gets the same note before the bytes are compared.
    if let Some(note) = of(stored)
        && let Some(with_note) = add(sealed, note)
    {
        return *with_note == *stored;
    }
    sealed == stored
}

/// The note in an envelope, if it has one.
pub(crate) fn of(sealed: &[u8]) -> Option<&[u8]> {
    let envelope = Envelope::unchecked(sealed)?;
    Payload::read(&envelope)?.part(NOTE)
}
