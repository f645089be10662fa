//! What a cached value must implement, and the codecs that encode it.

pub use hydracache_runtime::{CacheCodec, CacheValue, CodecError, MemoryValue, MessagePackCodec, PostcardCodec, ReadValue};
