//! How the values of one type are decoded, and compared with what their bytes give.

use std::any::TypeId;
use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::read_back::ReadBack;
use super::{CacheCodec, Narrow, Read, decode};
use crate::base::error::Error;
use crate::entry::Unfinished;
use crate::entry::content::{AnyValue, AsDebug, debug, enter};
use crate::entry::type_info::{Encodable, TypeInfo, not_encodable, value_as};

/// The part of a `Format` that only bytes need. It compiles a deserializer for each type of values.
#[derive(Clone, Copy)]
pub(in crate::entry) struct Decoding {
    read: Option<Read>,
    /// See [`enter`].
    is_in_arc: bool,
    equals: Option<fn(&AnyValue, &AnyValue) -> bool>,
    debug: Option<AsDebug>,
}

impl Decoding {
    /// For values that are never read from bytes.
    pub(in crate::entry) const NONE: Self = Self { read: None, is_in_arc: false, equals: None, debug: None };

    pub(in crate::entry) const fn of<T, const IN_ARC: bool>() -> Self
    where
        T: Serialize + DeserializeOwned + Send + Sync + 'static,
    {
        Self { read: Some(read::<T, IN_ARC>), is_in_arc: IN_ARC, ..Self::NONE }
    }

    /// Compares a value with what its bytes give, besides its shape.
    pub(in crate::entry) const fn with_partial_eq<T: PartialEq + 'static>(self) -> Self {
        Self { equals: Some(equals::<T>), ..self }
    }

    /// Compares their `Debug` texts too, which name the field that differs.
    pub(in crate::entry) const fn with_debug<T: Debug + 'static>(self) -> Self {
        Self { debug: Some(debug::<T>), ..self }
    }

    /// Tells [`ReadBack`] how to decode, compare and print the values, so that the encoder can check its
    /// bytes.
    #[inline]
    pub(in crate::entry) fn learn(&self, info: &TypeInfo) {
        if let Some(read) = self.read {
            ReadBack::learn(info.id, read, self.equals, self.debug);
        }
    }

    pub(in crate::entry) fn decode(
        &self,
        info: &TypeInfo,
        bytes: &[u8],
        codec: &dyn CacheCodec,
        version: u32,
    ) -> Result<Unfinished, Error> {
        let read = self.read.ok_or_else(|| not_encodable(info.name(), "read from bytes"))?;
        // A later `put` of the type can then read its bytes back, and needs only one codec.
        self.learn(info);
        // The `Deserialize` of a `Vec<u8>` would push each byte, where one copy is enough.
        let is_list_of_bytes = info.id == TypeId::of::<Vec<u8>>();
        let read: Read = match (is_list_of_bytes, self.is_in_arc) {
            (false, _) => read,
            (true, true) => |list| list.bytes().map(enter::<_, Encodable, true>),
            (true, false) => |list| list.bytes().map(enter::<_, Encodable, false>),
        };
        decode(read, info.name(), bytes, codec, version)
    }
}

fn read<T, const IN_ARC: bool>(bytes: Narrow<'_, '_>) -> Result<Unfinished, erased_serde::Error>
where
    T: Serialize + DeserializeOwned + Send + Sync + 'static,
{
    // `map` or `?` would compile more code for each type.
    match T::deserialize(bytes) {
        Ok(value) => Ok(enter::<T, Encodable, IN_ARC>(value)),
        Err(error) => Err(error),
    }
}

fn equals<T: PartialEq + 'static>(one: &AnyValue, other: &AnyValue) -> bool {
    *value_as::<T>(one) == *value_as::<T>(other)
}
