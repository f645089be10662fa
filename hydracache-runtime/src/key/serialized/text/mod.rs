//! The string form of a value that implements `Serialize`. It looks like Rust, and can be parsed from left to
//! right, so values that serde tells apart have different strings.
//!
//! The formats of libraries do not serve: JSON writes `None`, `Some(None)` and `NaN` alike, postcard leaves
//! out names, and neither sorts a map.

mod parts;

use std::any::type_name;
use std::fmt;

use serde::ser::{self, Serialize, SerializeMap as _, Serializer};
use smallvec::SmallVec;

use self::parts::{Parts, Span};
use crate::key::bytes::{find_byte, find_either};
use crate::key::{KeySegment, SegmentWriter};

/// The error of a `Serialize` implementation.
#[derive(Debug)]
pub(super) struct Failure(String);

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Failure {}

impl ser::Error for Failure {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self(message.to_string())
    }
}

type Written = Result<(), Failure>;
type Begun<'a> = Result<Parts<'a>, Failure>;
type Name = &'static str;

/// The texts of a value.
pub(super) struct Texts {
    /// With sorted maps, so that equal values have the same one.
    pub(super) sorted: String,
    /// With the maps in their own order. `None` if that is the sorted one, or means nothing.
    pub(super) in_order: Option<String>,
}

pub(super) fn texts_of<T: Serialize + ?Sized>(value: &T) -> Result<Texts, Failure> {
    let sorted = ToText::of(value, Maps::Sorted)?;
    let in_order = if sorted.has_lost_order { Some(ToText::of(value, Maps::InOrder)?.text) } else { None };
    Ok(Texts { sorted: sorted.text, in_order })
}

/// Whether the order of this collection tells nothing that its members do not. serde has no such notion: only
/// the name of the type shows it.
fn is_unordered(collection: &str) -> bool {
    let name = collection.trim_start_matches('&');
    let path = &name[..find_byte(name, b'<').unwrap_or(name.len())];
    let has_name = |name| path.strip_suffix(name).is_some_and(|module| module.ends_with("::"));
    ["HashSet", "BinaryHeap", "HashMap", "BTreeMap"].into_iter().any(has_name)
        && ["std::", "alloc::", "hashbrown::"].into_iter().any(|library| path.starts_with(library))
}

/// Whether the entries come from a `HashMap`, as in a `serialize_with` that passes `map.iter()` on.
fn iterates_over_hash_map(entries: &str) -> bool {
    let source = entries.trim_start_matches("core::iter::adapters::map::Map<");
    source.starts_with("std::collections::hash::map::") || source.starts_with("hashbrown::map::")
}

/// How maps are written whose order may matter.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Maps {
    Sorted,
    InOrder,
}

/// The serializer. It appends to one string, in which the parts of a value are sorted afterwards.
struct ToText {
    text: String,
    /// The parts of all unfinished values that may need sorting, those of the innermost value last.
    spans: SmallVec<Span, 8>,
    maps: Maps,
    has_lost_order: bool,
}

impl ToText {
    /// Most values need no more, even while they are sorted.
    const CAPACITY: usize = 256;

    fn of<T: Serialize + ?Sized>(value: &T, maps: Maps) -> Result<Self, Failure> {
        let text = String::with_capacity(Self::CAPACITY);
        let mut out = Self { text, spans: SmallVec::new(), maps, has_lost_order: false };
        value.serialize(&mut out)?;
        Ok(out)
    }

    /// Appends the name of a type, a variant or a field. `#[serde(rename)]` allows any string, so a name that
    /// could be mistaken for other syntax is quoted.
    #[inline]
    fn name(&mut self, name: &str) -> &mut Self {
        let is_plain = name.as_bytes().first().is_some_and(u8::is_ascii_alphabetic)
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        if is_plain {
            self.text.push_str(name);
        } else {
            self.quoted(b'`', name);
        }
        self
    }

    fn variant(&mut self, of: &str, variant: &str) -> &mut Self {
        self.name(of).text.push('.');
        self.name(variant)
    }

    /// Appends text in quotes. `Debug` would not do, because its escapes depend on the compiler's version of
    /// Unicode.
    fn quoted(&mut self, quote: u8, text: &str) {
        self.text.push(quote.into());
        let mut rest = text;
        while let Some(at) = find_either(rest, quote, b'\\') {
            self.text.extend([&rest[..at], "\\", &rest[at..=at]]);
            rest = &rest[at + 1..];
        }
        self.text.push_str(rest);
        self.text.push(quote.into());
    }

    /// Appends a number with its type, which may be all that tells the variants of an untagged enum apart.
    fn number(&mut self, value: impl KeySegment, suffix: &str) {
        value.write_segment(&mut SegmentWriter::heap(&mut self.text));
        self.text.push_str(suffix);
    }

    fn around<T: Serialize + ?Sized>(&mut self, open: char, value: &T, close: char) -> Written {
        self.text.push(open);
        value.serialize(&mut *self)?;
        self.text.push(close);
        Ok(())
    }

    #[allow(clippy::unnecessary_wraps, reason = "the methods of the serializer return it")]
    fn plain(&mut self, text: &str) -> Written {
        self.text.push_str(text);
        Ok(())
    }
}

macro_rules! numbers {
    ($($method:ident($t:ty)),*) => {$(
        fn $method(self, value: $t) -> Written {
            self.number(value, stringify!($t));
            Ok(())
        }
    )*};
}

impl<'a> Serializer for &'a mut ToText {
    type Ok = ();
    type Error = Failure;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    numbers! {
        serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64), serialize_u128(u128),
        serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64), serialize_i128(i128),
        serialize_f32(f32), serialize_f64(f64)
    }

    fn serialize_bool(self, value: bool) -> Written {
        self.plain(if value { "true" } else { "false" })
    }

    fn serialize_char(self, value: char) -> Written {
        self.quoted(b'\'', value.encode_utf8(&mut [0; 4]));
        Ok(())
    }

    fn serialize_str(self, value: &str) -> Written {
        self.quoted(b'"', value);
        Ok(())
    }

    fn serialize_bytes(self, value: &[u8]) -> Written {
        self.text.push('#');
        self.plain(&hex::encode(value))
    }

    fn serialize_none(self) -> Written {
        self.plain("None")
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        self.text.push_str("Some");
        self.around('[', value, ']')
    }

    fn serialize_unit(self) -> Written {
        self.plain("_")
    }

    fn serialize_unit_struct(self, of: Name) -> Written {
        self.name(of).plain("()")
    }

    fn serialize_unit_variant(self, of: Name, _: u32, which: Name) -> Written {
        self.variant(of, which).plain("()")
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, of: Name, value: &T) -> Written {
        self.name(of).around('(', value, ')')
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        of: Name,
        _: u32,
        which: Name,
        value: &T,
    ) -> Written {
        self.variant(of, which).around('(', value, ')')
    }

    fn serialize_seq(self, _: Option<usize>) -> Begun<'a> {
        Ok(Parts::list(self))
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, members: I) -> Written {
        let mut parts = if is_unordered(type_name::<I>()) { Parts::set(self) } else { Parts::list(self) };
        members.into_iter().try_for_each(|member| parts.add(&member))?;
        parts.finish();
        Ok(())
    }

    fn serialize_tuple(self, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self))
    }

    fn serialize_tuple_struct(self, of: Name, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self.name(of)))
    }

    fn serialize_tuple_variant(self, of: Name, _: u32, which: Name, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self.variant(of, which)))
    }

    fn serialize_map(self, _: Option<usize>) -> Begun<'a> {
        // The map may be ordered, or have an ordered one flattened into it.
        Ok(Parts::ordered_map(self))
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(self, entries: I) -> Written {
        let is_unordered = is_unordered(type_name::<I>()) || iterates_over_hash_map(type_name::<I>());
        let mut parts = if is_unordered { Parts::map(self) } else { Parts::ordered_map(self) };
        entries.into_iter().try_for_each(|(key, value)| parts.serialize_entry(&key, &value))?;
        parts.finish();
        Ok(())
    }

    fn serialize_struct(self, of: Name, _: usize) -> Begun<'a> {
        Ok(Parts::map(self.name(of)))
    }

    fn serialize_struct_variant(self, of: Name, _: u32, which: Name, _: usize) -> Begun<'a> {
        Ok(Parts::map(self.variant(of, which)))
    }
}
