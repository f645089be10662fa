//! The bytes under the name of a value: the value with its markers, or the claim of a process that is loading
//! it.
//!
//! Both begin with a [`Token`], a letter and a random number. It names this record among all that the name
//! ever had, so a process can replace exactly the record that it has seen.
//!
//! Large payloads are compressed with LZ4. It is faster than a network, also for data that does not become
//! much smaller.

use std::time::Duration;

use bytes::Bytes;
use lz4_flex::block::{compress_prepend_size, decompress, uncompressed_size};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::lease::Marker;

/// The length of a token.
const TOKEN: usize = 17;

const CLAIM: u8 = b'L';
const CHECKPOINT: u8 = b'P';
const VALUE: u8 = b'W';
const COMPRESSED: u8 = b'Y';

// The same with more tags than an entry may have. In 0.1.4 a `get` of such a record would return an error,
// whereas an unknown letter is a miss.
const MANY_TAGS: u8 = b'T';
const MANY_TAGS_COMPRESSED: u8 = b'U';

// Format 1 has the same layout. Its readers cannot decode today's payloads, and would load such a value each
// second. A record with an unknown letter they replace after one load.
const VALUE_1: u8 = b'V';
const COMPRESSED_1: u8 = b'Z';

/// The unique prefix of a record. Empty if there is no record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Token(Bytes);

impl Token {
    /// Stands for a name without a record.
    pub(crate) const ABSENT: Self = Self(Bytes::new());

    /// The token of what is stored. Bytes that are no record have one as well.
    pub(crate) fn of(stored: &Bytes) -> Self {
        Self(stored.slice(..stored.len().min(TOKEN)))
    }

    /// The token of what a read has found.
    pub(crate) fn of_present(present: Option<&(Bytes, Duration)>) -> Self {
        present.map_or(Self::ABSENT, |(stored, _)| Self::of(stored))
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// A short form that keeps no record in memory.
    pub(crate) fn id(&self) -> u64 {
        xxh3_64(&self.0)
    }
}

/// What is stored under the name of a value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Record {
    Value(Value),
    Claim(Claim),
}

/// A value and the markers that it depends on, with their names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Value {
    pub(crate) markers: Vec<(String, Marker)>,
    pub(crate) payload: Bytes,
    /// With those of its dependencies, it has more than [`MAX_TAGS`](crate::MAX_TAGS) tags.
    pub(crate) has_many_tags: bool,
}

/// Says that a process is loading the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Claim {
    /// A hash of the markers before the load. If they have changed since, nobody needs to wait for this load.
    digest: u64,
}

impl Record {
    /// Reads a record. `None` if the bytes are none.
    pub(crate) fn read(stored: &Bytes) -> Option<Self> {
        let mut rest = stored.slice(TOKEN.min(stored.len())..);
        match *stored.first()? {
            CLAIM => Some(Self::Claim(Claim { digest: u64::from_le_bytes(rest[..].try_into().ok()?) })),
            letter @ (VALUE | COMPRESSED | MANY_TAGS | MANY_TAGS_COMPRESSED | VALUE_1 | COMPRESSED_1) => {
                let count = take_number(&mut rest)?;
                let mut markers = Vec::with_capacity(count.min(80));
                for _ in 0..count {
                    let length = take_number(&mut rest)?;
                    let name = String::from_utf8(take(&mut rest, length)?.to_vec()).ok()?;
                    markers.push((name, Marker::from_bytes(take(&mut rest, 16)?[..].try_into().ok()?)));
                }
                let is_compressed = matches!(letter, COMPRESSED | MANY_TAGS_COMPRESSED | COMPRESSED_1);
                let payload = if is_compressed { decompressed(&rest)? } else { rest };
                let has_many_tags = matches!(letter, MANY_TAGS | MANY_TAGS_COMPRESSED);
                Some(Self::Value(Value { markers, payload, has_many_tags }))
            }
            _ => None,
        }
    }
}

fn decompressed(payload: &[u8]) -> Option<Bytes> {
    let (length, compressed) = uncompressed_size(payload).ok()?;
    // LZ4 makes nothing smaller than a 255th. So a wrong length does not reserve much memory.
    if length / 255 > compressed.len() {
        return None;
    }
    decompress(compressed, length).ok().map(Bytes::from)
}

fn take(from: &mut Bytes, length: usize) -> Option<Bytes> {
    (length <= from.len()).then(|| from.split_to(length))
}

fn take_number(from: &mut Bytes) -> Option<usize> {
    Some(usize::from(u16::from_le_bytes(take(from, 2)?[..].try_into().ok()?)))
}

fn begin(letter: u8, capacity: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(TOKEN + capacity);
    out.push(letter);
    out.extend_from_slice(Marker::random().as_bytes());
    out
}

impl Value {
    /// A new record of the value. A payload of at least `compress_from` bytes is compressed, if that saves an
    /// eighth of it.
    pub(crate) fn write(&self, compress_from: usize) -> Bytes {
        let length = self.payload.len();
        let compressed = (length >= compress_from).then(|| compress_prepend_size(&self.payload));
        let compressed = compressed.filter(|compressed| compressed.len() <= length - length / 8);
        let (letter, payload) = match &compressed {
            Some(compressed) => {
                (if self.has_many_tags { MANY_TAGS_COMPRESSED } else { COMPRESSED }, &compressed[..])
            }
            None => (if self.has_many_tags { MANY_TAGS } else { VALUE }, &self.payload[..]),
        };
        let names: usize = self.markers.iter().map(|(name, _)| name.len() + 18).sum();
        let mut out = begin(letter, 2 + names + payload.len());
        let number = |out: &mut Vec<u8>, number: usize| {
            let number = u16::try_from(number).expect("tags are few and short, and so are keys");
            out.extend_from_slice(&number.to_le_bytes());
        };
        number(&mut out, self.markers.len());
        for (name, marker) in &self.markers {
            number(&mut out, name.len());
            out.extend_from_slice(name.as_bytes());
            out.extend_from_slice(marker.as_bytes());
        }
        out.extend_from_slice(payload);
        out.into()
    }
}

impl Claim {
    /// The claim of a load that begins with these markers.
    pub(crate) fn new(markers: &[Option<Marker>]) -> Self {
        let mut hash = Xxh3::new();
        markers.iter().flatten().for_each(|marker| hash.update(marker.as_bytes()));
        Self { digest: hash.digest() }
    }

    /// A new record of the claim.
    pub(crate) fn write(self) -> Bytes {
        let mut out = begin(CLAIM, 8);
        out.extend_from_slice(&self.digest.to_le_bytes());
        out.into()
    }
}

/// A new record of a checkpoint.
pub(crate) fn write_checkpoint(position: &str) -> Bytes {
    let mut out = begin(CHECKPOINT, position.len());
    out.extend_from_slice(position.as_bytes());
    out.into()
}

/// The position in the record of a checkpoint. `None` if the bytes are none.
pub(crate) fn read_checkpoint(stored: &[u8]) -> Option<&str> {
    std::str::from_utf8(stored.strip_prefix(&[CHECKPOINT])?.get(TOKEN - 1..)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value() -> Value {
        let markers = ["cache:a", "cache:t:users"].map(|name| (name.to_owned(), Marker::random()));
        Value { markers: markers.into(), payload: Bytes::from_static(b"payload"), has_many_tags: false }
    }

    /// Compresses nothing.
    const NEVER: usize = usize::MAX;

    #[test]
    fn records_are_read_as_they_were_written() {
        let (value, claim) = (value(), Claim::new(&[Some(Marker::random())]));
        assert_eq!(Record::read(&value.write(NEVER)), Some(Record::Value(value)));
        assert_eq!(Record::read(&claim.write()), Some(Record::Claim(claim)));
    }

    #[test]
    fn many_tags_have_letters_that_earlier_releases_take_as_a_miss() {
        let value = Value { payload: vec![0; 1000].into(), has_many_tags: true, ..value() };
        for written in [value.write(0), value.write(NEVER)] {
            assert!(!b"LVWYZ".contains(&written[0]));
            assert_eq!(Record::read(&written), Some(Record::Value(value.clone())));
        }
    }

    #[test]
    fn each_record_has_a_token_of_its_own() {
        let value = value();
        let [one, other] = [value.write(NEVER), value.write(NEVER)];
        assert_ne!(Token::of(&one), Token::of(&other));
        assert!(one.starts_with(Token::of(&one).as_bytes()));
    }

    #[test]
    fn large_payloads_are_compressed_if_that_helps() {
        let text = Bytes::from("one of many lines\n".repeat(1000));
        // Each number is random, so there is nothing to compress.
        let random: Bytes = (0..1000).flat_map(|_| *Marker::random().as_bytes()).collect();
        for (payload, compress_from, is_compressed) in [
            (text.clone(), text.len(), true),
            (text.clone(), text.len() + 1, false),
            (random, 0, false),
            (Bytes::new(), 0, false),
        ] {
            let value = Value { payload, ..value() };
            let written = value.write(compress_from);
            assert_eq!(written[0] == COMPRESSED, is_compressed);
            assert!(!is_compressed || written.len() < text.len() / 10);
            assert_eq!(Record::read(&written), Some(Record::Value(value)));
        }
    }

    #[test]
    fn damaged_compressed_payloads_are_no_record() {
        let value = Value { payload: Bytes::from(vec![b'a'; 10_000]), ..value() };
        let written = value.write(0);
        let header = value.write(NEVER).len() - value.payload.len();
        for at in header..written.len() {
            let mut damaged = written.to_vec();
            damaged[at] ^= 0xff;
            // A changed byte of the text itself cannot be noticed here. The envelope has a checksum.
            if let Some(Record::Value(read)) = Record::read(&damaged.into()) {
                assert!(read.payload.len() <= 255 * written.len(), "byte {at}");
            }
            assert_eq!(Record::read(&written.slice(..at)), None, "cut to {at} bytes");
        }
    }

    #[test]
    fn cut_and_foreign_bytes_are_no_record_and_never_panic() {
        let written = value().write(NEVER);
        let header = written.len() - b"payload".len();
        for length in 0..header {
            assert_eq!(Record::read(&written.slice(..length)), None, "cut to {length} bytes");
        }
        for foreign in ["", "V", "L", "another program's value", "L and some more text, too long for a claim"]
        {
            assert_eq!(Record::read(&Bytes::from_static(foreign.as_bytes())), None, "{foreign}");
        }
    }
}
