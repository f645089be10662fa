//! The encoding of invalidation messages as bytes, for transports between processes.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use crate::base::error::preview;
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::invalidation::{CacheInvalidation, CacheInvalidationMessage};
use crate::key::STORED_KEY_BYTES;
use crate::key::tag::forms::STORED_TAG_BYTES;

const MAGIC: [u8; 4] = *b"HCIV";
const FORMAT: u8 = 1;
/// The kind of a batch. A receiver that does not know it flushes its cache, as after a lost message.
const BATCH: u8 = 8;
/// Magic, format, kind, checksum, generation and sequence.
const HEADER: usize = 4 + 1 + 1 + 8 + 8 + 8;
const CHECKSUM: std::ops::Range<usize> = 6..14;
/// Limit for cluster names and node ids.
const MAX_NAME_BYTES: usize = 255;

/// An encoded [`CacheInvalidationMessage`] with the name of its cluster.
///
/// Format: the magic `HCIV`, format version, kind, checksum, generation and sequence; then the cluster name,
/// the publisher, and the key, tag, namespace or prefix, each with its length first. A batch has a kind and a
/// text for each of its invalidations instead. Numbers are little-endian. The checksum covers all other
/// bytes. It detects damage, not forgery. Each message has exactly one encoding.
///
/// Limits: 255 bytes for cluster names and node ids, 1,024 for keys, namespaces and prefixes, 256 for tags.
/// Longer [keys](crate::MAX_KEY_BYTES) and [tags](crate::MAX_TAG_BYTES) are encoded in their stored form.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as bus; }
/// use hydracache::bus::{CacheInvalidation, CacheInvalidationFrame, CacheInvalidationMessage};
///
/// # fn main() -> hydracache_runtime::CacheResult<()> {
/// let message = CacheInvalidationMessage::new("node-a", 7, 1, CacheInvalidation::Flush);
/// let bytes = CacheInvalidationFrame::new("orders", message.clone()).encode()?;
/// assert_eq!(CacheInvalidationFrame::decode_for("orders", &bytes)?, message);
/// assert!(CacheInvalidationFrame::decode_for("payments", &bytes).is_err());
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CacheInvalidationFrame {
    cluster: String,
    message: CacheInvalidationMessage,
}

impl CacheInvalidationFrame {
    /// A frame with a message of `cluster`.
    pub fn new(cluster: impl Into<String>, message: CacheInvalidationMessage) -> Self {
        Self { cluster: cluster.into(), message }
    }

    /// The cluster that the message belongs to.
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The message.
    pub fn message(&self) -> &CacheInvalidationMessage {
        &self.message
    }

    /// The message, by value.
    pub fn into_message(self) -> CacheInvalidationMessage {
        self.message
    }

    /// Encodes the frame.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Encode`] if a string is longer than its limit.
    pub fn encode(&self) -> CacheResult<Bytes> {
        encode(&self.cluster, &self.message)
    }

    /// Decodes untrusted bytes. O(length). Allocates nothing before the checksum is verified.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Decode`], with the reason, unless the bytes are exactly one valid frame.
    pub fn decode(bytes: &[u8]) -> CacheResult<Self> {
        decode(bytes).map_err(|what| {
            Error::new(ErrorKind::Decode, format!("the bytes are not an invalidation frame: {what}"))
        })
    }

    /// Decodes a frame and returns its message, if it belongs to `cluster`.
    ///
    /// # Errors
    ///
    /// The errors of [`decode`](Self::decode), and [`ErrorKind::Decode`] if the frame belongs to another
    /// cluster.
    pub fn decode_for(cluster: &str, bytes: &[u8]) -> CacheResult<CacheInvalidationMessage> {
        let frame = Self::decode(bytes)?;
        if frame.cluster == cluster {
            return Ok(frame.message);
        }
        let message = format!(
            "the invalidation frame belongs to cluster `{}`, not to `{}`",
            preview(&frame.cluster),
            preview(cluster)
        );
        Err(Error::new(ErrorKind::Decode, message))
    }
}

/// Encodes a message of a cluster.
pub(super) fn encode(cluster: &str, message: &CacheInvalidationMessage) -> CacheResult<Bytes> {
    let changed = message.invalidation().changed_for_others();
    let invalidation = changed.as_ref().unwrap_or(message.invalidation());
    let texts = encoded_len(invalidation);
    let mut out = Vec::with_capacity(HEADER + 4 + cluster.len() + message.publisher().len() + texts);
    out.extend_from_slice(&MAGIC);
    out.extend_from_slice(&[FORMAT, kind(invalidation)]);
    // This is the place of the checksum, which is computed last.
    out.extend_from_slice(&[0; 8]);
    out.extend_from_slice(&message.generation().to_le_bytes());
    out.extend_from_slice(&message.sequence().to_le_bytes());
    put_text(&mut out, "cluster name", cluster, MAX_NAME_BYTES)?;
    put_text(&mut out, "node id", message.publisher(), MAX_NAME_BYTES)?;
    if let CacheInvalidation::Batch(all) = invalidation {
        for one in all {
            let kind = kind(one);
            check_batched(kind).map_err(|what| Error::new(ErrorKind::Encode, what))?;
            out.push(kind);
            put_invalidated(&mut out, one)?;
        }
    } else {
        put_invalidated(&mut out, invalidation)?;
    }
    let checksum = checksum(&out);
    out[CHECKSUM].copy_from_slice(&checksum.to_le_bytes());
    Ok(Bytes::from(out))
}

/// The size of an invalidation in a batch: its kind, length and text.
pub(super) fn encoded_len(invalidation: &CacheInvalidation) -> usize {
    invalidation.each().iter().map(|one| 3 + one.text().map_or(0, str::len)).sum()
}

/// Appends the key, tag, namespace or prefix.
fn put_invalidated(out: &mut Vec<u8>, invalidation: &CacheInvalidation) -> CacheResult<()> {
    let kind = kind(invalidation);
    put_text(out, named(kind), invalidation.text().unwrap_or_default(), max_len(kind))
}

/// Appends a length-prefixed string.
fn put_text(out: &mut Vec<u8>, what: &str, text: &str, max: usize) -> CacheResult<()> {
    check_len(what, text.len(), max).map_err(|what| Error::new(ErrorKind::Encode, what))?;
    let len = u16::try_from(text.len()).expect("all limits fit into 16 bits");
    out.extend_from_slice(&len.to_le_bytes());
    out.extend_from_slice(text.as_bytes());
    Ok(())
}

/// Decodes one frame. `Err` says what is wrong with the bytes, as the end of a sentence.
fn decode(bytes: &[u8]) -> Result<CacheInvalidationFrame, String> {
    if bytes.len() < HEADER {
        return Err(format!("there are {} bytes, but the header alone has {HEADER}", bytes.len()));
    }
    if bytes[..4] != MAGIC {
        return Err("they do not start with `HCIV`".into());
    }
    if bytes[4] != FORMAT {
        return Err(format!("they have format {}, but this version reads format {FORMAT}", bytes[4]));
    }
    if checksum(bytes).to_le_bytes() != bytes[CHECKSUM] {
        return Err("the checksum is wrong, so they were damaged".into());
    }
    let number = |at: usize| u64::from_le_bytes(std::array::from_fn(|i| bytes[at + i]));
    let kind = bytes[5];
    let generation = number(CHECKSUM.end);
    let sequence = number(CHECKSUM.end + 8);
    let mut rest = &bytes[HEADER..];
    let cluster = take_text(&mut rest, "cluster name", MAX_NAME_BYTES)?;
    let publisher = take_text(&mut rest, "node id", MAX_NAME_BYTES)?;
    let invalidation =
        if kind == BATCH { take_batch(&mut rest)? } else { take_invalidation(kind, &mut rest)? };
    if !rest.is_empty() {
        return Err(format!("{} bytes remain after the frame", rest.len()));
    }
    let message = CacheInvalidationMessage::new(publisher, generation, sequence, invalidation);
    Ok(CacheInvalidationFrame { cluster: cluster.to_owned(), message })
}

/// Reads the invalidations of a batch, which fill the rest of the frame.
fn take_batch(rest: &mut &[u8]) -> Result<CacheInvalidation, String> {
    let mut all = Vec::new();
    while let Some((&kind, behind)) = rest.split_first() {
        check_batched(kind)?;
        *rest = behind;
        all.push(take_invalidation(kind, rest)?);
    }
    Ok(CacheInvalidation::Batch(all))
}

/// Whether a batch may contain this kind: only one with a string. So batches are not nested.
fn check_batched(kind: u8) -> Result<(), String> {
    if (1..=5).contains(&kind) { Ok(()) } else { Err(format!("a batch cannot contain kind {kind}")) }
}

/// Reads a length-prefixed string from the start of `rest`.
fn take_text<'a>(rest: &mut &'a [u8], what: &str, max: usize) -> Result<&'a str, String> {
    let cut = || format!("they end inside the {what}");
    let (len, behind) = rest.split_first_chunk::<2>().ok_or_else(cut)?;
    let len = usize::from(u16::from_le_bytes(*len));
    check_len(what, len, max)?;
    let (text, behind) = behind.split_at_checked(len).ok_or_else(cut)?;
    *rest = behind;
    std::str::from_utf8(text).map_err(|_| format!("the {what} is not valid UTF-8"))
}

fn check_len(what: &str, len: usize, max: usize) -> Result<(), String> {
    if len <= max {
        Ok(())
    } else {
        Err(format!("the {what} has {len} bytes, but at most {max} are allowed"))
    }
}

/// The number of each kind in the encoding. Never reuse a number, because older versions still know it.
fn kind(invalidation: &CacheInvalidation) -> u8 {
    match invalidation {
        CacheInvalidation::Key(_) => 1,
        CacheInvalidation::Expire(_) => 2,
        CacheInvalidation::Tag(_) => 3,
        CacheInvalidation::Namespace(_) => 4,
        CacheInvalidation::Prefix(_) => 5,
        CacheInvalidation::Flush => 6,
        CacheInvalidation::Position => 7,
        CacheInvalidation::Batch(_) => BATCH,
    }
}

/// Reads an invalidation that is not a batch.
fn take_invalidation(kind: u8, rest: &mut &[u8]) -> Result<CacheInvalidation, String> {
    let text = take_text(rest, named(kind), max_len(kind))?;
    Ok(match kind {
        1 => CacheInvalidation::Key(text.into()),
        2 => CacheInvalidation::Expire(text.into()),
        3 => CacheInvalidation::Tag(text.into()),
        4 => CacheInvalidation::Namespace(text.into()),
        5 => CacheInvalidation::Prefix(text.into()),
        6 => CacheInvalidation::Flush,
        7 => CacheInvalidation::Position,
        _ => return Err(format!("kind {kind} is unknown to this version")),
    })
}

/// What the text of a kind is called in an error message.
fn named(kind: u8) -> &'static str {
    match kind {
        1 | 2 => "key",
        3 => "tag",
        4 => "namespace",
        5 => "prefix",
        _ => "text",
    }
}

/// The maximum length of the text of a kind. An unknown kind is rejected later.
fn max_len(kind: u8) -> usize {
    match kind {
        3 => STORED_TAG_BYTES,
        6 | 7 => 0,
        _ => STORED_KEY_BYTES,
    }
}

/// The checksum of all bytes except the eight that hold it.
fn checksum(frame: &[u8]) -> u64 {
    xxh3_64(&frame[..CHECKSUM.start]) ^ xxh3_64(&frame[CHECKSUM.end..]).rotate_left(1)
}

#[cfg(test)]
mod tests;
