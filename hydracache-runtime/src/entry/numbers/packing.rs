//! Serializes a long list of numbers in one step, wherever it is in a value.
//!
//! `erased_serde` passes a list on number by number, which takes a dozen virtual calls for each. Only code
//! that knows the type of the list can do better. So a thin serializer stands between each type and
//! `erased_serde`. It is compiled for each type of the user, and so has no closures and few `?`.

#![allow(clippy::question_mark, reason = "`?` would compile more code for each type")]

use std::any::type_name;
use std::fmt::{self, Display};

use serde::ser::{self, Impossible, Serialize, SerializeSeq as _, Serializer};

use super::byte_list::{ByteList, Taken};
use super::{AnyValue, Kind, LONG, Packed, Take};

/// Makes a [`Part`] of a value of one type.
pub(crate) type Erase = for<'a> fn(&'a AnyValue, Lists<'a>) -> Box<dyn erased_serde::Serialize + 'a>;

/// Who gets the long lists of numbers. Without one, they are serialized as usual.
#[derive(Clone, Copy)]
#[allow(missing_debug_implementations, reason = "it is only a closure")]
pub struct Lists<'a>(Option<Take<'a>>);

/// A value whose type has `Serialize`.
#[derive(Clone, Copy)]
pub(crate) struct Serializable<'a> {
    pub(in crate::entry) value: &'a AnyValue,
    erase: Erase,
}

impl<'a> Serializable<'a> {
    pub(crate) fn new(value: &'a AnyValue, erase: Erase) -> Self {
        Self { value, erase }
    }

    /// The value as its own `Serialize` shows it.
    pub(crate) fn plain(self) -> Box<dyn erased_serde::Serialize + 'a> {
        (self.erase)(self.value, Lists(None))
    }

    /// The value with a unit for each long list of numbers. `take` gets the list just before that unit.
    pub(in crate::entry) fn packed(self, take: Take<'a>) -> Box<dyn erased_serde::Serialize + 'a> {
        match ByteList::of(self.value) {
            Some(list) => Box::new(Taken(list, take)),
            None => (self.erase)(self.value, Lists(Some(take))),
        }
    }
}

/// A value, or a part of one.
pub(in crate::entry) struct Part<'a, T: ?Sized>(pub(in crate::entry) &'a T, pub(in crate::entry) Lists<'a>);

impl<T: Serialize + ?Sized> Serialize for Part<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Packing(serializer, self.1))
    }
}

/// Passes everything but long lists of numbers on to a serializer, or to that of a list, a map or a struct.
struct Packing<'a, S>(S, Lists<'a>);

type Name = &'static str;

macro_rules! leaves {
    ($($method:ident($($name:ident: $type:ty),*);)*) => {$(
        fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($name),*)
        }
    )*};
}

macro_rules! wrappers {
    ($($method:ident($($name:ident: $type:ty),*);)*) => {$(
        fn $method<T: Serialize + ?Sized>(self, $($name: $type,)* part: &T) -> Result<S::Ok, S::Error> {
            self.0.$method($($name,)* &Part(part, self.1))
        }
    )*};
}

macro_rules! compounds {
    ($($method:ident($($name:ident: $type:ty),*) -> $compound:ident;)*) => {$(
        type $compound = Packing<'a, S::$compound>;

        fn $method(self, $($name: $type),*) -> Result<Self::$compound, S::Error> {
            match self.0.$method($($name),*) {
                Ok(compound) => Ok(Packing(compound, self.1)),
                Err(error) => Err(error),
            }
        }
    )*};
}

/// Calls the three macros with the methods of a serializer. `$numbers` gets those of a [`Kind`].
macro_rules! all_methods {
    ($numbers:ident, $leaves:ident, $wrappers:ident, $compounds:ident) => {
        $numbers! {
            serialize_u8(number: u8); serialize_u16(number: u16); serialize_u32(number: u32);
            serialize_u64(number: u64); serialize_i8(number: i8); serialize_i16(number: i16);
            serialize_i32(number: i32); serialize_i64(number: i64); serialize_f32(number: f32);
            serialize_f64(number: f64);
        }
        $leaves! {
            serialize_u128(number: u128); serialize_i128(number: i128); serialize_bool(value: bool);
            serialize_char(value: char); serialize_str(text: &str); serialize_bytes(bytes: &[u8]);
            serialize_none(); serialize_unit(); serialize_unit_struct(name: Name);
            serialize_unit_variant(name: Name, index: u32, variant: Name);
        }
        $wrappers! {
            serialize_some();
            serialize_newtype_struct(name: Name);
            serialize_newtype_variant(name: Name, index: u32, variant: Name);
        }
        $compounds! {
            serialize_seq(length: Option<usize>) -> SerializeSeq;
            serialize_tuple(length: usize) -> SerializeTuple;
            serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct;
            serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeTupleVariant;
            serialize_map(length: Option<usize>) -> SerializeMap;
            serialize_struct(name: Name, length: usize) -> SerializeStruct;
            serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize) -> SerializeStructVariant;
        }
    };
}

impl<'a, S: Serializer> Serializer for Packing<'a, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    all_methods!(leaves, leaves, wrappers, compounds);

    /// The lists and sets of the standard library come here.
    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, list: I) -> Result<S::Ok, S::Error> {
        let elements = list.into_iter();
        let length = exact_length(&elements);
        if let Some((take, kind)) = self.1.taker_of(type_name::<I::Item>(), length) {
            let mut bytes = kind.room_for(length);
            for number in elements {
                _ = number.serialize(Append(&mut bytes));
            }
            take(Packed { bytes: &bytes, kind });
            return self.0.serialize_unit();
        }
        let mut list = match self.serialize_seq(length) {
            Ok(list) => list,
            Err(error) => return Err(error),
        };
        for element in elements {
            if let Err(error) = list.serialize_element(&element) {
                return Err(error);
            }
        }
        list.end()
    }

    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }

    fn is_human_readable(&self) -> bool {
        self.0.is_human_readable()
    }
}

/// The length that serde's own `collect_seq` tells a serializer.
fn exact_length(elements: &impl Iterator) -> Option<usize> {
    let (least, most) = elements.size_hint();
    if most == Some(least) { most } else { None }
}

impl<'a> Lists<'a> {
    /// Returns `None` unless a list of this length, whose elements have this type, is to be packed.
    fn taker_of(self, element: &str, length: Option<usize>) -> Option<(Take<'a>, Kind)> {
        if length? < LONG {
            return None;
        }
        Some((self.0?, Kind::named(element.trim_start_matches('&'))?))
    }
}

impl Kind {
    fn room_for(self, numbers: Option<usize>) -> Vec<u8> {
        Vec::with_capacity(numbers.unwrap_or(0).saturating_mul(self.width()))
    }
}

macro_rules! parts {
    ($($compound:ident: $($method:ident($($name:ident)?))+;)*) => {$(
        impl<S: ser::$compound> ser::$compound for Packing<'_, S> {
            type Ok = S::Ok;
            type Error = S::Error;

            $(
                fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? part: &T) -> Result<(), S::Error> {
                    self.0.$method($($name,)? &Part(part, self.1))
                }

                $(
                    fn skip_field(&mut self, $name: Name) -> Result<(), S::Error> {
                        self.0.skip_field($name)
                    }
                )?
            )+

            fn end(self) -> Result<S::Ok, S::Error> {
                self.0.end()
            }
        }
    )*};
}

parts! {
    SerializeSeq: serialize_element();
    SerializeTuple: serialize_element();
    SerializeTupleStruct: serialize_field();
    SerializeTupleVariant: serialize_field();
    SerializeMap: serialize_key() serialize_value();
    SerializeStruct: serialize_field(name);
    SerializeStructVariant: serialize_field(name);
}

/// Appends one number to packed ones. It refuses other values, which no list with a [`Kind`] has.
struct Append<'a>(&'a mut Vec<u8>);

macro_rules! appended {
    ($($method:ident($number:ident: $type:ty);)*) => {$(
        #[inline]
        fn $method(self, $number: $type) -> fmt::Result {
            self.0.extend_from_slice(&$number.to_le_bytes());
            Ok(())
        }
    )*};
}

macro_rules! refused {
    ($($method:ident($($name:ident: $type:ty),*) $(-> $compound:ident)?;)*) => {$(
        $(type $compound = Impossible<(), fmt::Error>;)?

        fn $method(self, $(_: $type),*) -> Result<refused!(@ok $($compound)?), fmt::Error> {
            Err(fmt::Error)
        }
    )*};
    (@ok) => { () };
    (@ok $compound:ident) => { Self::$compound };
}

macro_rules! refused_wrappers {
    ($($method:ident($($name:ident: $type:ty),*);)*) => {$(
        fn $method<T: Serialize + ?Sized>(self, $(_: $type,)* _: &T) -> fmt::Result {
            Err(fmt::Error)
        }
    )*};
}

impl Serializer for Append<'_> {
    type Ok = ();
    type Error = fmt::Error;

    all_methods!(appended, refused, refused_wrappers, refused);
}
