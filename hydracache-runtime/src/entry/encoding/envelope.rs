//! The header around the bytes of a value: it names their codec and their type, and has a checksum.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::CodecError;
use crate::base::error::{Error, ErrorKind};

const MAGIC: [u8; 2] = *b"HC";
const FORMAT: u8 = 1;
const HEADER: usize = 2 + 1 + 1 + 8 + 8;

/// Adds the header to the payload that `write` appends.
///
/// Layout: magic `HC`, format, codec id, fingerprint, checksum, payload. Numbers are little-endian. The
/// checksum covers all other bytes.
pub(super) fn seal(
    codec: u8,
    fingerprint: u64,
    write: impl FnOnce(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<Bytes, CodecError> {
    let mut out = Vec::with_capacity(HEADER + 64);
    out.extend_from_slice(&MAGIC);
    out.push(FORMAT);
    out.push(codec);
    out.extend_from_slice(&fingerprint.to_le_bytes());
    // The checksum is filled in when the payload is known.
    out.extend_from_slice(&[0; 8]);
    write(&mut out)?;
    let checksum = checksum(&out);
    out[HEADER - 8..HEADER].copy_from_slice(&checksum.to_le_bytes());
    Ok(Bytes::from(out))
}

/// Encoded bytes whose magic, format, length and checksum are valid.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Envelope<'a> {
    pub(crate) codec: u8,
    pub(crate) fingerprint: u64,
    pub(crate) payload: &'a [u8],
}

impl<'a> Envelope<'a> {
    /// Checks and reads the header of untrusted bytes.
    pub(crate) fn open(bytes: &'a [u8]) -> Result<Self, Error> {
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
        Ok(Self::unchecked(bytes).expect("the header is there"))
    }

    /// Reads the header without a check. Use it only for bytes that this process has written, or that it
    /// opens before it uses their value. Returns `None` if the bytes are shorter than a header.
    pub(crate) fn unchecked(bytes: &'a [u8]) -> Option<Self> {
        let (header, payload) = bytes.split_first_chunk::<HEADER>()?;
        let fingerprint = u64::from_le_bytes(std::array::from_fn(|i| header[4 + i]));
        Some(Self { codec: header[3], fingerprint, payload })
    }

    /// The bytes of this envelope, with a new checksum.
    pub(crate) fn sealed(self) -> Bytes {
        let write = |out: &mut Vec<u8>| {
            out.extend_from_slice(self.payload);
            Ok(())
        };
        seal(self.codec, self.fingerprint, write).expect("copying bytes does not fail")
    }
}

fn invalid(why: String) -> Error {
    Error::new(ErrorKind::Decode, format!("the bytes are not a cached value: {why}"))
}

/// The checksum of all bytes except the eight that hold it.
fn checksum(sealed: &[u8]) -> u64 {
    xxh3_64(&sealed[..HEADER - 8]) ^ xxh3_64(&sealed[HEADER..]).rotate_left(1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::encoding::{CacheCodec as _, PostcardCodec};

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
}
