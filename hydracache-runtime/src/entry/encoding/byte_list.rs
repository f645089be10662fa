//! A value that is a list of bytes, such as the content of a file. serde passes such a list on byte by byte,
//! which takes a dozen virtual calls for each.

use std::sync::Arc;

use serde::{Serialize, Serializer};

use crate::entry::content::AnyValue;

/// Stands for such a value, and passes its bytes on at once. Postcard writes the same for both.
#[derive(Clone, Copy)]
pub(super) struct ByteList<'a> {
    bytes: &'a [u8],
    is_in_option: bool,
}

impl<'a> ByteList<'a> {
    /// Returns `None` for other types. Bytes inside them cannot be told from other lists.
    pub(super) fn of(value: &'a AnyValue) -> Option<Self> {
        Self::of_type::<Vec<u8>>(value, |list| list)
            .or_else(|| Self::of_type::<Box<[u8]>>(value, |list| list))
            .or_else(|| Self::of_type::<Arc<[u8]>>(value, |list| list))
            .or_else(|| Self::of_type::<Arc<Vec<u8>>>(value, |list| list))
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

impl Serialize for ByteList<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.is_in_option {
            serializer.serialize_some(&Self { is_in_option: false, ..*self })
        } else {
            serializer.serialize_bytes(self.bytes)
        }
    }
}
