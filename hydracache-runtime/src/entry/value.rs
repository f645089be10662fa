//! The types that can be cached, and how their values are stored.

use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::entry::Unfinished;
use crate::entry::content::{InArc, in_entry};
use crate::entry::encoding::read_back::ReadBack;
use crate::entry::encoding::{CacheCodec, decode, fingerprint};
use crate::entry::type_info::{Encodable, InMemory, Mode, TypeInfo, not_encodable};
use crate::error::Error;

/// A value that can be cached: cloned on a hit, and serialized only when its bytes are needed.
///
/// Every type with the required traits implements it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be cached",
    label = "a cached value must be `Clone + Serialize + DeserializeOwned + Send + Sync + 'static`",
    note = "for your own type, add `#[derive(Clone, serde::Serialize, serde::Deserialize)]`",
    note = "for a value that cannot be serialized, add `memory_only` to the attribute: \
            then `Clone + Send + Sync + 'static` is enough",
    note = "without an attribute, use `cache.typed_memory_only::<T>(\"name\")` for such a value"
)]
pub trait CacheValue: Serialize + DeserializeOwned + Clone + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned + Clone + Send + Sync + 'static> CacheValue for T {}

/// A value that is kept in memory only and needs no serde traits. See [`CacheValue`] for encodable values.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be cached, not even in memory",
    label = "a `memory_only` value must be `Clone + Send + Sync + 'static`",
    note = "for your own type, add `#[derive(Clone)]`, or return an `Arc` of it"
)]
pub trait MemoryValue: Clone + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<T: Clone + Send + Sync + 'static> MemoryValue for T {}

/// Takes an envelope, the codec of the cache and the version of the function.
type Decode<T> = fn(&[u8], &dyn CacheCodec, u32) -> Result<T, Error>;

/// Puts a value into a new entry.
type Enter<T> = fn(T) -> Unfinished;

/// How values of `T` are stored: encodable or in memory only, and in the entry or in an `Arc` of their
/// own.
pub struct ValueFormat<T> {
    info: &'static TypeInfo,
    decode: Option<Decode<T>>,
    enter: Enter<T>,
}

/// How a value is compared with what its bytes give, besides its shape. Generated code finds that out.
#[derive(Debug)]
pub struct Equality<T>(Option<Enter<T>>);

impl<T> Equality<T> {
    pub(crate) const UNKNOWN: Self = Self(None);
}

impl<T: CacheValue + PartialEq> Equality<T> {
    pub(crate) const PARTIAL_EQ: Self = Self(Some(|value| {
        ReadBack::learn_equality::<T>();
        in_entry::<T, Encodable>(value)
    }));
}

impl<T: CacheValue + fmt::Debug> Equality<T> {
    pub(crate) const DEBUG: Self = Self(Some(|value| {
        ReadBack::learn_debug::<T>();
        in_entry::<T, Encodable>(value)
    }));
}

impl<T: CacheValue + PartialEq + fmt::Debug> Equality<T> {
    /// `Debug` names the field that differs.
    pub(crate) const BOTH: Self = Self(Some(|value| {
        ReadBack::learn_equality::<T>();
        ReadBack::learn_debug::<T>();
        in_entry::<T, Encodable>(value)
    }));
}

/// A later `put` of the type can then read its bytes back, and needs only one codec.
fn learn_and_decode<T: CacheValue>(bytes: &[u8], codec: &dyn CacheCodec, version: u32) -> Result<T, Error> {
    ReadBack::learn::<T>();
    decode(bytes, codec, version)
}

impl<T> Clone for ValueFormat<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for ValueFormat<T> {}

impl<T> fmt::Debug for ValueFormat<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ValueFormat").field(&self.info).finish()
    }
}

// The bounds are on the functions, so that the compiler shows their notes at the call.
impl<T> ValueFormat<T> {
    /// Encodable values.
    pub const fn encodable() -> Self
    where
        T: CacheValue,
    {
        let enter = |value| {
            ReadBack::learn::<T>();
            in_entry::<T, Encodable>(value)
        };
        Self { decode: Some(learn_and_decode::<T>), enter, ..Self::of::<Encodable>() }
    }

    /// Sets how [`encodable`](Self::encodable) values are compared before they leave the process.
    #[inline]
    #[must_use]
    pub fn checked(self, equality: Equality<T>) -> Self {
        Self { enter: equality.0.unwrap_or(self.enter), ..self }
    }

    /// Values that are kept in memory only.
    pub const fn memory_only() -> Self
    where
        T: MemoryValue,
    {
        Self::of::<InMemory>()
    }

    const fn of<M: Mode<T>>() -> Self
    where
        T: Send + Sync + 'static,
    {
        Self { info: M::INFO, decode: None, enter: in_entry::<T, M> }
    }
}

/// Formats for caches with `get_arc`, which returns the value without a clone.
///
/// Such a value is in an `Arc`, unless it needs no `drop`: then copying it into a new `Arc` is cheap.
impl<T> ValueFormat<T> {
    /// Like [`encodable`](Self::encodable).
    pub(crate) const fn shared() -> Self
    where
        T: CacheValue,
    {
        let enter = |value| {
            ReadBack::learn::<T>();
            Self::write_only().enter(value)
        };
        Self { decode: Some(learn_and_decode::<T>), enter, ..Self::write_only() }
    }

    /// Like [`memory_only`](Self::memory_only).
    pub(crate) const fn shared_in_memory() -> Self
    where
        T: MemoryValue,
    {
        Self::shareable::<InMemory>()
    }

    /// Encodable values that are stored but not read.
    pub(crate) const fn write_only() -> Self
    where
        T: Serialize + Clone + Send + Sync + 'static,
    {
        Self::shareable::<Encodable>()
    }

    const fn shareable<M: Mode<T>>() -> Self
    where
        T: Send + Sync + 'static,
    {
        if !std::mem::needs_drop::<T>() {
            return Self::of::<M>();
        }
        Self { enter: |value| Unfinished::new(InArc::<T, M>::new(value)), ..Self::of::<M>() }
    }
}

impl<T> ValueFormat<T> {
    pub(crate) fn info(&self) -> &'static TypeInfo {
        self.info
    }

    /// Decodes a value from its envelope.
    pub(crate) fn decode(&self, bytes: &[u8], codec: &dyn CacheCodec, version: u32) -> Result<T, Error> {
        let decode = self.decode.ok_or_else(|| not_encodable(self.info.name(), "read from bytes"))?;
        decode(bytes, codec, version)
    }

    /// Puts a value into a new entry.
    pub(crate) fn enter(&self, value: T) -> Unfinished {
        (self.enter)(value)
    }

    /// Identifies the type of the values, and the version of their function, in a second tier. `None` for
    /// memory-only values.
    pub(crate) fn fingerprint(&self, version: u32) -> Option<u64> {
        self.may_be_encoded().then(|| fingerprint(self.info.name(), version))
    }

    /// Whether values can be encoded.
    #[inline]
    pub(crate) fn may_be_encoded(&self) -> bool {
        self.info.is_encodable()
    }
}
