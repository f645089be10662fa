//! The content of an entry that was stored as bytes.

use std::sync::OnceLock;

use bytes::Bytes;

use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::entry::Unfinished;
use crate::entry::content::{AnyValue, Content};
use crate::entry::encoding::{CacheCodec, codec_or_default};
use crate::entry::type_info::TypeInfo;
use crate::entry::value::Format;

type Decode = fn(&Format, &[u8], Option<&dyn CacheCodec>, u32) -> Result<Unfinished, Error>;

/// The bytes of a value, and the value after it was first read.
pub(super) struct Encoded {
    pub(super) bytes: Bytes,
    /// This is a pointer, so that the linker drops the codecs from a program that stores no bytes.
    pub(super) decode: Decode,
    pub(super) decoded: OnceLock<Unfinished>,
}

impl Content for Encoded {
    fn value(&self) -> Option<(&AnyValue, &'static TypeInfo)> {
        self.decoded.get()?.content().value()
    }

    fn in_arc(&self) -> Option<&Arc<AnyValue>> {
        self.decoded.get()?.content().in_arc()
    }
}

/// Creates an entry with the bytes of a value. The first read decodes them, because only a reader knows the
/// type.
pub(crate) fn of_bytes(bytes: Bytes) -> Unfinished {
    Unfinished::new(Encoded {
        bytes,
        decode: |format, bytes, codec, version| format.decode(bytes, codec_or_default(codec), version),
        decoded: OnceLock::new(),
    })
}
