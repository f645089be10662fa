//! Building keys and sets of tags, and their limits.

pub use hydracache_runtime::{
    CacheKeyBuilder, MAX_KEY_BYTES, MAX_TAG_BYTES, MAX_TAGS, SegmentWriter, TagSet,
};
