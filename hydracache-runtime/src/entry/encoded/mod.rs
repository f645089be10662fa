//! An entry as bytes, and an entry that was stored as bytes. `off.rs` replaces this module without the
//! `sharing` feature.

use std::sync::OnceLock;

use bytes::Bytes;

use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::entry::content::{AnyValue, Content};
use crate::entry::encoding::{CacheCodec, codec_or_default, encode};
use crate::entry::type_info::TypeInfo;
use crate::entry::value::Format;
use crate::entry::{Entry, Unfinished};

type Decode = fn(&Encoded, &Format, u32) -> Result<Unfinished, Error>;

/// The bytes of a value, and the value after it was first read.
struct Encoded {
    bytes: Bytes,
    /// The codec that the user has set for the cache, if any.
    codec: Option<Arc<dyn CacheCodec>>,
    /// This is a pointer, so that the linker drops the codecs from a program that stores no bytes.
    decode: Decode,
    decoded: OnceLock<Unfinished>,
}

impl Content for Encoded {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        self.decoded.get()?.content().value()
    }

    fn in_arc(&self) -> Option<&Arc<AnyValue>> {
        self.decoded.get()?.content().in_arc()
    }
}

/// Creates an entry with the bytes of a value. The first read decodes them, because only a reader knows the
/// type.
pub(crate) fn of_bytes(bytes: Bytes, codec: Option<Arc<dyn CacheCodec>>) -> Unfinished {
    let decode: Decode = |encoded, format, version| {
        format.decode(&encoded.bytes, codec_or_default(encoded.codec.as_deref()), version)
    };
    Unfinished::new(Encoded { bytes, codec, decode, decoded: OnceLock::new() })
}

/// Decodes content that was stored as bytes, unless an earlier read has done that.
pub(super) fn decode(content: &dyn Content, format: &Format, version: u32) -> Result<(), Error> {
    if let Some(encoded) = content.as_a::<Encoded>()
        && encoded.decoded.get().is_none()
    {
        // Two readers may decode at the same time. The first value stays.
        let _ = encoded.decoded.set((encoded.decode)(encoded, format, version)?);
    }
    Ok(())
}

/// The length of content that was stored as bytes.
pub(super) fn stored_len(content: &dyn Content) -> Option<usize> {
    content.bytes().map(Bytes::len)
}

impl Format {
    /// Decodes a value from its envelope. `version` is that of its function.
    pub(crate) fn decode(
        &self,
        bytes: &[u8],
        codec: &dyn CacheCodec,
        version: u32,
    ) -> Result<Unfinished, Error> {
        self.decoding.decode(self.info, bytes, codec, version)
    }
}

impl Entry {
    /// The value as bytes. The first call encodes it, and the entry keeps the bytes for later calls.
    pub(crate) fn encoded(&self, codec: &dyn CacheCodec) -> Result<Bytes, Error> {
        if let Some(bytes) = self.known_bytes() {
            return Ok(Bytes::clone(bytes));
        }
        let encoded = self.stored.encode(codec, self.version)?;
        Ok(Bytes::clone(self.rare_or_new().bytes.get_or_init(|| encoded)))
    }

    /// The value as bytes. Unlike [`encoded`](Self::encoded), this keeps no new bytes in the entry.
    pub(crate) fn encode_once(&self, codec: &dyn CacheCodec) -> Result<Bytes, Error> {
        match self.known_bytes() {
            Some(bytes) => Ok(Bytes::clone(bytes)),
            None => self.stored.encode(codec, self.version),
        }
    }

    /// The bytes that the entry was stored as, or those that it has kept from an earlier encoding.
    fn known_bytes(&self) -> Option<&Bytes> {
        match self.stored.bytes() {
            Some(bytes) => Some(bytes),
            None => self.rare()?.bytes.get(),
        }
    }
}

impl dyn Content {
    /// The bytes that the value was stored as.
    fn bytes(&self) -> Option<&Bytes> {
        self.as_a::<Encoded>().map(|encoded| &encoded.bytes)
    }

    /// Encodes the value.
    fn encode(&self, codec: &dyn CacheCodec, version: u32) -> Result<Bytes, Error> {
        let (value, info) = self.value().expect("a cached error is not encoded");
        encode(info.serializable(value, "encoded")?, info.name(), codec, version)
    }

    /// A hash of the encoded value, to compare two values. `None` if it cannot be encoded.
    pub(crate) fn value_hash(&self, codec: &dyn CacheCodec) -> Option<u64> {
        let (value, info) = self.value()?;
        let mut bytes = Vec::new();
        let value = &*info.serializable(value, "compared").ok()?.plain();
        if codec.encode(value, &mut bytes).is_err() {
            let fallback = codec.fallback()?;
            fallback.encode(value, &mut bytes).ok()?;
        }
        Some(xxhash_rust::xxh3::xxh3_64(&bytes))
    }
}
