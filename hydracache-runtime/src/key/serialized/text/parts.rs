//! The text of a value with several parts: a list, a set, a tuple, a map or a struct.

use serde::ser::{self, Serialize};

use super::{Failure, Text, ToText, name};

/// The parts that were written so far.
pub(super) struct Parts<'a> {
    to_text: ToText<'a>,
    /// The name of the type, or nothing.
    name: String,
    brackets: [char; 2],
    order: Order,
    /// Each part, and in a map or a struct the value that belongs to it.
    all: Vec<(String, String)>,
}

/// What the order of the parts means.
#[derive(Clone, Copy)]
enum Order {
    /// Another order is another value.
    Counts,
    Ignored,
    /// Another order is an equal value, but a function may return something else for it.
    Variant,
}

impl<'a> Parts<'a> {
    pub(super) fn list(to_text: ToText<'a>) -> Self {
        Self { to_text, name: String::new(), brackets: ['[', ']'], order: Order::Counts, all: Vec::new() }
    }

    pub(super) fn set(to_text: ToText<'a>) -> Self {
        Self { order: Order::Ignored, ..Self::list(to_text) }
    }

    pub(super) fn tuple(to_text: ToText<'a>, name: String) -> Self {
        Self { name, brackets: ['(', ')'], ..Self::list(to_text) }
    }

    pub(super) fn map(to_text: ToText<'a>, name: String) -> Self {
        Self { name, brackets: ['{', '}'], ..Self::set(to_text) }
    }

    pub(super) fn ordered_map(to_text: ToText<'a>) -> Self {
        Self { order: Order::Variant, ..Self::map(to_text, String::new()) }
    }

    pub(super) fn add<T: Serialize + ?Sized>(&mut self, part: &T) -> Result<(), Failure> {
        self.all.push((part.serialize(self.to_text)?, String::new()));
        Ok(())
    }

    /// Adds the value of the last part.
    fn assign<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Failure> {
        let (_, assigned) = self.all.last_mut().ok_or_else(|| ser::Error::custom("a value has no key"))?;
        assigned.extend(["=", &value.serialize(self.to_text)?]);
        Ok(())
    }

    /// Whether the parts must be sorted. Notes if an order is lost that way.
    fn needs_sorting(&self) -> bool {
        match (self.order, self.to_text) {
            (Order::Counts, _) | (Order::Variant, ToText::InOrder) => false,
            (Order::Ignored, _) => true,
            (Order::Variant, ToText::Sorted { has_lost_order }) => {
                let is_unsorted = !self.all.is_sorted_by_key(|(part, _)| part);
                has_lost_order.set(has_lost_order.get() || is_unsorted);
                is_unsorted
            }
        }
    }

    /// Joins the parts.
    pub(super) fn finish(mut self) -> String {
        if self.needs_sorting() {
            // The values of a repeated key keep their order, as in the query of a URL.
            self.all.sort_by(|(one, _), (other, _)| one.cmp(other));
        }
        let Self { name: mut text, brackets: [open, close], all, .. } = self;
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
        impl ser::$of_serde for Parts<'_> {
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
