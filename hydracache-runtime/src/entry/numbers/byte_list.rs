//! A value that is a long list of bytes, such as the content of a file. It needs no packing, and no
//! read-back.

use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::{AnyValue, Kind, LONG, Packed, Take};

#[derive(Clone, Copy)]
pub(in crate::entry) struct ByteList<'a> {
    bytes: &'a [u8],
    is_in_option: bool,
}

impl<'a> ByteList<'a> {
    /// Returns `None` for other types, and for a short list.
    pub(in crate::entry) fn of(value: &'a AnyValue) -> Option<Self> {
        let list = Self::of_type::<Vec<u8>>(value, |list| list)
            .or_else(|| Self::of_type::<Box<[u8]>>(value, |list| list))
            .or_else(|| Self::of_type::<Arc<[u8]>>(value, |list| list))
            .or_else(|| Self::of_type::<Arc<Vec<u8>>>(value, |list| list))?;
        if list.bytes.len() >= LONG { Some(list) } else { None }
    }

    fn of_type<T: 'static>(value: &'a AnyValue, bytes: fn(&T) -> &[u8]) -> Option<Self> {
        match value.downcast_ref::<T>() {
            Some(list) => Some(Self { bytes: bytes(list), is_in_option: false }),
            None => {
                Some(Self { bytes: bytes(value.downcast_ref::<Option<T>>()?.as_ref()?), is_in_option: true })
            }
        }
    }
}

/// Serializes like `Serializable::packed`, without a copy of the bytes.
pub(super) struct Taken<'a>(pub(super) ByteList<'a>, pub(super) Take<'a>);

impl Serialize for Taken<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self(list, take) = *self;
        if list.is_in_option {
            return serializer.serialize_some(&Self(ByteList { is_in_option: false, ..list }, take));
        }
        take(Packed { bytes: list.bytes, kind: Kind::U8 });
        serializer.serialize_unit()
    }
}
