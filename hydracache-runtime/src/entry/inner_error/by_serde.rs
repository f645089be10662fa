//! Finds errors in a value through its `Serialize`. It follows a [`Route`], so it visits only types of `std`,
//! and runs no code of the program.

use std::cell::Cell;
use std::fmt;

use serde::ser::{self, Impossible, Serialize};

use super::InnerError;
use super::route::Route;

/// The number that serde gives the variant `Err`.
const ERR: u32 = 1;

pub(super) fn search(value: &dyn erased_serde::Serialize, route: &Route) -> InnerError {
    let has_error = Cell::new(false);
    let searched = value.serialize(Search { route, position: 0, has_error: &has_error });
    match searched {
        _ if has_error.get() => InnerError::Present,
        Ok(()) => InnerError::Absent,
        Err(fmt::Error) => InnerError::Unknown,
    }
}

/// The serializer of a `Result` or a container. It fails for all else, because no route leads there.
struct Search<'a> {
    route: &'a Route,
    /// That of the next part.
    position: usize,
    has_error: &'a Cell<bool>,
}

impl Search<'_> {
    fn next_part<T: Serialize + ?Sized>(&mut self, part: &T) -> fmt::Result {
        let route = self.route.part(self.position);
        self.position += 1;
        match route {
            Some(route) => part.serialize(Search { route, position: 0, has_error: self.has_error }),
            None => Ok(()),
        }
    }
}

type Name = &'static str;
type Never = Impossible<(), fmt::Error>;

macro_rules! off_route {
    ($($method:ident($($type:ty),*) -> $output:ty;)*) => {$(
        fn $method(self, $(_: $type),*) -> Result<$output, fmt::Error> {
            Err(fmt::Error)
        }
    )*};
}

impl ser::Serializer for Search<'_> {
    type Ok = ();
    type Error = fmt::Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeMap = Self;
    type SerializeTupleStruct = Never;
    type SerializeTupleVariant = Never;
    type SerializeStruct = Never;
    type SerializeStructVariant = Never;

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        mut self,
        _: Name,
        variant: u32,
        _: Name,
        value: &T,
    ) -> fmt::Result {
        if variant != ERR {
            return self.next_part(value);
        }
        self.has_error.set(true);
        Ok(())
    }

    fn serialize_none(self) -> fmt::Result {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(mut self, value: &T) -> fmt::Result {
        self.next_part(value)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, fmt::Error> {
        Ok(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, _: &T) -> fmt::Result {
        Err(fmt::Error)
    }

    off_route! {
        serialize_i8(i8) -> (); serialize_i16(i16) -> (); serialize_i32(i32) -> (); serialize_i64(i64) -> ();
        serialize_u8(u8) -> (); serialize_u16(u16) -> (); serialize_u32(u32) -> (); serialize_u64(u64) -> ();
        serialize_f32(f32) -> (); serialize_f64(f64) -> (); serialize_bool(bool) -> ();
        serialize_char(char) -> (); serialize_str(&str) -> (); serialize_bytes(&[u8]) -> ();
        serialize_unit() -> (); serialize_unit_struct(Name) -> ();
        serialize_unit_variant(Name, u32, Name) -> ();
        serialize_tuple_struct(Name, usize) -> Never;
        serialize_tuple_variant(Name, u32, Name, usize) -> Never;
        serialize_struct(Name, usize) -> Never;
        serialize_struct_variant(Name, u32, Name, usize) -> Never;
    }
}

macro_rules! with_parts {
    ($kind:ident: $($method:ident)*) => {
        impl ser::$kind for Search<'_> {
            type Ok = ();
            type Error = fmt::Error;

            $(
                fn $method<T: Serialize + ?Sized>(&mut self, part: &T) -> fmt::Result {
                    self.next_part(part)
                }
            )*

            fn end(self) -> fmt::Result {
                Ok(())
            }
        }
    };
}

with_parts!(SerializeSeq: serialize_element);
with_parts!(SerializeTuple: serialize_element);
with_parts!(SerializeMap: serialize_key serialize_value);
