//! The shape of a value: a hash of the names of its types, fields and variants, of the kinds of its numbers,
//! and of its data. Other processes compare it, so it is part of the stored format.
//!
//! The order in lists and maps does not count, because each process iterates a `HashSet` in its own order.
//!
//! The *outline* is a hash like the shape, but has only the kind and the length of each long list of numbers.
//! So it takes no time for each number. It looks only at the first element of a list. Writer and reader must
//! therefore know from elsewhere how many numbers there are in such lists.

use std::cell::{Cell, RefCell};
use std::sync::LazyLock;

use serde::ser::{self, Serialize, SerializeSeq as _};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{CodecError, MAX_DEPTH, without_panic};
use crate::entry::numbers::packing::Serializable;
use crate::entry::numbers::{Kind, LONG, Packed};

/// The shape of a value.
pub(crate) fn of(value: Serializable<'_>) -> Result<u64, CodecError> {
    Lists::default().hash_all(value)
}

/// The shape, and the outline if the value has long lists of numbers.
pub(crate) fn with_outline(value: Serializable<'_>) -> Result<(u64, Option<u64>), CodecError> {
    let lists = Lists::default();
    // Hashing the shape also counts the numbers, which the outline needs.
    let shape = lists.hash_all(value)?;
    Ok((shape, outline(value, lists.numbers.get())))
}

/// The outline of a value that has this many `numbers` in long lists. Returns `None` if it has none, or if
/// the outline would leave out another count: a list that only begins with a number would hide its other
/// elements.
pub(crate) fn outline(value: Serializable<'_>, numbers: usize) -> Option<u64> {
    if numbers == 0 {
        return None;
    }
    let lists = Lists { are_skipped: true, ..Lists::default() };
    let mut outline = None;
    // Skipping a list makes its `Serialize` see an error, which it may not expect.
    let hashed = without_panic(&mut || {
        outline = Some(lists.hash(&*value.plain())?);
        Ok(())
    });
    if hashed.is_ok() && lists.numbers.get() == numbers { outline } else { None }
}

/// The names of the fields that `skip_serializing_if` leaves out somewhere in the value.
pub(crate) fn omitted_fields(value: Serializable<'_>) -> Vec<Name> {
    let lists = Lists { omitted: Some(RefCell::default()), ..Lists::default() };
    drop(lists.hash_all(value));
    lists.omitted.unwrap_or_default().into_inner()
}

/// The name and the number of fields of each struct in the first `parts` of a value, as far as it can be
/// serialized. A long list of numbers counts as two parts.
pub(crate) fn structs_in(value: &dyn erased_serde::Serialize, parts: usize) -> Vec<(Name, usize)> {
    let lists = Lists {
        are_skipped: true,
        structs: Some(RefCell::default()),
        parts_left: Some(parts.into()),
        ..Lists::default()
    };
    drop(without_panic(&mut || lists.hash(value).map(drop)));
    lists.structs.unwrap_or_default().into_inner()
}

/// Returns an error unless the value has the shape that was `written` with its bytes.
pub(crate) fn check(value: Serializable<'_>, written: u64) -> Result<(), CodecError> {
    if of(value)? == written {
        return Ok(());
    }
    Err(CodecError::new("the type had other fields, variants or numbers when they were written"))
}

/// What one walk through a value collects, above all about its long lists of numbers.
#[derive(Default)]
struct Lists {
    /// The walk leaves each long list after its first number, as for the outline.
    are_skipped: bool,
    /// The length and the sum of the packed list for which the next unit stands.
    packed: Cell<Option<(usize, u64)>>,
    /// How many numbers the long lists have had so far.
    numbers: Cell<usize>,
    /// The kind and the depth of the latest number.
    latest: Cell<Option<(Name, u32)>>,
    /// The hash of a list that is being skipped. Only an error makes `Serialize` leave its loop.
    skipped: Cell<Option<u64>>,
    /// Set if the caller wants the [`omitted_fields`].
    omitted: Option<RefCell<Vec<Name>>>,
    /// Set if the caller wants the [`structs_in`] a value.
    structs: Option<RefCell<Vec<(Name, usize)>>>,
    /// Set if the caller wants only the beginning of a value.
    parts_left: Option<Cell<usize>>,
}

/// Adds an item that is new. Without a list, the caller of the walk has not asked for such items.
fn add_once<T: PartialEq>(list: Option<&RefCell<Vec<T>>>, item: T) {
    if let Some(all) = list
        && !all.borrow().contains(&item)
    {
        all.borrow_mut().push(item);
    }
}

impl Lists {
    fn omit(&self, field: Name) {
        add_once(self.omitted.as_ref(), field);
    }

    fn hash(&self, value: &dyn erased_serde::Serialize) -> Hashed {
        self.hash_part(0, 0, value)
    }

    /// As [`hash`](Self::hash), for a walk that skips no list.
    fn hash_all(&self, value: Serializable<'_>) -> Hashed {
        let take =
            |list: Packed<'_>| self.packed.set(Some((list.bytes.len() / list.kind.width(), sum_of(&list))));
        self.hash(&*value.packed(&take))
    }

    /// Hashes a part of the value. If the part is a list that [`List::skip`] has left, its error is no
    /// failure, and the hash is in `skipped`.
    fn hash_part<T: Serialize + ?Sized>(&self, seed: u64, depth: u32, part: &T) -> Hashed {
        let shape = Shape { lists: self, hash: seed, unordered: 0, key: 0, depth };
        part.serialize(shape).or_else(|error| self.skipped.take().ok_or(error))
    }
}

/// The sum that [`Shape::add_unordered`] would give for these numbers.
fn sum_of(list: &Packed<'_>) -> u64 {
    static OF_BYTES: LazyLock<Vec<u64>> = LazyLock::new(|| {
        let seed = seed_of_number(0, Kind::U8.name());
        (0..=u8::MAX).map(|byte| xxh3_64_with_seed(&[byte], seed)).collect()
    });

    if list.kind == Kind::U8 {
        let hashes = &OF_BYTES[..=usize::from(u8::MAX)];
        return list.bytes.iter().map(|&byte| hashes[usize::from(byte)]).fold(0, u64::wrapping_add);
    }
    let seed = seed_of_number(0, list.kind.name());
    let numbers = list.bytes.chunks_exact(list.kind.width());
    numbers.map(|number| xxh3_64_with_seed(number, seed)).fold(0, u64::wrapping_add)
}

/// The seed with which the bytes of a number of this `kind` are hashed.
#[inline]
fn seed_of_number(before: u64, kind: Name) -> u64 {
    xxh3_64_with_seed(kind.as_bytes(), before)
}

/// The serializer of a list. It also finds out whether the list is a long one of numbers.
struct List<'a> {
    shape: Shape<'a>,
    /// Its length, as long as it may be a long list of numbers; otherwise 0.
    numbers: usize,
    /// The type of its first number.
    kind: Option<Name>,
}

/// A serializer that hashes one part of a value.
struct Shape<'a> {
    lists: &'a Lists,
    hash: u64,
    /// The sum of the elements of a list or map.
    unordered: u64,
    /// The key of the next value of a map.
    key: u64,
    depth: u32,
}

type Hashed = Result<u64, CodecError>;
type Begun<'a> = Result<Shape<'a>, CodecError>;
type Added = Result<(), CodecError>;
type Name = &'static str;

impl Shape<'_> {
    fn with(mut self, bytes: impl AsRef<[u8]>) -> Self {
        self.add(bytes);
        self
    }

    fn add(&mut self, bytes: impl AsRef<[u8]>) {
        self.hash = xxh3_64_with_seed(bytes.as_ref(), self.hash);
    }

    /// Adds a variant. Its index counts too, or a list of two variants would have the same shape after a
    /// release has swapped them.
    fn variant(self, name: Name, index: u32, variant: Name) -> Self {
        self.with(name).with(index.to_le_bytes()).with(variant)
    }

    /// The hash of a part, beginning with `seed`.
    fn of_part<T: Serialize + ?Sized>(&self, seed: u64, part: &T) -> Hashed {
        // No codec would read such a deep value, and hashing it could overflow the stack.
        if self.depth > MAX_DEPTH {
            return Err(CodecError::too_deep());
        }
        if let Some(left) = &self.lists.parts_left {
            if left.get() == 0 {
                return Err(CodecError::new("the cache needs no more of this value; pass this error on"));
            }
            left.set(left.get() - 1);
        }
        self.lists.hash_part(seed, self.depth + 1, part)
    }

    /// The hash of a wrapper, such as `Some` or a newtype, with its only part.
    fn around<T: Serialize + ?Sized>(self, part: &T) -> Hashed {
        self.of_part(self.hash, part)
    }

    /// Adds an element of a list or map. A sum of hashes is the same in any order.
    fn add_unordered<T: Serialize + ?Sized>(&mut self, seed: u64, part: &T) -> Added {
        self.unordered = self.unordered.wrapping_add(self.of_part(seed, part)?);
        Ok(())
    }

    fn finish(self) -> u64 {
        xxh3_64_with_seed(&self.unordered.to_le_bytes(), self.hash)
    }
}

impl ser::Error for CodecError {
    fn custom<T: std::fmt::Display>(message: T) -> Self {
        Self::new(message)
    }
}

macro_rules! numbers {
    ($($method:ident $kind:ident)*) => {$(
        fn $method(self, number: $kind) -> Hashed {
            self.lists.latest.set(Some((stringify!($kind), self.depth)));
            Ok(xxh3_64_with_seed(&number.to_le_bytes(), seed_of_number(self.hash, stringify!($kind))))
        }
    )*};
}

impl<'a> ser::Serializer for Shape<'a> {
    type Ok = u64;
    type Error = CodecError;
    type SerializeSeq = List<'a>;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    numbers!(serialize_i8 i8 serialize_i16 i16 serialize_i32 i32 serialize_i64 i64 serialize_i128 i128);
    numbers!(serialize_u8 u8 serialize_u16 u16 serialize_u32 u32 serialize_u64 u64 serialize_u128 u128);
    numbers!(serialize_f32 f32 serialize_f64 f64);

    fn serialize_bool(self, value: bool) -> Hashed {
        Ok(self.with("bool").with([u8::from(value)]).hash)
    }

    fn serialize_char(self, value: char) -> Hashed {
        Ok(self.with("char").with(u32::from(value).to_le_bytes()).hash)
    }

    fn serialize_str(self, value: &str) -> Hashed {
        Ok(self.with("str").with(value).hash)
    }

    fn serialize_bytes(self, value: &[u8]) -> Hashed {
        Ok(self.with("bytes").with(value).hash)
    }

    fn serialize_none(self) -> Hashed {
        Ok(self.with("none").hash)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Hashed {
        self.with("some").around(value)
    }

    fn serialize_unit(self) -> Hashed {
        let Some((length, sum)) = self.lists.packed.take() else { return Ok(self.with("()").hash) };
        let mut list = self.serialize_seq(Some(length))?;
        list.shape.unordered = sum;
        list.end()
    }

    fn serialize_unit_struct(self, name: Name) -> Hashed {
        Ok(self.with(name).hash)
    }

    fn serialize_unit_variant(self, name: Name, index: u32, variant: Name) -> Hashed {
        Ok(self.variant(name, index, variant).hash)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> Hashed {
        add_once(self.lists.structs.as_ref(), (name, 1));
        self.with(name).around(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        of: Name,
        at: u32,
        name: Name,
        value: &T,
    ) -> Hashed {
        self.variant(of, at, name).around(value)
    }

    fn serialize_seq(self, length: Option<usize>) -> Result<List<'a>, CodecError> {
        let numbers = match length {
            Some(length) if length >= LONG => length,
            _ => 0,
        };
        Ok(List { shape: self.with("list"), numbers, kind: None })
    }

    fn serialize_tuple(self, _: usize) -> Begun<'a> {
        Ok(self.with("tuple"))
    }

    fn serialize_tuple_struct(self, name: Name, fields: usize) -> Begun<'a> {
        add_once(self.lists.structs.as_ref(), (name, fields));
        Ok(self.with(name))
    }

    fn serialize_tuple_variant(self, name: Name, index: u32, variant: Name, _: usize) -> Begun<'a> {
        Ok(self.variant(name, index, variant))
    }

    fn serialize_map(self, _: Option<usize>) -> Begun<'a> {
        Ok(self.with("map"))
    }

    fn serialize_struct(self, name: Name, fields: usize) -> Begun<'a> {
        add_once(self.lists.structs.as_ref(), (name, fields));
        Ok(self.with(name))
    }

    fn serialize_struct_variant(self, name: Name, index: u32, variant: Name, _: usize) -> Begun<'a> {
        Ok(self.variant(name, index, variant))
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// For types whose parts have an order, and maybe a name.
macro_rules! in_order {
    ($kind:ident, $method:ident $(, $name:ident)?) => {
        impl ser::$kind for Shape<'_> {
            type Ok = u64;
            type Error = CodecError;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? part: &T) -> Added {
                $(self.add($name);)?
                self.hash = self.of_part(self.hash, part)?;
                Ok(())
            }

            $(
                // A field that a later release adds must count even while it is empty.
                fn skip_field(&mut self, $name: Name) -> Added {
                    self.add($name);
                    self.lists.omit($name);
                    Ok(())
                }
            )?

            fn end(self) -> Hashed {
                Ok(self.finish())
            }
        }
    };
}

in_order!(SerializeTuple, serialize_element);
in_order!(SerializeTupleStruct, serialize_field);
in_order!(SerializeTupleVariant, serialize_field);
in_order!(SerializeStruct, serialize_field, name);
in_order!(SerializeStructVariant, serialize_field, name);

impl ser::SerializeSeq for List<'_> {
    type Ok = u64;
    type Error = CodecError;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, element: &T) -> Added {
        let Shape { lists, depth, .. } = self.shape;
        lists.latest.set(None);
        self.shape.add_unordered(0, element)?;
        // The element is itself a number if the latest number was exactly one level below this list.
        let kind = match lists.latest.get() {
            Some((kind, at)) if at == depth + 1 && self.numbers > 0 => kind,
            _ => {
                self.numbers = 0;
                return Ok(());
            }
        };
        let first_kind = *self.kind.get_or_insert(kind);
        // Comparing the addresses spares nearly all numbers a call of `memcmp`.
        if !std::ptr::eq(kind, first_kind) && kind != first_kind {
            self.numbers = 0;
        } else if lists.are_skipped {
            return Err(self.skip(kind));
        }
        Ok(())
    }

    fn end(self) -> Hashed {
        self.count();
        Ok(self.shape.finish())
    }
}

impl List<'_> {
    /// Adds the numbers of this list to those of the whole value.
    fn count(&self) {
        self.shape.lists.numbers.update(|all| all.saturating_add(self.numbers));
    }

    /// Hashes only the kind and the length of the list. Returns the error that makes `Serialize` leave its
    /// loop, which [`Lists::hash_part`] turns back into the hash.
    fn skip(&mut self, kind: Name) -> CodecError {
        self.count();
        self.shape.add(kind);
        self.shape.add((self.numbers as u64).to_le_bytes());
        self.shape.lists.skipped.set(Some(self.shape.hash));
        CodecError::new("the cache needs no more of this list; pass this error on")
    }
}

impl ser::SerializeMap for Shape<'_> {
    type Ok = u64;
    type Error = CodecError;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Added {
        self.key = self.of_part(0, key)?;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Added {
        self.add_unordered(self.key, value)
    }

    fn end(self) -> Hashed {
        Ok(self.finish())
    }
}
