//! Estimates the memory of a value from what its `Serialize` shows.
//!
//! A field is passed with its type, so its size is exact. The elements of a collection are passed by
//! reference, so theirs is estimated from their parts. A part that fails to serialize counts as empty.

use std::any::type_name;
use std::fmt::{self, Display};
use std::mem::needs_drop;

use serde::ser::{self, Serialize};

/// What an allocator needs beside the bytes of an allocation.
const ALLOCATION: usize = 16;

const POINTER: usize = size_of::<usize>();

/// The size of a `String` or a `Vec`, and the guess for an empty part of unknown type.
const HANDLE: usize = size_of::<String>();

/// The guess for a value of any kind, such as `serde_json::Value`. That has 32 bytes, or 72 with
/// `preserve_order`.
const DYNAMIC: usize = 48;

/// A string up to this length may be a serialized id or date, which does not allocate.
const SHORT_TEXT: usize = 64;

/// How many levels of a value are counted.
#[derive(Clone, Copy)]
pub(crate) struct Depth(u32);

impl Depth {
    /// As many as the stack allows.
    pub(crate) const ALL: Self = Self(512);

    /// For values that may share parts with each other. Following all of those can take exponential time.
    pub(crate) const SHALLOW: Self = Self(5);
}

/// The bytes that a value needs, with its allocations.
pub(super) fn of<T: Serialize>(value: &T, Depth(depth): Depth) -> usize {
    let size = Scale { depth, known: ("", 0) }.part(value);
    size.inline.saturating_add(size.heap)
}

#[derive(Clone, Copy, Default)]
struct Size {
    inline: usize,
    heap: usize,
    /// The value is a number or a string, with no type around it.
    is_bare: bool,
}

#[derive(Clone, Copy)]
struct Scale {
    /// The levels that are left.
    depth: u32,
    /// The name and the size of the nearest type whose size is exact. A tree contains itself.
    known: (&'static str, usize),
}

/// How a collection arranges its elements.
#[derive(Clone, Copy)]
enum Layout {
    Fields,
    List,
    Hashed,
    Tree,
}

/// The sum of the parts of a value.
struct Parts {
    scale: Scale,
    layout: Layout,
    /// For a collection, `inline` is that of its largest element.
    size: Size,
    count: usize,
    key: usize,
}

impl Scale {
    fn part<T: Serialize + ?Sized>(self, part: &T) -> Size {
        let kind = (type_name::<T>(), size_of_val(part));
        let shown = if self.depth > 0 { part.serialize(self.inside(&kind)) } else { Err(fmt::Error) };
        self.corrected(&kind, needs_drop::<T>(), &shown)
    }

    /// The scale for the content of a part with this type name and size.
    #[inline]
    fn inside(self, &(name, exact): &(&'static str, usize)) -> Self {
        Self { depth: self.depth - 1, known: if name.starts_with('&') { self.known } else { (name, exact) } }
    }

    #[inline]
    fn corrected(self, &(name, exact): &(&'static str, usize), owns_memory: bool, shown: &Weighed) -> Size {
        let shown = shown.unwrap_or_default();
        let size = match name.strip_prefix('&') {
            Some(name) => self.behind_reference(name, shown),
            None => shown.within(exact, owns_memory),
        };
        Size { is_bare: false, ..size }
    }

    fn behind_reference(self, name: &str, shown: Size) -> Size {
        match self.known {
            (known, exact) if known == name => Size { inline: exact, ..shown },
            _ if shown.is_bare && name.contains("::") && name != type_name::<String>() => {
                Size { inline: DYNAMIC, ..shown }
            }
            _ => shown,
        }
    }

    fn begin(self, layout: Layout) -> Parts {
        Parts { scale: self, layout, size: Size::default(), count: 0, key: 0 }
    }

    fn variant(self) -> Parts {
        Parts { size: Size::inline(POINTER), ..self.begin(Layout::Fields) }
    }
}

impl Size {
    fn inline(inline: usize) -> Self {
        Self { inline, heap: 0, is_bare: false }
    }

    fn bare(inline: usize, bytes: usize) -> Self {
        Self { inline, heap: allocation(bytes), is_bare: true }
    }

    /// Corrects what a value has shown by the size of its type.
    fn within(self, exact: usize, owns_memory: bool) -> Self {
        match (exact == POINTER && self.inline > POINTER, owns_memory) {
            // A `Box` or an `Arc`.
            (true, true) => Self { inline: exact, heap: self.heap + allocation(self.inline), ..self },
            // The wrapper of `serialize_with`, around a reference.
            (true, false) => self,
            (false, false) if self.heap <= allocation(SHORT_TEXT) => Self::inline(exact),
            (false, _) => Self { inline: exact, ..self },
        }
    }

    /// With the tag of an enum.
    fn tagged(self) -> Self {
        Self { inline: self.inline + self.inline.min(POINTER), ..self }
    }
}

fn allocation(bytes: usize) -> usize {
    if bytes == 0 { 0 } else { bytes.saturating_add(ALLOCATION) }
}

impl Layout {
    fn of<Collection>() -> Self {
        let name = type_name::<Collection>().split('<').next().unwrap_or_default();
        match name {
            _ if name.contains("BTree") => Self::Tree,
            _ if name.contains("Map") || name.contains("Set") => Self::Hashed,
            _ => Self::List,
        }
    }
}

impl Parts {
    fn add(&mut self, part: Size) {
        self.size.heap = self.size.heap.saturating_add(part.heap);
        self.size.inline = match self.layout {
            Layout::Fields => self.size.inline + part.inline,
            _ => self.size.inline.max(part.inline),
        };
        self.count += 1;
    }

    fn add_part<T: Serialize + ?Sized>(&mut self, part: &T) {
        self.add(self.scale.part(part));
    }

    fn finish(self) -> Size {
        let Self { size, count, .. } = self;
        let slot = if size.inline == 0 { HANDLE } else { size.inline };
        let (inline, slots) = match self.layout {
            Layout::Fields => return size,
            _ if count == 0 => (HANDLE, 0),
            // A `Vec` that grows begins with four slots.
            Layout::List => (HANDLE, allocation(slot.saturating_mul(count.max(4)))),
            Layout::Hashed => {
                (2 * HANDLE, allocation((slot + 1) * (count * 8 / 7 + 1).next_power_of_two().max(4)))
            }
            // A node has eleven slots. After a split, six or seven are used.
            Layout::Tree => {
                (HANDLE, allocation(11 * slot + HANDLE) * if count <= 11 { 1 } else { count / 6 + 1 })
            }
        };
        Size { inline, heap: size.heap.saturating_add(slots), is_bare: false }
    }
}

type Weighed = Result<Size, fmt::Error>;
type Begun = Result<Parts, fmt::Error>;
type Name = &'static str;

macro_rules! numbers {
    ($($method:ident $kind:ident)*) => {$(
        fn $method(self, _: $kind) -> Weighed {
            Ok(Size::bare(size_of::<$kind>(), 0))
        }
    )*};
}

impl ser::Serializer for Scale {
    type Ok = Size;
    type Error = fmt::Error;
    type SerializeSeq = Parts;
    type SerializeTuple = Parts;
    type SerializeTupleStruct = Parts;
    type SerializeTupleVariant = Parts;
    type SerializeMap = Parts;
    type SerializeStruct = Parts;
    type SerializeStructVariant = Parts;

    numbers!(serialize_i8 i8 serialize_i16 i16 serialize_i32 i32 serialize_i64 i64 serialize_i128 i128);
    numbers!(serialize_u8 u8 serialize_u16 u16 serialize_u32 u32 serialize_u64 u64 serialize_u128 u128);
    numbers!(serialize_f32 f32 serialize_f64 f64 serialize_bool bool serialize_char char);

    fn serialize_str(self, text: &str) -> Weighed {
        Ok(Size::bare(HANDLE, text.len()))
    }

    fn serialize_bytes(self, bytes: &[u8]) -> Weighed {
        Ok(Size::bare(HANDLE, bytes.len()))
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Weighed {
        let mut text = String::new();
        fmt::write(&mut text, format_args!("{value}"))?;
        self.serialize_str(&text)
    }

    fn serialize_none(self) -> Weighed {
        Ok(Size::default())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Weighed {
        Ok(self.part(value).tagged())
    }

    fn serialize_unit(self) -> Weighed {
        Ok(Size::bare(1, 0))
    }

    fn serialize_unit_struct(self, _: Name) -> Weighed {
        Ok(Size::inline(1))
    }

    fn serialize_unit_variant(self, _: Name, _: u32, _: Name) -> Weighed {
        Ok(Size::inline(1))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, value: &T) -> Weighed {
        Ok(self.part(value))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        _: Name,
        value: &T,
    ) -> Weighed {
        Ok(self.part(value).tagged())
    }

    fn serialize_seq(self, _: Option<usize>) -> Begun {
        Ok(self.begin(Layout::List))
    }

    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, elements: I) -> Weighed {
        let (mut parts, mut elements) = (self.begin(Layout::of::<I>()), elements.into_iter());
        // A file in a `Vec<u8>` need not be read byte by byte.
        if type_name::<I::Item>() == type_name::<&u8>() {
            if let Some(first) = elements.next() {
                parts.add_part(&first);
            }
            parts.count += elements.count();
        } else {
            elements.for_each(|element| parts.add_part(&element));
        }
        Ok(parts.finish())
    }

    fn serialize_tuple(self, _: usize) -> Begun {
        Ok(self.begin(Layout::Fields))
    }

    fn serialize_tuple_struct(self, _: Name, _: usize) -> Begun {
        Ok(self.begin(Layout::Fields))
    }

    fn serialize_tuple_variant(self, _: Name, _: u32, _: Name, _: usize) -> Begun {
        Ok(self.variant())
    }

    /// Without a length it is a struct with `flatten`. With one it may be any map, and a tree needs the most.
    fn serialize_map(self, length: Option<usize>) -> Begun {
        Ok(self.begin(if length.is_some() { Layout::Tree } else { Layout::Fields }))
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(self, entries: I) -> Weighed {
        let mut parts = self.begin(Layout::of::<I>());
        for (key, value) in entries {
            ser::SerializeMap::serialize_entry(&mut parts, &key, &value)?;
        }
        Ok(parts.finish())
    }

    fn serialize_struct(self, _: Name, _: usize) -> Begun {
        Ok(self.begin(Layout::Fields))
    }

    fn serialize_struct_variant(self, _: Name, _: u32, _: Name, _: usize) -> Begun {
        Ok(self.variant())
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

macro_rules! with_parts {
    ($kind:ident, $method:ident $(, $name:ty)?) => {
        impl ser::$kind for Parts {
            type Ok = Size;
            type Error = fmt::Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? part: &T) -> fmt::Result {
                self.add_part(part);
                Ok(())
            }

            $(
                fn skip_field(&mut self, _: $name) -> fmt::Result {
                    self.add(Size::inline(HANDLE));
                    Ok(())
                }
            )?

            fn end(self) -> Weighed {
                Ok(self.finish())
            }
        }
    };
}

with_parts!(SerializeSeq, serialize_element);
with_parts!(SerializeTuple, serialize_element);
with_parts!(SerializeTupleStruct, serialize_field);
with_parts!(SerializeTupleVariant, serialize_field);
with_parts!(SerializeStruct, serialize_field, Name);
with_parts!(SerializeStructVariant, serialize_field, Name);

impl ser::SerializeMap for Parts {
    type Ok = Size;
    type Error = fmt::Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> fmt::Result {
        let is_name_of_field = matches!(self.layout, Layout::Fields) && type_name::<T>() == "str";
        let key = if is_name_of_field { Size::default() } else { self.scale.part(key) };
        // The entries of a flattened map are in an allocation of that map, which is about half full.
        let is_flattened = matches!(self.layout, Layout::Fields) && !is_name_of_field;
        self.size.heap += key.heap + if is_flattened { 2 * (key.inline + DYNAMIC) } else { 0 };
        self.key = key.inline;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        let value = self.scale.part(value);
        let inline = self.key + if value.inline == 0 { HANDLE } else { value.inline };
        self.add(Size { inline, ..value });
        Ok(())
    }

    fn end(self) -> Weighed {
        Ok(self.finish())
    }
}
