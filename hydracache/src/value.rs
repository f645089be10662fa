#![doc = include_str!("docs/values.md")]

pub use hydracache_runtime::{
    CacheCodec, CacheValue, CodecError, MemoryValue, MessagePackCodec, PostcardCodec, ReadValue,
};
