//! Limits for the decoding of bytes from elsewhere, so that a few bytes cannot overflow the stack or keep a
//! thread busy.
//!
//! Two attacks are possible on a compact format:
//!
//! - **Nesting.** A recursive type is decoded by recursion. Bytes that nest deeply enough overflow the stack,
//!   which aborts the process. So the depth is limited to [`MAX_DEPTH`].
//! - **Elements without bytes.** A `Vec<()>` is encoded as its length alone. Nine bytes can announce 2^63
//!   elements. Every other element has at least one byte of its own. So a value of `n` bytes has at most `n`
//!   elements in all its lists and maps together, and [`MAX_EMPTY_ELEMENTS`] more.
//!
//! [`Limited`] wraps a deserializer and everything that it passes on: visitors, seeds, and the access to
//! elements.

use std::cell::Cell;
use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor};

use crate::base::sync::stack::grow_stack;
use crate::entry::numbers::Kind;

use crate::entry::parts::{CodecError, MAX_DEPTH};

/// The stack may grow after this many levels. A level needs about 7 KiB without optimisation.
const LEVELS_PER_CHECK: u32 = 16;

/// The maximum number of elements without bytes, such as those of a `Vec<()>`, in one value.
pub(super) const MAX_EMPTY_ELEMENTS: usize = 1 << 20;

/// The name of `serde_json::value::RawValue`. It is written as a struct, but asks for a newtype struct, and
/// expects a map.
const RAW_JSON: &str = "$serde_json::private::RawValue";

/// What is left of the limits while one value is decoded.
#[derive(Debug)]
pub(super) struct Limits {
    elements: Cell<usize>,
    exceeded: Cell<Option<Exceeded>>,
}

/// The limit that a value exceeds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Exceeded {
    Depth,
    Elements,
}

impl fmt::Display for Exceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Depth => write!(f, "{}", CodecError::too_deep()),
            Self::Elements => {
                write!(f, "the value has more than {MAX_EMPTY_ELEMENTS} list elements without content")
            }
        }
    }
}

impl Limits {
    /// The limits for a value of this many bytes.
    pub(super) fn new(bytes: usize) -> Self {
        Self { elements: Cell::new(bytes.saturating_add(MAX_EMPTY_ELEMENTS)), exceeded: Cell::new(None) }
    }

    /// Wraps a deserializer.
    pub(super) fn limit<D>(&self, inner: D) -> Limited<'_, D> {
        Limited { inner, limits: self, depth: 0, is_open: false }
    }

    /// The limit that aborted decoding. The deserializer's own error may not tell.
    pub(super) fn exceeded(&self) -> Option<Exceeded> {
        self.exceeded.get()
    }

    /// Remembers the limit for [`exceeded`](Self::exceeded), and returns the error that aborts decoding.
    fn exceed<E: serde::de::Error>(&self, limit: Exceeded) -> E {
        self.exceeded.set(Some(limit));
        E::custom(limit)
    }

    #[inline]
    fn count_element<E: serde::de::Error>(&self) -> Result<(), E> {
        let Some(left) = self.elements.get().checked_sub(1) else {
            return Err(self.exceed(Exceeded::Elements));
        };
        self.elements.set(left);
        Ok(())
    }
}

/// A deserializer, or a part of one, that keeps the [`Limits`].
#[derive(Debug)]
pub(super) struct Limited<'l, T> {
    inner: T,
    limits: &'l Limits,
    depth: u32,
    /// Whether the bytes say how long this list or map is. Only then are its elements counted. The length of
    /// a tuple or struct is part of its type.
    is_open: bool,
}

impl<'l, T> Limited<'l, T> {
    /// Passes the limits on to another part of the same level.
    #[inline]
    fn wrap<U>(&self, inner: U) -> Limited<'l, U> {
        Limited { inner, limits: self.limits, depth: self.depth, is_open: self.is_open }
    }

    /// Counts an element of a list or map, if there was one.
    #[inline]
    fn count_element<E: serde::de::Error>(&self, is_there: bool) -> Result<(), E> {
        if self.is_open && is_there { self.limits.count_element() } else { Ok(()) }
    }

    /// Wraps the visitor of a value that contains others, which are one level deeper.
    #[inline]
    fn enter<V, E: serde::de::Error>(&self, visitor: V, is_open: bool) -> Result<Limited<'l, V>, E> {
        if self.depth == MAX_DEPTH {
            return Err(self.limits.exceed(Exceeded::Depth));
        }
        Ok(Limited { inner: visitor, limits: self.limits, depth: self.depth + 1, is_open })
    }
}

/// Passes on calls for values that contain no others.
macro_rules! plain {
    ($($method:ident)*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
            self.inner.$method(visitor)
        }
    )*};
}

/// Wraps the visitors of values that contain others.
macro_rules! nested {
    ($is_open:literal: $($method:ident($($name:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, $($name: $type,)* visitor: V) -> Result<V::Value, D::Error> {
            let visitor = self.enter(visitor, $is_open)?;
            self.inner.$method($($name,)* visitor)
        }
    )*};
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Limited<'_, D> {
    type Error = D::Error;

    plain! {
        deserialize_bool deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64 deserialize_i128
        deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64 deserialize_u128 deserialize_f32
        deserialize_f64 deserialize_char deserialize_str deserialize_string deserialize_bytes
        deserialize_byte_buf deserialize_unit deserialize_identifier
    }

    nested! { true: deserialize_map() deserialize_any() deserialize_ignored_any() }

    nested! { false:
        deserialize_option()
        deserialize_tuple(len: usize)
        deserialize_tuple_struct(name: &'static str, len: usize)
        deserialize_struct(name: &'static str, fields: &'static [&'static str])
        deserialize_enum(name: &'static str, variants: &'static [&'static str])
    }

    #[inline]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        let visitor = self.enter(visitor, true)?;
        match Kind::take_wanted() {
            // Each number takes at least one byte, so packed numbers need not be counted.
            Some(kind) => kind.pack(self.inner, visitor),
            None => self.inner.deserialize_seq(visitor),
        }
    }

    #[inline]
    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        let visitor = self.enter(visitor, false)?;
        if name == RAW_JSON {
            return self.inner.deserialize_map(visitor);
        }
        self.inner.deserialize_newtype_struct(name, visitor)
    }

    #[inline]
    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.inner.deserialize_unit_struct(name, visitor)
    }

    #[inline]
    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

/// Passes on values that contain no others.
macro_rules! visits {
    ($($method:ident($type:ty))*) => {$(
        #[inline]
        fn $method<E: serde::de::Error>(self, value: $type) -> Result<V::Value, E> {
            self.inner.$method(value)
        }
    )*};
}

/// Wraps the access to the parts of values that contain others.
macro_rules! visits_parts {
    ($($method:ident($access:ident))*) => {$(
        #[inline]
        fn $method<A: $access<'de>>(self, parts: A) -> Result<V::Value, A::Error> {
            let parts = self.wrap(parts);
            if self.depth.is_multiple_of(LEVELS_PER_CHECK) {
                return grow_stack(|| self.inner.$method(parts));
            }
            self.inner.$method(parts)
        }
    )*};
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Limited<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    visits! {
        visit_bool(bool) visit_i8(i8) visit_i16(i16) visit_i32(i32) visit_i64(i64) visit_i128(i128)
        visit_u8(u8) visit_u16(u16) visit_u32(u32) visit_u64(u64) visit_u128(u128) visit_f32(f32) visit_f64(f64)
        visit_char(char) visit_str(&str) visit_borrowed_str(&'de str) visit_string(String)
        visit_bytes(&[u8]) visit_borrowed_bytes(&'de [u8]) visit_byte_buf(Vec<u8>)
    }

    #[inline]
    fn visit_unit<E: serde::de::Error>(self) -> Result<V::Value, E> {
        self.inner.visit_unit()
    }

    #[inline]
    fn visit_none<E: serde::de::Error>(self) -> Result<V::Value, E> {
        self.inner.visit_none()
    }

    visits_parts! {
        visit_some(Deserializer) visit_newtype_struct(Deserializer)
        visit_seq(SeqAccess) visit_map(MapAccess) visit_enum(EnumAccess)
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Limited<'_, S> {
    type Value = S::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<S::Value, D::Error> {
        let deserializer = self.wrap(deserializer);
        self.inner.deserialize(deserializer)
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let seed = self.wrap(seed);
        let element = self.inner.next_element_seed(seed)?;
        self.count_element(element.is_some())?;
        Ok(element)
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        let seed = self.wrap(seed);
        let key = self.inner.next_key_seed(seed)?;
        self.count_element(key.is_some())?;
        Ok(key)
    }

    #[inline]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        let seed = self.wrap(seed);
        self.inner.next_value_seed(seed)
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, 'l, A: EnumAccess<'de>> EnumAccess<'de> for Limited<'l, A> {
    type Error = A::Error;
    type Variant = Limited<'l, A::Variant>;

    #[inline]
    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self::Variant), A::Error> {
        let Self { inner, limits, depth, is_open } = self;
        let (value, variant) = inner.variant_seed(seed)?;
        Ok((value, Limited { inner: variant, limits, depth, is_open }))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }

    #[inline]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        let seed = self.wrap(seed);
        self.inner.newtype_variant_seed(seed)
    }

    #[inline]
    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, A::Error> {
        let visitor = self.wrap(visitor);
        self.inner.tuple_variant(len, visitor)
    }

    #[inline]
    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        let visitor = self.wrap(visitor);
        self.inner.struct_variant(fields, visitor)
    }
}
