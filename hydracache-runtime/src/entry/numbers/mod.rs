//! Decodes a `Vec` of numbers in one step. One by one, each number takes a dozen virtual calls. `packing.rs`
//! does the same for encoding.
//!
//! A deserializer has no such request, and a codec of the user must see a usual list. So `encoding/narrow/`
//! leaves the kind of the numbers in a thread-local while it asks for the list. The built-in codecs take it
//! from there, and answer with the numbers *packed*: as bytes, little-endian. The stored bytes are the same
//! either way.

pub(super) mod byte_list;
pub(crate) mod packing;

use std::any::Any;
use std::cell::Cell;
use std::fmt;

use erased_serde::Error;
use serde::de::{DeserializeSeed, Deserializer, Error as _, SeqAccess, Visitor};
use serde::{Serialize, Serializer};

/// The length from which a list of numbers is *long*, see `encoding/shape.rs`. It is a part of the stored
/// format.
pub(super) const LONG: usize = 64;

/// A length from elsewhere reserves at most this many bytes.
const MOST_RESERVED: usize = 16 << 20;

type AnyValue = dyn Any + Send + Sync;

/// Gets a long list of numbers. The serializer then gets a unit in its place.
type Take<'a> = &'a dyn Fn(Packed<'_>);

thread_local! {
    /// The kind of the numbers that `encoding/narrow/` is asking for, until a codec takes the request.
    static WANTED: Cell<Option<Kind>> = const { Cell::new(None) };
    /// The numbers in all long lists that were packed.
    static IN_LONG_LISTS: Cell<usize> = const { Cell::new(0) };
}

macro_rules! kinds {
    ($($kind:ident $type:ident $request:ident $visit:ident,)*) => {
        /// The type of the numbers of a list.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum Kind {
            $($kind,)*
        }

        impl Kind {
            /// The kind of the type with this name.
            #[inline]
            pub(super) fn named(name: &str) -> Option<Self> {
                match name {
                    $(stringify!($type) => Some(Self::$kind),)*
                    "usize" => Some(Self::U64),
                    "isize" => Some(Self::I64),
                    _ => None,
                }
            }

            pub(super) fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => stringify!($type),)*
                }
            }

            /// The bytes of one number.
            pub(super) fn width(self) -> usize {
                match self {
                    $(Self::$kind => size_of::<$type>(),)*
                }
            }
        }

        impl Serialize for Packed<'_> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                match self.kind {
                    $(Kind::$kind => {
                        let (numbers, _) = self.bytes.as_chunks();
                        serializer.collect_seq(numbers.iter().copied().map($type::from_le_bytes))
                    })*
                }
            }
        }

        impl<'de> Visitor<'de> for Kind {
            type Value = Vec<u8>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a list of numbers")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Vec<u8>, A::Error> {
                let bytes = list.size_hint().unwrap_or(0).saturating_mul(self.width());
                let mut packed = Vec::with_capacity(bytes.min(MOST_RESERVED));
                match self {
                    $(Self::$kind => while let Some(number) = list.next_element::<$type>()? {
                        packed.extend_from_slice(&number.to_le_bytes());
                    },)*
                }
                Ok(packed)
            }
        }

        impl<'de> Deserializer<'de> for &mut Packed<'_> {
            type Error = Error;

            $(
                #[inline]
                fn $request<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
                    let Some((number, rest)) = self.bytes.split_first_chunk() else { return Err(no_number()) };
                    self.bytes = rest;
                    visitor.$visit($type::from_le_bytes(*number))
                }
            )*

            fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
                Err(no_number())
            }

            serde::forward_to_deserialize_any! {
                bool i128 u128 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple
                tuple_struct map struct enum identifier ignored_any
            }
        }
    };
}

kinds! {
    U8 u8 deserialize_u8 visit_u8,
    U16 u16 deserialize_u16 visit_u16,
    U32 u32 deserialize_u32 visit_u32,
    U64 u64 deserialize_u64 visit_u64,
    I8 i8 deserialize_i8 visit_i8,
    I16 i16 deserialize_i16 visit_i16,
    I32 i32 deserialize_i32 visit_i32,
    I64 i64 deserialize_i64 visit_i64,
    F32 f32 deserialize_f32 visit_f32,
    F64 f64 deserialize_f64 visit_f64,
}

#[cold]
fn no_number() -> Error {
    Error::custom("a list of numbers is read as something else")
}

impl Kind {
    /// The kind of the numbers that the visitor with this type name reads. Only the visitor of serde's `Vec`
    /// is known to read nothing but its numbers. If serde renames it, lists are read one by one.
    pub(super) fn of_visitor(name: &str) -> Option<Self> {
        let (visitor, element) = name.strip_suffix('>')?.rsplit_once('<')?;
        let is_of_serde = visitor.starts_with("serde::") || visitor.starts_with("serde_core::");
        if is_of_serde && visitor.ends_with("::VecVisitor") { Self::named(element) } else { None }
    }

    /// Requests packed numbers while `ask` asks a codec for a list. The request ends with the call, also
    /// after a panic, or a later list of another type would be packed.
    pub(super) fn wanted_in<T>(self, ask: impl FnOnce() -> T) -> T {
        let _reset = std::mem::DropGuard::new((), |()| WANTED.set(None));
        WANTED.set(Some(self));
        ask()
    }

    /// Takes the request for packed numbers, if there is one. The codec must then answer with
    /// [`pack`](Self::pack).
    pub(super) fn take_wanted() -> Option<Self> {
        WANTED.take()
    }

    /// Whether the codec has taken the request.
    pub(super) fn is_taken() -> bool {
        WANTED.get().is_none()
    }

    /// Reads a list of numbers from `codec`, and gives it to `visitor` as bytes.
    pub(super) fn pack<'de, D: Deserializer<'de>, V: Visitor<'de>>(
        self,
        codec: D,
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        // The only built-in codec that is not human-readable is postcard. It writes a list of `u8` as it
        // writes bytes, so these need no packing.
        if self == Self::U8 && !codec.is_human_readable() {
            return codec.deserialize_bytes(visitor);
        }
        visitor.visit_byte_buf(codec.deserialize_seq(self)?)
    }
}

/// Packed numbers, as the elements of a list.
pub(super) struct Packed<'a> {
    pub(super) bytes: &'a [u8],
    pub(super) kind: Kind,
}

impl<'a> Packed<'a> {
    /// Wraps packed numbers, and adds those of a long list to the count that [`counting`] returns.
    pub(super) fn new(bytes: &'a [u8], kind: Kind) -> Self {
        let count = bytes.len() / kind.width();
        if count >= LONG {
            IN_LONG_LISTS.set(IN_LONG_LISTS.get().wrapping_add(count));
        }
        Self { bytes, kind }
    }
}

impl<'de> SeqAccess<'de> for Packed<'_> {
    type Error = Error;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        if self.bytes.is_empty() { Ok(None) } else { seed.deserialize(self).map(Some) }
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        Some(self.bytes.len() / self.kind.width())
    }
}

/// Calls `decode`. Returns its result, and how many numbers of long lists it has read packed. The outline of
/// the value needs that count, see `encoding/shape.rs`.
pub(super) fn counting<T>(decode: impl FnOnce() -> T) -> (T, usize) {
    let before = IN_LONG_LISTS.get();
    let decoded = decode();
    (decoded, IN_LONG_LISTS.get().wrapping_sub(before))
}
