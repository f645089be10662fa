//! What an envelope contains: the shape of a value, and its bytes in one codec or two.

use super::envelope::Envelope;

/// In place of a codec in the header: the payload has format 2.
///
/// The header itself is that of format 1.
pub(super) const WITH_SHAPE: u8 = 127;

/// In place of the codec of the last encoding: its bytes are the outline.
const OUTLINE: u8 = 126;

/// In place of the codec of an encoding: its bytes are the note of a second tier.
pub(super) const NOTE: u8 = 125;

/// In place of the codec of an empty encoding: the writer could not read the value back, so the reader looks
/// for skipped fields.
pub(super) const UNCHECKED: u8 = 124;

/// Format 1 is the bytes of one codec. Format 2 is the shape, and then for each encoding its codec, its
/// length and its bytes. Shape and length have eight bytes, little-endian.
pub(super) struct Payload<'a> {
    /// `None` in format 1.
    pub(super) shape: Option<u64>,
    /// See `shape.rs`.
    pub(super) outline: Option<u64>,
    pub(super) encodings: Vec<Encoding<'a>>,
}

/// The bytes that one codec has written.
pub(super) struct Encoding<'a> {
    pub(super) codec: u8,
    pub(super) bytes: &'a [u8],
}

impl<'a> Payload<'a> {
    /// Splits the payload of either format into its parts. Returns `None` if it is cut off.
    pub(super) fn read(envelope: &Envelope<'a>) -> Option<Self> {
        let &Envelope { codec, payload: bytes, .. } = envelope;
        if codec != WITH_SHAPE {
            return Some(Self { shape: None, outline: None, encodings: vec![Encoding { codec, bytes }] });
        }
        let (shape, mut rest) = take_number(bytes)?;
        let mut encodings = Vec::new();
        while let Some((&codec, after_codec)) = rest.split_first() {
            let (length, after_length) = take_number(after_codec)?;
            let length = usize::try_from(length).ok()?;
            let (bytes, after_bytes) = after_length.split_at_checked(length)?;
            encodings.push(Encoding { codec, bytes });
            rest = after_bytes;
        }
        let outline = match encodings.pop_if(|last| last.codec == OUTLINE) {
            Some(last) => take_number(last.bytes).map(|(outline, _)| outline),
            None => None,
        };
        Some(Self { shape: Some(shape), outline, encodings })
    }

    /// The bytes of the last encoding with this id, such as [`NOTE`].
    pub(super) fn part(&self, codec: u8) -> Option<&'a [u8]> {
        self.encodings.iter().rfind(|encoding| encoding.codec == codec).map(|encoding| encoding.bytes)
    }

    /// Appends the payload in format 2. The outline comes last, because readers look for it only there.
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        // Each part has a head of nine bytes. The shape and the outline take 25 together.
        out.reserve(self.encodings.iter().map(|encoding| 9 + encoding.bytes.len()).sum::<usize>() + 25);
        out.extend(self.shape.iter().flat_map(|shape| shape.to_le_bytes()));
        let outline = self.outline.map(u64::to_le_bytes);
        let outline = outline.as_ref().map(|bytes| Encoding { codec: OUTLINE, bytes });
        for Encoding { codec, bytes } in self.encodings.iter().chain(&outline) {
            out.push(*codec);
            out.extend_from_slice(&(bytes.len() as u64).to_le_bytes());
            out.extend_from_slice(bytes);
        }
    }
}

/// Splits off eight bytes as a little-endian number.
fn take_number(bytes: &[u8]) -> Option<(u64, &[u8])> {
    bytes.split_first_chunk().map(|(number, rest)| (u64::from_le_bytes(*number), rest))
}
