//! Encoding of values as bytes: codecs, and the header that identifies the bytes.

use std::fmt;

use bytes::Bytes;
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::cluster::PeerValue;
use crate::entry::limited::Limits;
use crate::error::{Error, ErrorKind};

/// Encodes values as bytes and decodes them.
///
/// A codec is used only when bytes are needed, for example in a cache limited by bytes. A normal hit does not
/// use it. An implementation must read exactly the bytes it wrote: bytes that remain after a value are an
/// error.
pub trait CacheCodec: fmt::Debug + Send + Sync + 'static {
    /// The id of the format. It is stored with the bytes. Ids below 128 are reserved.
    fn id(&self) -> u8;

    /// Appends the bytes of `value` to `out`.
    fn encode(&self, value: &dyn erased_serde::Serialize, out: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Calls `read` with a deserializer over `bytes`. Returns an error if bytes remain.
    ///
    /// If the bytes may come from others, the deserializer must limit how deeply values are nested, and how
    /// many elements a list without content may have. [`PostcardCodec`] does both.
    fn decode(&self, bytes: &[u8], read: ReadValue<'_>) -> Result<(), CodecError>;

    /// The number of bytes that [`encode`](Self::encode) would append. The default implementation encodes the
    /// value.
    fn encoded_len(&self, value: &dyn erased_serde::Serialize) -> Result<usize, CodecError> {
        let mut out = Vec::new();
        self.encode(value, &mut out)?;
        Ok(out.len())
    }
}

/// The function that [`CacheCodec::decode`] calls to build the value.
pub type ReadValue<'a> =
    &'a mut dyn FnMut(&mut dyn erased_serde::Deserializer<'_>) -> Result<(), erased_serde::Error>;

/// Why a codec could not encode or decode a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CodecError(String);

impl CodecError {
    /// An error with this message.
    pub fn new(message: impl fmt::Display) -> Self {
        Self(message.to_string())
    }
}

impl fmt::Display for CodecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CodecError {}

/// The default codec: [postcard](https://postcard.jamesmunns.com/), a compact format without field names.
///
/// Decoding is safe for untrusted bytes. It refuses two kinds of values, which then count as a miss: those
/// nested more than 256 levels deep, and those with more than a million list elements that have no content,
/// as in a `Vec<()>`.
#[derive(Debug, Clone, Copy, Default)]
pub struct PostcardCodec;

impl CacheCodec for PostcardCodec {
    fn id(&self) -> u8 {
        1
    }

    fn encode(&self, value: &dyn erased_serde::Serialize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        *out = postcard::to_extend(value, std::mem::take(out)).map_err(CodecError::new)?;
        Ok(())
    }

    fn decode(&self, bytes: &[u8], read: ReadValue<'_>) -> Result<(), CodecError> {
        let mut deserializer = postcard::Deserializer::from_bytes(bytes);
        let limits = Limits::new(bytes.len());
        let result = read(&mut <dyn erased_serde::Deserializer<'_>>::erase(limits.limit(&mut deserializer)));
        if let Some(limit) = limits.exceeded() {
            return Err(CodecError::new(limit));
        }
        result.map_err(CodecError::new)?;
        let left = deserializer.finalize().map_err(CodecError::new)?;
        if left.is_empty() {
            return Ok(());
        }
        Err(CodecError::new(format_args!("{} bytes remain after the value", left.len())))
    }

    fn encoded_len(&self, value: &dyn erased_serde::Serialize) -> Result<usize, CodecError> {
        postcard::serialize_with_flavor(value, postcard::ser_flavors::Size::default())
            .map_err(CodecError::new)
    }
}

const MAGIC: [u8; 2] = *b"HC";
const FORMAT: u8 = 1;
const HEADER: usize = 2 + 1 + 1 + 8 + 8;

/// Identifies a type and the version of its function in the header.
pub(crate) fn fingerprint(type_name: &str, version: u32) -> u64 {
    let mut hash = Xxh3::new();
    hash.update(type_name.as_bytes());
    hash.update(&version.to_le_bytes());
    hash.digest()
}

/// Adds the header to the payload that `write` appends.
///
/// Layout: magic `HC`, format, codec id, fingerprint, checksum, payload. Numbers are little-endian. The
/// checksum covers all other bytes.
pub(crate) fn seal(
    codec: u8,
    fingerprint: u64,
    write: impl FnOnce(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<Bytes, CodecError> {
    let mut out = Vec::with_capacity(HEADER + 64);
    out.extend_from_slice(&MAGIC);
    out.push(FORMAT);
    out.push(codec);
    out.extend_from_slice(&fingerprint.to_le_bytes());
    out.extend_from_slice(&[0; 8]);
    write(&mut out)?;
    let checksum = checksum(&out);
    out[HEADER - 8..HEADER].copy_from_slice(&checksum.to_le_bytes());
    Ok(Bytes::from(out))
}

impl PeerValue {
    /// The value with its header, as [`HydraCache::put_encoded`](crate::HydraCache::put_encoded) takes it.
    pub fn to_encoded(&self) -> Bytes {
        let write = |out: &mut Vec<u8>| {
            out.extend_from_slice(self.value());
            Ok(())
        };
        seal(PostcardCodec.id(), self.fingerprint(), write).expect("copying bytes does not fail")
    }
}

/// Encoded bytes whose magic, format, length and checksum are valid.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Envelope<'a> {
    pub(crate) codec: u8,
    pub(crate) fingerprint: u64,
    pub(crate) payload: &'a [u8],
}

impl<'a> Envelope<'a> {
    /// Reads untrusted bytes.
    pub(crate) fn open(bytes: &'a [u8]) -> Result<Self, Error> {
        let invalid =
            |what: String| Error::new(ErrorKind::Decode, format!("the bytes are not a cached value: {what}"));
        if bytes.len() < HEADER {
            return Err(invalid(format!(
                "there are {} bytes, but the header alone has {HEADER}",
                bytes.len()
            )));
        }
        if bytes[..2] != MAGIC {
            return Err(invalid("they do not start with `HC`".into()));
        }
        if bytes[2] != FORMAT {
            return Err(invalid(format!(
                "they have format {}, but this version reads format {FORMAT}",
                bytes[2]
            )));
        }
        if checksum(bytes).to_le_bytes() != bytes[HEADER - 8..HEADER] {
            return Err(invalid("the checksum is wrong, so they were damaged".into()));
        }
        Ok(Self {
            codec: bytes[3],
            fingerprint: u64::from_le_bytes(std::array::from_fn(|i| bytes[4 + i])),
            payload: &bytes[HEADER..],
        })
    }
}

/// The checksum of all bytes except the eight that hold it.
fn checksum(sealed: &[u8]) -> u64 {
    xxh3_64(&sealed[..HEADER - 8]) ^ xxh3_64(&sealed[HEADER..]).rotate_left(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_flipped_bit_is_an_error() {
        let sealed = seal(1, 77, |out| PostcardCodec.encode(&("ada", 36_u8), out)).unwrap();
        assert!(Envelope::open(&sealed).is_ok());
        for bit in 0..sealed.len() * 8 {
            let mut damaged = sealed.to_vec();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(Envelope::open(&damaged).is_err(), "bit {bit} was not detected");
        }
        for len in 0..sealed.len() {
            assert!(Envelope::open(&sealed[..len]).is_err(), "cut to {len} bytes was not detected");
        }
    }

    #[test]
    fn bytes_after_the_value_are_an_error() {
        let mut bytes = Vec::new();
        PostcardCodec.encode(&7_u8, &mut bytes).unwrap();
        bytes.push(0);
        let mut read =
            |d: &mut dyn erased_serde::Deserializer<'_>| erased_serde::deserialize::<u8>(d).map(drop);
        assert!(PostcardCodec.decode(&bytes, &mut read).is_err());
    }

    #[test]
    fn encoded_len_is_the_length_of_the_encoded_value() {
        let value = ("some text", vec![1_u64, 2, 300_000], Some(true));
        let mut bytes = Vec::new();
        PostcardCodec.encode(&value, &mut bytes).unwrap();
        assert_eq!(PostcardCodec.encoded_len(&value).unwrap(), bytes.len());
    }
}
