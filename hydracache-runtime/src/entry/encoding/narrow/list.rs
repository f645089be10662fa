//! Asks a codec for a list, and for packed numbers if it has those. See `entry/numbers`.

use std::borrow::Cow;
use std::fmt;

use erased_serde::Error;
use serde::Deserialize as _;
use serde::de::value::SeqAccessDeserializer;
use serde::de::{SeqAccess, Visitor};

use super::source::{Event, Hint, Sink, Source, out_of_order};
use super::{ANY, Narrow, Slot};
use crate::entry::numbers::{Kind, Packed};

/// The packed answer of a codec.
pub(super) struct Numbers<'de>(Cow<'de, [u8]>, Kind);

impl Numbers<'_> {
    pub(super) fn elements(&self) -> Packed<'_> {
        Packed::new(&self.0, self.1)
    }
}

/// Keeps a packed answer, and passes on any other.
struct Answer<'a, 'de> {
    packed: Option<Cow<'de, [u8]>>,
    otherwise: &'a mut dyn Sink<'de>,
}

impl<'de> Sink<'de> for Answer<'_, 'de> {
    fn take(&mut self, event: Event<'_, 'de>) -> Result<(), Error> {
        // Bytes are packed numbers only if the codec has taken the request. A codec of the user ignores it.
        self.packed = Some(match event {
            Event::BorrowedBytes(bytes) if Kind::is_taken() => bytes.into(),
            Event::ByteBuf(bytes) if Kind::is_taken() => std::mem::take(bytes).into(),
            other => return self.otherwise.take(other),
        });
        Ok(())
    }
}

/// Reads a list whose elements are numbers of this `kind`, or anything else without one. Returns the numbers
/// if the codec has packed them. Otherwise `sink` gets the list as usual, and the result is `None`.
pub(super) fn read<'de>(
    source: &mut dyn Source<'de>,
    kind: Option<Kind>,
    sink: &mut dyn Sink<'de>,
) -> Result<Option<Numbers<'de>>, Error> {
    let Some(kind) = kind else { return source.read(Hint::Seq(), sink).map(|()| None) };
    let mut answer = Answer { packed: None, otherwise: sink };
    kind.wanted_in(|| source.read(Hint::Seq(), &mut answer))?;
    Ok(answer.packed.map(|bytes| Numbers(bytes, kind)))
}

impl Narrow<'_, '_> {
    /// Reads a `Vec<u8>` with one copy. Its `Deserialize` would push each byte.
    pub(crate) fn bytes(self) -> Result<Vec<u8>, Error> {
        let mut slot = Slot::<_, _, ANY> { visitor: Some(ByteByByte), value: None };
        match read(self.0, Some(Kind::U8), &mut slot)? {
            Some(numbers) => Ok(numbers.elements().bytes.to_vec()),
            None => slot.value.ok_or_else(out_of_order),
        }
    }
}

/// Reads a `Vec<u8>` from a codec that does not pack numbers.
struct ByteByByte;

impl<'de> Visitor<'de> for ByteByByte {
    type Value = Vec<u8>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of bytes")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Vec<u8>, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(list))
    }
}
