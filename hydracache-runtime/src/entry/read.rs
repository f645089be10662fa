//! Reads the content of an entry: as a value of the requested type, or as bytes.

use bytes::Bytes;

use crate::entry::contained::Contained;
use crate::entry::content::{CachedError, Content, Encoded};
use crate::entry::encoding::{CacheCodec, encode};
use crate::entry::type_info::{Encodable, InMemory};
use crate::entry::value::ValueFormat;
use crate::error::{Error, SharedError};
use crate::event::Count;
use crate::sync::Arc;

/// Why a stored value could not be read as the requested type.
#[derive(Debug)]
pub(crate) enum ReadError {
    /// The entry is a cached load error.
    Failure(SharedError),
    /// The value has another type, named here.
    OtherType(&'static str),
    /// The bytes are damaged or hold another type.
    Undecodable(Error),
}

impl ReadError {
    /// The counter for this failed read. A cached error is not a failure.
    pub(crate) fn counts_as(&self) -> Option<Count> {
        match self {
            Self::Failure(_) => None,
            Self::OtherType(_) => Some(Count::TypeMismatch),
            Self::Undecodable(_) => Some(Count::DecodeFailure),
        }
    }
}

impl dyn Content {
    /// The value, if it is a part of the entry: the fastest case.
    #[inline]
    pub(crate) fn value_in_entry<T: 'static>(&self, format: &ValueFormat<T>) -> Option<&T> {
        if format.may_be_encoded() { self.value_of::<T, Encodable>() } else { self.value_of::<T, InMemory>() }
    }

    /// The value, if it has this type and needs no decoding.
    #[inline]
    pub(crate) fn decoded<T: 'static>(&self, format: &ValueFormat<T>) -> Option<&T> {
        self.value_in_entry(format).or_else(|| self.value()?.0.downcast_ref())
    }

    /// The value. Decodes it first if only its bytes are present.
    ///
    /// Bytes of another type are a miss and stay in the store. Only a load or a write replaces them.
    #[inline]
    pub(crate) fn read<T: Send + Sync + 'static>(
        &self,
        format: &ValueFormat<T>,
        codec: &dyn CacheCodec,
        version: u32,
    ) -> Result<&T, ReadError> {
        match self.value_in_entry(format) {
            Some(value) => Ok(value),
            None => self.read_elsewhere(format, codec, version),
        }
    }

    fn read_elsewhere<T: Send + Sync + 'static>(
        &self,
        format: &ValueFormat<T>,
        codec: &dyn CacheCodec,
        version: u32,
    ) -> Result<&T, ReadError> {
        if let Some(encoded) = self.as_a::<Encoded>().filter(|encoded| encoded.decoded.get().is_none()) {
            encoded.decode(format, codec, version).map_err(ReadError::Undecodable)?;
        }
        match self.value() {
            Some((value, info)) => value.downcast_ref().ok_or_else(|| ReadError::OtherType(info.name())),
            None => {
                let CachedError(error) =
                    self.as_a().expect("an entry without a value has its bytes or is an error");
                Err(ReadError::Failure(Arc::clone(error)))
            }
        }
    }

    /// The value as bytes; `None` if it has not been encoded yet.
    pub(super) fn bytes(&self) -> Option<&Bytes> {
        self.as_a::<Encoded>().map(|encoded| &encoded.bytes)
    }

    /// Encodes the value.
    pub(super) fn encode(&self, codec: &dyn CacheCodec, version: u32) -> Result<Bytes, Error> {
        let (value, info) = self.value().expect("a cached error is not encoded");
        encode((value, info.serializable(value, "encoded")?), info.name(), codec, version)
    }

    /// A value of the same type as something that can be serialized. `None` if the type cannot be encoded.
    pub(crate) fn serializable<'a>(
        &self,
        value: &'a (dyn std::any::Any + Send + Sync),
    ) -> Option<&'a dyn erased_serde::Serialize> {
        self.value()?.1.serializable(value, "compared").ok()
    }

    /// A hash of the encoded value, to compare two values. `None` if it cannot be encoded.
    pub(crate) fn value_hash(&self, codec: &dyn CacheCodec) -> Option<u64> {
        let (value, info) = self.value()?;
        let mut bytes = Vec::new();
        let value = info.serializable(value, "compared").ok()?;
        codec.encode(value, &mut bytes).ok().or_else(|| codec.fallback()?.encode(value, &mut bytes).ok())?;
        Some(xxhash_rust::xxh3::xxh3_64(&bytes))
    }

    /// The estimated memory of the value, in bytes.
    pub(crate) fn weigh(&self) -> Result<usize, Error> {
        if let Some(bytes) = self.bytes() {
            return Ok(bytes.len());
        }
        let (value, info) = self.value().expect("a cached error has a weight");
        info.weigh(value)
    }
}

impl Encoded {
    #[cold]
    fn decode<T: Send + Sync + 'static>(
        &self,
        format: &ValueFormat<T>,
        codec: &dyn CacheCodec,
        version: u32,
    ) -> Result<(), Error> {
        let value = format.decode(&self.bytes, codec, version)?;
        self.decoded.get_or_init(|| (Contained::new(Arc::new(value)), format.info()));
        Ok(())
    }
}
