//! The text of a value with several parts: a list, a set, a tuple, a map or a struct.

use serde::ser::{self, Serialize};

use super::{Failure, Text, name, text_of};

/// The parts that were written so far.
pub(super) struct Parts {
    /// The name of the type, or nothing.
    name: String,
    brackets: [char; 2],
    is_sorted: bool,
    /// Each part, and in a map or a struct the value that belongs to it.
    all: Vec<(String, String)>,
}

impl Parts {
    pub(super) fn list() -> Self {
        Self { name: String::new(), brackets: ['[', ']'], is_sorted: false, all: Vec::new() }
    }

    pub(super) fn set() -> Self {
        Self { is_sorted: true, ..Self::list() }
    }

    pub(super) fn tuple(name: String) -> Self {
        Self { name, brackets: ['(', ')'], ..Self::list() }
    }

    pub(super) fn map(name: String) -> Self {
        Self { name, brackets: ['{', '}'], ..Self::set() }
    }

    pub(super) fn add<T: Serialize + ?Sized>(&mut self, part: &T) -> Result<(), Failure> {
        self.all.push((text_of(part)?, String::new()));
        Ok(())
    }

    /// Adds the value of the last part.
    fn assign<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Failure> {
        let (_, assigned) = self.all.last_mut().ok_or_else(|| ser::Error::custom("a value has no key"))?;
        assigned.extend(["=", &text_of(value)?]);
        Ok(())
    }

    /// Joins the parts. Those of a set, a map or a struct are sorted, so that their order does not change the
    /// key.
    pub(super) fn finish(self) -> String {
        let Self { name: mut text, brackets: [open, close], is_sorted, mut all } = self;
        if is_sorted {
            // The values of a repeated key keep their order, as in the query of a URL.
            all.sort_by(|(one, _), (other, _)| one.cmp(other));
        }
        text.push(open);
        for (at, (part, value)) in all.iter().enumerate() {
            text.extend([if at == 0 { "" } else { "," }, part, value]);
        }
        text.push(close);
        text
    }
}

/// Implements one of serde's traits for values with parts.
macro_rules! compound {
    ($($of_serde:ident),* => $methods:tt) => {$(compound!($of_serde $methods);)*};
    ($of_serde:ident { $($methods:tt)* }) => {
        impl ser::$of_serde for Parts {
            type Ok = String;
            type Error = Failure;

            $($methods)*

            fn end(self) -> Text {
                Ok(self.finish())
            }
        }
    };
}

compound!(SerializeSeq, SerializeTuple => {
    fn serialize_element<T: Serialize + ?Sized>(&mut self, element: &T) -> Result<(), Failure> {
        self.add(element)
    }
});

compound!(SerializeTupleStruct, SerializeTupleVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, field: &T) -> Result<(), Failure> {
        self.add(field)
    }
});

compound!(SerializeStruct, SerializeStructVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, field: &'static str, value: &T) -> Result<(), Failure> {
        self.all.push((name(field), String::new()));
        self.assign(value)
    }
});

compound!(SerializeMap {
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Failure> {
        self.add(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Failure> {
        self.assign(value)
    }
});
