//! The name of a field of a struct. It is read before the type of the user sees it.

use std::borrow::Cow;

use erased_serde::Error;
use serde::de::value::{StrDeserializer, U32Deserializer};
use serde::de::{Deserializer, Error as _, Visitor};

use super::source::{Access, Event, Hint, Part, Sink, out_of_order};

pub(super) enum FieldName<'de> {
    Missing,
    Position(u64),
    Text(Cow<'de, str>),
}

impl<'de> FieldName<'de> {
    /// Returns `false` after the last field.
    pub(super) fn read_next(&mut self, fields: &mut dyn Access<'de>) -> Result<bool, Error> {
        fields.read(Part::Next, self).map(|()| !matches!(self, Self::Missing))
    }
}

impl<'de> Sink<'de> for FieldName<'de> {
    fn take(&mut self, event: Event<'_, 'de>) -> Result<(), Error> {
        // Bytes that are no text are the name of no field, also after this.
        let of_bytes = |name: &[u8]| Self::Text(String::from_utf8_lossy(name).into_owned().into());
        *self = match event {
            Event::Newtype(name) => return name.read(Hint::Identifier(), self),
            Event::U8(position) => Self::Position(position.into()),
            Event::U16(position) => Self::Position(position.into()),
            Event::U32(position) => Self::Position(position.into()),
            Event::U64(position) => Self::Position(position),
            Event::BorrowedStr(name) => Self::Text(name.into()),
            Event::Str(name) => Self::Text(name.to_owned().into()),
            Event::String(name) => Self::Text(std::mem::take(name).into()),
            Event::Bytes(name) | Event::BorrowedBytes(name) => of_bytes(name),
            Event::ByteBuf(name) => of_bytes(name),
            _ => return Err(Error::custom("the name of a field is neither a text nor a number")),
        };
        Ok(())
    }
}

impl<'de> Deserializer<'de> for &FieldName<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self {
            FieldName::Position(position) => visitor.visit_u64(*position),
            FieldName::Text(Cow::Borrowed(name)) => visitor.visit_borrowed_str(name),
            FieldName::Text(Cow::Owned(name)) => visitor.visit_str(name),
            FieldName::Missing => Err(out_of_order()),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    /// A visitor that is written by hand often has an enum for the names.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self {
            FieldName::Position(position) => {
                visitor.visit_enum(U32Deserializer::new(u32::try_from(*position).map_err(Error::custom)?))
            }
            FieldName::Text(name) => visitor.visit_enum(StrDeserializer::new(name)),
            FieldName::Missing => Err(out_of_order()),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}
