//! The attributes and the types that most programs use.
//!
//! `use hydracache::*` also imports [`test`](macro@crate::test), which makes the ordinary `#[test]`
//! ambiguous. This does not.
//!
//! ```
//! use hydracache::prelude::*;
//!
//! #[cached(ttl = "5m")]
//! fn square(number: u64) -> u64 {
//!     number * number
//! }
//! # assert_eq!((square(3), square::peek(3)), (9, Some(9)));
//! ```

pub use hydracache_macros::{
    HydraCacheEntity, KeySegment, cache_put, cacheable, cacheable_infallible, cached_defaults, cached_impl,
    invalidates,
};
pub use hydracache_runtime::{
    CacheEntity, CacheOptions, CacheResult, Cached, HydraCache, IgnoreCase, KeySegment, LoadError,
    RefreshOptions, Runtime, Tag, TypedCache,
};

#[doc(inline)]
pub use crate::cached;
