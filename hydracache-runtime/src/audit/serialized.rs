//! Reads what `Serialize` shows of a value as a [`Tree`].

use std::fmt::{self, Error};

use serde::ser::{self, Serialize};

use crate::entry::parts::Tree;

pub(super) fn tree_of<T: Serialize + ?Sized>(value: &T) -> Result<Tree, Error> {
    value.serialize(Builder::default())
}

/// A serializer that builds the tree of one value, and collects the parts of that value.
#[derive(Default)]
struct Builder {
    variant: &'static str,
    parts: Vec<(String, Tree)>,
    /// The key of the next value of a map.
    key: String,
}

type Built = Result<Tree, Error>;
type Name = &'static str;

impl Builder {
    fn add<T: Serialize + ?Sized>(&mut self, step: String, part: &T) -> fmt::Result {
        self.parts.push((step, tree_of(part)?));
        Ok(())
    }

    fn sorted(mut self) -> Tree {
        self.parts.sort();
        Tree::Parts(self.variant.to_owned(), self.parts)
    }
}

macro_rules! leaves {
    ($($method:ident $kind:ty),*) => { $(
        fn $method(self, value: $kind) -> Built {
            Ok(Tree::Leaf(format!("{value:?}")))
        }
    )* };
}

impl ser::Serializer for Builder {
    type Ok = Tree;
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    leaves!(serialize_i8 i8, serialize_i16 i16, serialize_i32 i32, serialize_i64 i64, serialize_i128 i128);
    leaves!(serialize_u8 u8, serialize_u16 u16, serialize_u32 u32, serialize_u64 u64, serialize_u128 u128);
    leaves!(serialize_bool bool, serialize_char char);
    leaves!(serialize_str & str, serialize_bytes & [u8]);

    fn serialize_f32(self, value: f32) -> Built {
        Ok(Tree::Float(format!("{value:?}"), true))
    }

    fn serialize_f64(self, value: f64) -> Built {
        Ok(Tree::Float(format!("{value:?}"), false))
    }

    fn serialize_none(self) -> Built {
        self.serialize_unit_struct("None")
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Built {
        self.serialize_newtype_variant("", 0, "Some", value)
    }

    fn serialize_unit(self) -> Built {
        self.serialize_unit_struct("()")
    }

    fn serialize_unit_struct(self, name: Name) -> Built {
        Ok(Tree::Leaf(name.to_owned()))
    }

    fn serialize_unit_variant(self, _: Name, _: u32, variant: Name) -> Built {
        self.serialize_unit_struct(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: Name, value: &T) -> Built {
        tree_of(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(self, _: Name, _: u32, name: Name, of: &T) -> Built {
        Ok(Tree::Parts(name.to_owned(), vec![(String::new(), tree_of(of)?)]))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Error> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Error> {
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: Name, _: usize) -> Result<Self, Error> {
        Ok(self)
    }

    fn serialize_tuple_variant(self, _: Name, _: u32, variant: Name, _: usize) -> Result<Self, Error> {
        Ok(Self { variant, ..self })
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Error> {
        Ok(self)
    }

    fn serialize_struct(self, _: Name, _: usize) -> Result<Self, Error> {
        Ok(self)
    }

    fn serialize_struct_variant(self, _: Name, _: u32, variant: Name, _: usize) -> Result<Self, Error> {
        Ok(Self { variant, ..self })
    }
}

/// For types whose parts have a name, or else a position.
macro_rules! with_parts {
    ($kind:ident, $method:ident $(, $name:ident)?) => {
        impl ser::$kind for Builder {
            type Ok = Tree;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: Name,)? part: &T) -> fmt::Result {
                // The first element is the name if the macro was given one, and else the position.
                let [step, ..] = [$($name.to_owned(),)? self.parts.len().to_string()];
                self.add(format!(".{step}"), part)
            }

            fn end(self) -> Built {
                Ok(self.sorted())
            }
        }
    };
}

with_parts!(SerializeTuple, serialize_element);
with_parts!(SerializeTupleStruct, serialize_field);
with_parts!(SerializeTupleVariant, serialize_field);
with_parts!(SerializeStruct, serialize_field, name);
with_parts!(SerializeStructVariant, serialize_field, name);

impl ser::SerializeSeq for Builder {
    type Ok = Tree;
    type Error = Error;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, item: &T) -> fmt::Result {
        self.add(String::new(), item)
    }

    fn end(self) -> Built {
        Ok(Tree::List(self.parts.into_iter().map(|(_, item)| item).collect()))
    }
}

impl ser::SerializeMap for Builder {
    type Ok = Tree;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> fmt::Result {
        self.key = tree_of(key)?.to_string();
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> fmt::Result {
        self.add(format!("[{}]", self.key), value)
    }

    fn end(self) -> Built {
        Ok(self.sorted())
    }
}
