//! Estimates the memory of a value from what its `Serialize` shows.
//!
//! A field is passed with its type, so its size is exact. The elements of a collection are passed by
//! reference, so theirs is estimated from their parts. A part that fails to serialize counts as empty.

use std::any::type_name;
use std::fmt::{self, Display};
use std::mem::needs_drop;
use std::sync::Arc;

use serde::ser::{self, Serialize};

use super::numbers::Kind;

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

/// How much of a value is counted.
#[derive(Clone, Copy)]
pub(crate) struct Reach {
    /// The levels that are left.
    levels: u32,
    /// The bytes that are left. Once they are used up, no further part is entered.
    bytes: usize,
    /// The program has not asked for a weight. So the walk leaves out what is behind a lock, which the caller
    /// may hold, and it formats no date or id.
    is_rough: bool,
}

impl Reach {
    /// As many levels as the stack allows.
    pub(crate) const ALL: Self = Self { levels: 512, bytes: usize::MAX, is_rough: false };

    /// For values that may share parts with each other. Following all of those can take exponential time.
    pub(crate) const SHALLOW: Self = Self { levels: 5, ..Self::ALL };

    /// For a walk that each miss takes. It needs little stack, and ends after about this many bytes.
    pub(crate) fn rough(self, bytes: usize) -> Self {
        Self { levels: self.levels.min(64), bytes, is_rough: true }
    }
}

/// The bytes that a value needs, with its allocations.
pub(super) fn of<T: Serialize>(value: &T, reach: Reach) -> usize {
    let size = Scale { reach, known: ("", 0), is_in_place: false }.part(value);
    size.inline.saturating_add(size.heap)
}

/// The estimated memory of a value, or of a part of one.
#[derive(Clone, Copy, Default)]
struct Size {
    /// The bytes that the value takes in whatever contains it.
    inline: usize,
    /// The bytes of the allocations that it owns.
    heap: usize,
    /// The value is a number or a string, with no type around it.
    is_bare: bool,
}

/// A serializer that writes nothing, and returns the [`Size`] of what it is shown.
#[derive(Clone, Copy)]
struct Scale {
    reach: Reach,
    /// The name and the size of the nearest type whose size is exact. A tree contains itself.
    known: (&'static str, usize),
    /// The part owns no memory, and is no pointer.
    is_in_place: bool,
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
    /// The inline size of the key whose value comes next.
    key: usize,
}

impl Scale {
    /// Weighs one part. This function is compiled for each type, so it leaves the arithmetic to others.
    fn part<T: Serialize + ?Sized>(self, part: &T) -> Size {
        let kind = (type_name::<T>(), size_of_val(part));
        let shown = match self.inside(&kind, needs_drop::<T>()) {
            Some(scale) => part.serialize(scale),
            None => Err(fmt::Error),
        };
        self.corrected(&kind, needs_drop::<T>(), &shown)
    }

    /// The scale for the content of a part with this type name and size. `None` if that is out of reach.
    #[inline]
    fn inside(self, &(name, exact): &(&'static str, usize), owns_memory: bool) -> Option<Self> {
        let Reach { levels, bytes, is_rough } = self.reach;
        if levels == 0 || bytes == 0 || (is_rough && may_lock(name)) {
            return None;
        }
        // The size of a reference says nothing about its target, so the known type then stays.
        let is_reference = name.starts_with('&');
        Some(Self {
            reach: Reach { levels: levels - 1, ..self.reach },
            known: if is_reference { self.known } else { (name, exact) },
            is_in_place: !owns_memory && !is_reference && exact != POINTER,
        })
    }

    /// Combines what a part has `shown` to the serializer with the name and the exact size of its type.
    #[inline]
    fn corrected(self, &(name, exact): &(&'static str, usize), owns_memory: bool, shown: &Weighed) -> Size {
        let shown = shown.unwrap_or_default();
        let size = match name.strip_prefix('&') {
            Some(name) => self.behind_reference(name, shown),
            None => shown.within(exact, owns_memory),
        };
        Size { is_bare: false, ..size }
    }

    /// Guesses the size of a part of the type `name` that was passed by reference, such as an element of a
    /// list.
    fn behind_reference(self, name: &str, shown: Size) -> Size {
        let (known_name, known_size) = self.known;
        if name == known_name {
            return Size { inline: known_size, ..shown };
        }
        // A type that shows only a number or a string, but is neither, may hold values of any kind.
        let may_be_dynamic = shown.is_bare && name != type_name::<String>() && name.contains("::");
        if may_be_dynamic { Size { inline: DYNAMIC, ..shown } } else { shown }
    }

    fn begin(self, layout: Layout) -> Parts {
        Parts { scale: self, layout, size: Size::default(), count: 0, key: 0 }
    }

    /// Begins the fields of a variant, after a word for the tag of its enum.
    fn variant(self) -> Parts {
        Parts { size: Size::inline(POINTER), ..self.begin(Layout::Fields) }
    }
}

/// Whether the `Serialize` of the type with this name is known to take a lock. It compares only prefixes,
/// which the optimiser can do at compile time.
#[inline]
fn may_lock(name: &str) -> bool {
    let name = name.trim_prefix('&');
    let name = name.strip_prefix(before_argument(type_name::<Arc<u8>>())).unwrap_or(name);
    name.starts_with("std::sync::") || name.starts_with("lock_api::") || name.starts_with("dashmap::")
}

/// The name of a type such as `Arc<u8>`, up to its argument. `std` may move its types, so no path is spelled
/// out.
#[inline]
fn before_argument(name: &str) -> &str {
    name.trim_suffix("u8>")
}

impl Size {
    fn inline(inline: usize) -> Self {
        Self { inline, heap: 0, is_bare: false }
    }

    /// The size of a number or a string that owns this many `bytes`.
    fn bare(inline: usize, bytes: usize) -> Self {
        Self { inline, heap: allocation(bytes), is_bare: true }
    }

    /// Corrects what a value has shown by the size of its type.
    fn within(self, exact: usize, owns_memory: bool) -> Self {
        let is_pointer = exact == POINTER && self.inline > POINTER;
        match (is_pointer, owns_memory) {
            // A `Box` or an `Arc`.
            (true, true) => Self { inline: exact, heap: self.heap + allocation(self.inline), ..self },
            // The wrapper of `serialize_with`, around a reference.
            (true, false) => self,
            // An id or a date shows a text that it does not own.
            (false, false) if self.heap <= allocation(SHORT_TEXT) => Self::inline(exact),
            (false, _) => Self { inline: exact, ..self },
        }
    }

    /// Adds the tag of an enum, which padding makes about as large as the value, up to a word.
    fn tagged(self) -> Self {
        Self { inline: self.inline + self.inline.min(POINTER), ..self }
    }
}

/// The memory that an allocation of this many bytes takes. An empty collection allocates nothing.
fn allocation(bytes: usize) -> usize {
    if bytes == 0 { 0 } else { bytes.saturating_add(ALLOCATION) }
}

impl Layout {
    /// Guesses the layout from the name of the type, because serde does not tell the kinds of collections
    /// apart.
    #[inline]
    fn of(collection: &str) -> Self {
        // The most common collection is spared the search.
        let is_vec = collection.starts_with(before_argument(type_name::<&Vec<u8>>()));
        if is_vec { Self::List } else { Self::search(collection) }
    }

    fn search(collection: &str) -> Self {
        let name = collection.split('<').next().unwrap_or_default();
        if name.contains("BTree") {
            Self::Tree
        } else if name.contains("Map") || name.contains("Set") {
            Self::Hashed
        } else {
            Self::List
        }
    }
}

impl Parts {
    /// Adds one part. Fields lie side by side. The slots of a collection are all as large as its largest
    /// element.
    fn add(&mut self, part: Size) {
        self.size.heap = self.size.heap.saturating_add(part.heap);
        self.size.inline = match self.layout {
            Layout::Fields => self.size.inline + part.inline,
            _ => self.size.inline.max(part.inline),
        };
        self.count += 1;
        let reach = &mut self.scale.reach;
        reach.bytes = reach.bytes.saturating_sub(part.inline.saturating_add(part.heap));
    }

    /// Adds all elements without a visit, if they are numbers and their `count` is exact. Returns whether it
    /// did. So a file in a `Vec<u8>` is not read byte by byte.
    #[inline]
    fn add_numbers(&mut self, element: &str, count: (usize, Option<usize>)) -> bool {
        let Some(kind) = Kind::named(element.trim_prefix('&')) else { return false };
        let (least, most) = count;
        if most != Some(least) {
            return false;
        }
        self.size.inline = kind.width();
        self.count = least;
        true
    }

    fn add_part<T: Serialize + ?Sized>(&mut self, part: &T) {
        self.add(self.scale.part(part));
    }

    /// The size of the whole value. A collection also counts the allocations for its slots.
    fn finish(self) -> Size {
        let Self { size, count, .. } = self;
        let slot = if size.inline == 0 { HANDLE } else { size.inline };
        let (inline, slots) = match self.layout {
            Layout::Fields => return size,
            _ if count == 0 => (HANDLE, 0),
            // A `Vec` that grows begins with four slots.
            Layout::List => (HANDLE, allocation(slot.saturating_mul(count.max(4)))),
            // A hash table is at most 7/8 full, and has a control byte for each slot.
            Layout::Hashed => {
                let buckets = (count * 8 / 7 + 1).next_power_of_two().max(4);
                (2 * HANDLE, allocation((slot + 1) * buckets))
            }
            // A node has eleven slots. After a split, six or seven are used.
            Layout::Tree => {
                let nodes = if count <= 11 { 1 } else { count / 6 + 1 };
                (HANDLE, allocation(11 * slot + HANDLE) * nodes)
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
        if self.reach.is_rough && self.is_in_place {
            return Ok(Size::default());
        }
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
        let mut parts = self.begin(Layout::of(type_name::<I>()));
        let elements = elements.into_iter();
        if !parts.add_numbers(type_name::<I::Item>(), elements.size_hint()) {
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

    /// A map without a length is a struct with `flatten`. Any other map counts as a tree, which needs the
    /// most.
    fn serialize_map(self, length: Option<usize>) -> Begun {
        Ok(self.begin(if length.is_some() { Layout::Tree } else { Layout::Fields }))
    }

    fn collect_map<K: Serialize, V: Serialize, I: IntoIterator<Item = (K, V)>>(self, entries: I) -> Weighed {
        let mut parts = self.begin(Layout::of(type_name::<I>()));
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
        // A struct with `flatten` passes the names of its fields as keys. These names take no memory.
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
        // An empty value, such as `None`, shows nothing of its type.
        let of_value = if value.inline == 0 { HANDLE } else { value.inline };
        let inline = self.key + of_value;
        self.add(Size { inline, ..value });
        Ok(())
    }

    fn end(self) -> Weighed {
        Ok(self.finish())
    }
}
