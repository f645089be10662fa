//! The text of a value with several parts: a list, a set, a tuple, a map or a struct.

use serde::ser::{self, Serialize};

use super::{Failure, Maps, ToText, Written};

/// A value whose parts are being written.
pub(super) struct Parts<'a> {
    out: &'a mut ToText,
    /// Where its first part begins in the text.
    start: usize,
    /// The number of spans that belong to the values around it.
    outer_spans: usize,
    close: char,
    order: Order,
}

/// Where a part is in the text. In a map or a struct, the value that belongs to it follows until `end`.
#[derive(Clone, Copy)]
pub(super) struct Span {
    start: usize,
    end_of_key: usize,
    end: usize,
}

impl Span {
    /// What the parts are sorted by. The first byte decides most comparisons, without a call of `memcmp`.
    #[inline]
    fn key(self, text: &str) -> (Option<&u8>, &[u8]) {
        let key = &text.as_bytes()[self.start..self.end_of_key];
        (key.first(), key)
    }
}

/// What the order of the parts means.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    /// Another order is another value.
    Counts,
    Ignored,
    /// Another order is an equal value, but a function may return something else for it.
    Variant,
}

impl<'a> Parts<'a> {
    #[inline]
    fn begin(out: &'a mut ToText, [open, close]: [char; 2], order: Order) -> Self {
        out.text.push(open);
        Self { start: out.text.len(), outer_spans: out.spans.len(), out, close, order }
    }

    pub(super) fn list(out: &'a mut ToText) -> Self {
        Self::begin(out, ['[', ']'], Order::Counts)
    }

    pub(super) fn set(out: &'a mut ToText) -> Self {
        Self::begin(out, ['[', ']'], Order::Ignored)
    }

    pub(super) fn tuple(out: &'a mut ToText) -> Self {
        Self::begin(out, ['(', ')'], Order::Counts)
    }

    pub(super) fn map(out: &'a mut ToText) -> Self {
        Self::begin(out, ['{', '}'], Order::Ignored)
    }

    pub(super) fn ordered_map(out: &'a mut ToText) -> Self {
        Self::begin(out, ['{', '}'], Order::Variant)
    }

    pub(super) fn add<T: Serialize + ?Sized>(&mut self, part: &T) -> Written {
        self.add_with(|out| part.serialize(out))
    }

    #[inline]
    fn add_with(&mut self, write: impl FnOnce(&mut ToText) -> Written) -> Written {
        // No part has an empty text.
        let is_first = self.out.text.len() == self.start;
        let start = self.append((!is_first).then_some(','), write)?;
        if self.order != Order::Counts {
            let end = self.out.text.len();
            self.out.spans.push(Span { start, end_of_key: end, end });
        }
        Ok(())
    }

    /// Adds the value of the last part.
    fn assign<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        if self.out.spans.len() == self.outer_spans {
            return Err(ser::Error::custom("a value has no key"));
        }
        self.append(Some('='), |out| value.serialize(out))?;
        if let Some(last) = self.out.spans.last_mut() {
            last.end = self.out.text.len();
        }
        Ok(())
    }

    /// Returns where the text of `write` begins. After an error nothing stays, because a `Serialize` by hand
    /// may go on.
    #[inline]
    fn append(
        &mut self,
        separator: Option<char>,
        write: impl FnOnce(&mut ToText) -> Written,
    ) -> Result<usize, Failure> {
        let length = self.out.text.len();
        let spans = self.out.spans.len();
        if let Some(separator) = separator {
            self.out.text.push(separator);
        }
        let start = self.out.text.len();
        write(self.out).map(|()| start).inspect_err(|_| {
            self.out.text.truncate(length);
            self.out.spans.truncate(spans);
        })
    }

    /// Sorts the parts if their order does not count, and notes if an order is lost that way.
    pub(super) fn finish(self) {
        let ToText { text, spans, maps, has_lost_order } = self.out;
        let own = &mut spans[self.outer_spans..];
        let keeps_order = self.order == Order::Variant && *maps == Maps::InOrder;
        if !keeps_order && !own.is_sorted_by_key(|span| span.key(text)) {
            *has_lost_order |= self.order == Order::Variant;
            // The values of a repeated key keep their order, as in the query of a URL.
            own.sort_by_key(|span| span.key(text));
            let end = text.len();
            for span in own {
                text.extend_from_within(span.start..span.end);
                text.push(',');
            }
            text.pop();
            text.drain(self.start..end);
        }
        spans.truncate(self.outer_spans);
        text.push(self.close);
    }
}

/// Implements one of serde's traits for values with parts.
macro_rules! compound {
    ($($of_serde:ident),* => $methods:tt) => {$(compound!($of_serde $methods);)*};
    ($of_serde:ident { $($methods:tt)* }) => {
        impl ser::$of_serde for Parts<'_> {
            type Ok = ();
            type Error = Failure;

            $($methods)*

            fn end(self) -> Written {
                self.finish();
                Ok(())
            }
        }
    };
}

compound!(SerializeSeq, SerializeTuple => {
    fn serialize_element<T: Serialize + ?Sized>(&mut self, element: &T) -> Written {
        self.add(element)
    }
});

compound!(SerializeTupleStruct, SerializeTupleVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, field: &T) -> Written {
        self.add(field)
    }
});

compound!(SerializeStruct, SerializeStructVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, field: &'static str, value: &T) -> Written {
        self.add_with(|out| {
            out.name(field);
            Ok(())
        })?;
        self.assign(value)
    }
});

compound!(SerializeMap {
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        self.add(key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        self.assign(value)
    }
});
