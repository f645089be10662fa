//! The string form of a value that implements `Serialize`. It looks like Rust, and can be parsed from left to
//! right, so values that serde tells apart have different strings.
//!
//! The formats of libraries do not serve: JSON writes `None`, `Some(None)` and `NaN` alike, postcard leaves
//! out names, and neither sorts a map.

mod parts;

use std::any::type_name;
use std::cell::Cell;
use std::fmt;

use serde::ser::{self, Serialize, SerializeMap as _, Serializer};

use self::parts::Parts;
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

pub(super) type Text = Result<String, Failure>;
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
    let has_lost_order = Cell::new(false);
    let sorted = value.serialize(ToText::Sorted { has_lost_order: &has_lost_order })?;
    let in_order = if has_lost_order.get() { Some(value.serialize(ToText::InOrder)?) } else { None };
    Ok(Texts { sorted, in_order })
}

/// The name of a type, a variant or a field. `#[serde(rename)]` allows any string, so a name that could be
/// mistaken for other syntax is quoted.
fn name(name: &str) -> String {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if is_plain { name.to_owned() } else { quoted('`', name) }
}

fn variant(of: &str, variant: &str) -> String {
    format!("{}.{}", name(of), name(variant))
}

/// Puts text in quotes. `Debug` would not do, because its escapes depend on the compiler's version of
/// Unicode.
fn quoted(quote: char, text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push(quote);
    for character in text.chars() {
        if character == quote || character == '\\' {
            quoted.push('\\');
        }
        quoted.push(character);
    }
    quoted.push(quote);
    quoted
}

/// A number with its type, which may be all that tells the variants of an untagged enum apart.
fn number(value: impl KeySegment, suffix: &str) -> String {
    let mut text = String::new();
    value.write_segment(&mut SegmentWriter::heap(&mut text));
    text + suffix
}

/// Whether the order of this collection tells nothing that its members do not. serde has no such notion: only
/// the name of the type shows it.
fn is_unordered(collection: &str) -> bool {
    let path = collection.trim_start_matches('&').split('<').next().unwrap_or_default();
    let library = path.split("::").next();
    let name = path.rsplit("::").next();
    matches!(library, Some("std" | "alloc" | "hashbrown"))
        && matches!(name, Some("HashSet" | "BinaryHeap" | "HashMap" | "BTreeMap"))
}

/// Whether the entries come from a `HashMap`, as in a `serialize_with` that passes `map.iter()` on.
fn iterates_over_hash_map(entries: &str) -> bool {
    let source = entries.trim_start_matches("core::iter::adapters::map::Map<");
    source.starts_with("std::collections::hash::map::") || source.starts_with("hashbrown::map::")
}

/// The serializer. Its variants differ in maps whose order may matter.
#[derive(Clone, Copy)]
enum ToText<'a> {
    Sorted { has_lost_order: &'a Cell<bool> },
    InOrder,
}

macro_rules! numbers {
    ($($method:ident($t:ty)),*) => {$(
        fn $method(self, value: $t) -> Text {
            Ok(number(value, stringify!($t)))
        }
    )*};
}

impl<'a> Serializer for ToText<'a> {
    type Ok = String;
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

    fn serialize_bool(self, value: bool) -> Text {
        Ok(value.to_string())
    }

    fn serialize_char(self, value: char) -> Text {
        Ok(quoted('\'', value.encode_utf8(&mut [0; 4])))
    }

    fn serialize_str(self, value: &str) -> Text {
        Ok(quoted('"', value))
    }

    fn serialize_bytes(self, value: &[u8]) -> Text {
        let nibbles = value.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
        let hex_digits = nibbles.filter_map(|nibble| char::from_digit(nibble.into(), 16));
        Ok(['#'].into_iter().chain(hex_digits).collect())
    }

    fn serialize_none(self) -> Text {
        Ok("None".to_owned())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Text {
        Ok(format!("Some[{}]", value.serialize(self)?))
    }

    fn serialize_unit(self) -> Text {
        Ok("_".to_owned())
    }

    fn serialize_unit_struct(self, of: Name) -> Text {
        Ok(name(of) + "()")
    }

    fn serialize_unit_variant(self, of: Name, _: u32, which: Name) -> Text {
        Ok(variant(of, which) + "()")
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, of: Name, value: &T) -> Text {
        Ok(format!("{}({})", name(of), value.serialize(self)?))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        of: Name,
        _: u32,
        which: Name,
        value: &T,
    ) -> Text {
        Ok(format!("{}({})", variant(of, which), value.serialize(self)?))
    }

    fn serialize_seq(self, _: Option<usize>) -> Begun<'a> {
        Ok(Parts::list(self))
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, members: I) -> Text {
        let mut parts = if is_unordered(type_name::<I>()) { Parts::set(self) } else { Parts::list(self) };
        members.into_iter().try_for_each(|member| parts.add(&member))?;
        Ok(parts.finish())
    }

    fn serialize_tuple(self, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self, String::new()))
    }

    fn serialize_tuple_struct(self, of: Name, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self, name(of)))
    }

    fn serialize_tuple_variant(self, of: Name, _: u32, which: Name, _: usize) -> Begun<'a> {
        Ok(Parts::tuple(self, variant(of, which)))
    }

    fn serialize_map(self, _: Option<usize>) -> Begun<'a> {
        // The map may be ordered, or have an ordered one flattened into it.
        Ok(Parts::ordered_map(self))
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(self, entries: I) -> Text {
        let is_unordered = is_unordered(type_name::<I>()) || iterates_over_hash_map(type_name::<I>());
        let mut parts = if is_unordered { Parts::map(self, String::new()) } else { Parts::ordered_map(self) };
        entries.into_iter().try_for_each(|(key, value)| parts.serialize_entry(&key, &value))?;
        Ok(parts.finish())
    }

    fn serialize_struct(self, of: Name, _: usize) -> Begun<'a> {
        Ok(Parts::map(self, name(of)))
    }

    fn serialize_struct_variant(self, of: Name, _: u32, which: Name, _: usize) -> Begun<'a> {
        Ok(Parts::map(self, variant(of, which)))
    }
}
