//! Bytes that a second tier stores with a value. They are in its envelope, where earlier releases skip them.

use bytes::Bytes;

use super::envelope::{Envelope, seal};
use super::payload::{Encoding, NOTE, Payload};

/// `None` for bytes in format 1, which has no room for it.
pub(crate) fn add(sealed: &[u8], note: &[u8]) -> Option<Bytes> {
    let envelope = Envelope::unchecked(sealed)?;
    let mut payload = Payload::read(&envelope).filter(|payload| payload.shape.is_some())?;
    payload.encodings.push(Encoding { codec: NOTE, bytes: note });
    let write = |out: &mut Vec<u8>| {
        out.reserve(sealed.len() + note.len());
        payload.write(out);
        Ok(())
    };
    seal(envelope.codec, envelope.fingerprint, write).ok()
}

/// Whether `stored` is `sealed`, with or without a note.
pub(crate) fn is_same_value(stored: &[u8], sealed: &[u8]) -> bool {
    of(stored).and_then(|note| add(sealed, note)).as_deref().unwrap_or(sealed) == stored
}

pub(crate) fn of(sealed: &[u8]) -> Option<&[u8]> {
    Payload::read(&Envelope::unchecked(sealed)?)?.part(NOTE)
}
