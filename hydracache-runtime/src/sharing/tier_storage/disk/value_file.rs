//! The file of one value.
//!
//! | bytes | hold |
//! |---|---|
//! | 4 | `HCv1` |
//! | 8 | the checksum of all that follows |
//! | 8, 8 | when it was written and when it expires, in microseconds of Unix time |
//! | 4 | the length of the name |
//! | | the name, and then the record of the cache |
//!
//! Numbers are little-endian.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

const MAGIC: &[u8; 4] = b"HCv1";

/// Where the bytes begin that the checksum covers.
const CHECKED: usize = 12;

/// The bytes before the length of the name.
pub(super) const HEAD: usize = CHECKED + 16;

/// From when until when a value may be used, by the wall clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Lifetime {
    written: u64,
    expires: u64,
}

fn micros(span: Duration) -> u64 {
    u64::try_from(span.as_micros()).unwrap_or(u64::MAX)
}

fn now() -> u64 {
    micros(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default())
}

impl Lifetime {
    pub(super) fn from_now(ttl: Duration) -> Self {
        let written = now();
        Self { written, expires: written.saturating_add(micros(ttl)) }
    }

    /// Reads the times from the beginning of a file. The checksum is not checked.
    pub(super) fn of_head(head: &[u8]) -> Option<Self> {
        let (written, rest) = head.strip_prefix(MAGIC)?.get(8..)?.split_first_chunk()?;
        Some(Self {
            written: u64::from_le_bytes(*written),
            expires: u64::from_le_bytes(*rest.first_chunk()?),
        })
    }

    /// `None` after the expiry, and for a file from the future: the clock was wrong then, or is now.
    pub(super) fn remaining(self) -> Option<Duration> {
        let now = now();
        let is_alive = (self.written..self.expires).contains(&now);
        if is_alive { Some(Duration::from_micros(self.expires - now)) } else { None }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ValueFile {
    pub(super) lifetime: Lifetime,
    pub(super) record: Bytes,
}

impl ValueFile {
    pub(super) fn write(&self, name: &str) -> Vec<u8> {
        let Lifetime { written, expires } = self.lifetime;
        let length = u32::try_from(name.len()).expect("names are short").to_le_bytes();
        let times = [written, expires].map(u64::to_le_bytes);
        // The eight zeros keep the place of the checksum.
        let mut bytes =
            [&MAGIC[..], &[0; 8], times.as_flattened(), &length, name.as_bytes(), &self.record].concat();
        let checksum = xxh3_64(&bytes[CHECKED..]);
        bytes[MAGIC.len()..CHECKED].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }

    /// The name in the beginning of a file, and the bytes after it. The checksum is not checked.
    pub(super) fn name_in(bytes: &[u8]) -> Option<(&str, &[u8])> {
        let (length, rest) = bytes.get(HEAD..)?.split_first_chunk()?;
        let (name, record) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
        Some((std::str::from_utf8(name).ok()?, record))
    }

    /// `None` if the bytes are damaged, or those of another name.
    pub(super) fn read(bytes: &Bytes, name: &str) -> Option<Self> {
        let (checksum, checked) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
        let (found, record) = Self::name_in(bytes)?;
        let is_intact = found == name && xxh3_64(checked) == u64::from_le_bytes(*checksum);
        if !is_intact {
            return None;
        }
        Some(Self { lifetime: Lifetime::of_head(bytes)?, record: bytes.slice_ref(record) })
    }
}
