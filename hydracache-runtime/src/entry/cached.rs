//! A value with its source and its age.

use std::time::Duration;

/// Where a returned value came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Source {
    /// A fresh value from the cache.
    Hit,
    /// This call ran the loader.
    Loaded,
    /// Another call was already running the loader, and this call waited for it.
    Joined,
    /// Another process had stored the value in the second tier, see
    /// [`LocalBuilder::tier`](crate::LocalBuilder::tier).
    Tier,
    /// The owner of the key, another node of the cluster, had the value or loaded it.
    Owner,
    /// An expired value from the cache, allowed by the [`RefreshOptions`](crate::RefreshOptions) of this
    /// call.
    Stale,
    /// The loader ran without the cache.
    Uncached,
}

/// The source and the age of a value, without the value.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct Origin {
    pub(crate) source: Source,
    pub(crate) age: Duration,
}

impl Origin {
    pub(crate) const UNCACHED: Self = Self { source: Source::Uncached, age: Duration::ZERO };
    pub(crate) const LOADED: Self = Self { source: Source::Loaded, age: Duration::ZERO };

    pub(crate) fn of<T>(self, value: T) -> Cached<T> {
        Cached::new(value, self.source, self.age)
    }
}

/// A value with its source and its age.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// use hydracache::{CacheOptions, HydraCache, Source};
///
/// let cache = HydraCache::local().build();
/// cache.put("answer", 42_u8, CacheOptions::new()).await?;
/// let answer = cache.fetch::<u8>("answer").await?.expect("just put");
/// assert_eq!((answer.value, answer.source), (42, Source::Hit));
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cached<T> {
    /// The value.
    pub value: T,
    /// Where it came from.
    pub source: Source,
    /// The time since its load began; zero for a value that this call loaded.
    pub age: Duration,
}

impl<T> Cached<T> {
    pub(crate) fn new(value: T, source: Source, age: Duration) -> Self {
        Self { value, source, age }
    }
}

/// Marks a value as just loaded. The body of an annotated function that returns `Cached<T>` uses it.
impl<T> From<T> for Cached<T> {
    fn from(value: T) -> Self {
        Self::new(value, Source::Loaded, Duration::ZERO)
    }
}
