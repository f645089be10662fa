//! The methods that most programs need, which the documentation shows first.

use std::future::Future;

use serde::Serialize;

use super::HydraCache;
use crate::base::error::CacheResult;
use crate::base::platform::MaybeSend;
use crate::cache::builder::LocalBuilder;
use crate::cache::key_ops::{LoadRequest, view};
use crate::cache::typed::TypedCache;
use crate::engine::Initiator;
use crate::entry::options::CacheOptions;
use crate::entry::value::{CacheValue, ValueFormat};
use crate::event::CacheStats;
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;

/// # The essentials
impl HydraCache {
    /// A builder for a new cache. Every setting has a default.
    #[doc(alias = "builder", alias = "new")]
    pub fn local() -> LocalBuilder {
        LocalBuilder::new()
    }

    /// A view of this cache for values of type `T`. Each of its keys is prefixed with `namespace`.
    pub fn typed<T: CacheValue>(&self, namespace: impl AsRef<str>) -> TypedCache<T> {
        TypedCache::new(self.clone(), namespace.as_ref(), ValueFormat::shared())
    }

    /// Returns the cached value, or runs `loader`, stores its value and returns it (read-through).
    ///
    /// Concurrent callers of one key share one load, so an expired popular key causes a single request to the
    /// source. If that load takes much longer than usual, another caller starts a second one (hedging). The
    /// first value that arrives is stored. See [`wait_timeout`](crate::RefreshOptions::wait_timeout).
    ///
    /// # Errors
    ///
    /// - [`Load`](crate::ErrorKind::Load) if the loader fails. Its error is the
    ///   [`source`](std::error::Error::source).
    /// - [`LoadCycle`](crate::ErrorKind::LoadCycle) if the loader needs its own key without end.
    /// - Invalid options and [`KeyTooLong`](crate::ErrorKind::KeyTooLong), before the loader runs.
    ///
    /// # Cancel safety
    ///
    /// If the caller is dropped, so is its load, and one of the waiting callers runs its own loader. With
    /// [`CacheOptions::adopt`], the load continues in the background instead.
    pub async fn get_or_load<T, E, F, Fut>(
        &self,
        key: impl AsRef<str>,
        options: CacheOptions,
        loader: F,
    ) -> CacheResult<T>
    where
        T: CacheValue,
        E: Into<Box<dyn std::error::Error + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + MaybeSend + 'static,
    {
        if let Some(value) = view::in_hot_cache::<T, _>(self, key.as_ref()) {
            return Ok(value);
        }
        let started = view::start(self, key.as_ref(), &LoadRequest::new(&options))?;
        started.or_load(loader).await
    }

    /// Returns a clone of the value. `None` if the key is missing, expired or invalidated.
    ///
    /// Never loads. Waits only for a [second tier](crate::LocalBuilder::tier), if the value is not in memory.
    ///
    /// ```
    /// # use hydracache_runtime::{CacheOptions, HydraCache};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> hydracache_runtime::CacheResult<()> {
    /// let cache = HydraCache::local().build();
    /// cache.put("visits", 3_u64, CacheOptions::new()).await?;
    /// assert_eq!(cache.get::<u64>("visits").await?, Some(3));
    /// assert_eq!(cache.get::<u64>("orders").await?, None);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`TypeMismatch`](crate::ErrorKind::TypeMismatch) if the key holds a value of another type.
    /// [`KeyTooLong`](crate::ErrorKind::KeyTooLong).
    pub async fn get<T: CacheValue>(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        let ops = self.ops();
        let format = ValueFormat::shared();
        if let Some(value) = ops.in_hot_cache(key.as_ref(), &format) {
            return Ok(Some(value));
        }
        match ops.get_in_store(key.as_ref(), &format, |_, value: &T| value.clone())? {
            Some(value) => Ok(Some(value)),
            None => Ok(ops.get_from_tier(key.as_ref(), &format).await?.map(|found| found.value)),
        }
    }

    /// Stores a value. Loads of the key that are still running will not overwrite it.
    ///
    /// Use it for a value that is current now. For a value that was read from the source earlier, use
    /// [`fill_token`](Self::fill_token) and [`fill`](Self::fill).
    ///
    /// With a [second tier](crate::LocalBuilder::tier), other processes can read the new value there. It
    /// counts as written when the awaited receipt returns.
    ///
    /// ```
    /// # use hydracache_runtime::{CacheOptions, HydraCache};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> hydracache_runtime::CacheResult<()> {
    /// use std::time::Duration;
    ///
    /// let cache = HydraCache::local().build();
    /// let options = CacheOptions::new().ttl(Duration::from_secs(60)).tag("user:42");
    /// cache.put("name:42", "Ada".to_owned(), options).await?;
    /// assert_eq!(cache.get::<String>("name:42").await?.as_deref(), Some("Ada"));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// Other processes drop their copies of the key, as after an invalidation. So store a value that you have
    /// only read with [`get_or_load`](Self::get_or_load) or [`fill`](Self::fill): two replicas that `put`
    /// after each miss keep removing each other's values.
    ///
    /// # Errors
    ///
    /// Invalid options, [`KeyTooLong`](crate::ErrorKind::KeyTooLong), or
    /// [`TooLarge`](crate::ErrorKind::TooLarge) in a cache bounded in bytes. After such an error the key is
    /// removed, because the previous value is outdated. [`NotConfirmed`](crate::ErrorKind::NotConfirmed) if
    /// other processes could not be told.
    #[doc(alias = "insert", alias = "set")]
    pub fn put<T: Serialize + Clone + Send + Sync + 'static>(
        &self,
        key: impl AsRef<str>,
        value: T,
        options: CacheOptions,
    ) -> WriteReceipt {
        self.ops().put(key.as_ref(), value, &ValueFormat::write_only(), &options)
    }

    /// Removes a key. Returns `true` if it held a value that a read would have returned.
    ///
    /// After a write, prefer `#[invalidates]`: this call never runs if the caller
    /// [gives up before it](WriteReceipt#cancellation).
    ///
    /// ```
    /// # use hydracache_runtime::{CacheOptions, HydraCache};
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> hydracache_runtime::CacheResult<()> {
    /// let cache = HydraCache::local().build();
    /// cache.put("visits", 3_u64, CacheOptions::new()).await?;
    /// assert!(cache.remove("visits").await?);
    /// assert!(!cache.remove("visits").await?, "it is already gone");
    /// # Ok(())
    /// # }
    /// ```
    #[track_caller]
    #[doc(alias = "delete")]
    pub fn remove(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        self.ops().remove(key.as_ref().into(), Initiator::here())
    }

    /// Invalidates every entry with this tag, in constant time. That includes the queries of each `DbCache`
    /// on this cache.
    ///
    /// Running loads with this tag will not be stored. The memory of the entries is freed later in the
    /// background.
    ///
    /// If a part of the tag is a string that may contain `:` or `%`, create the tag with
    /// [`Tag::entity`](crate::Tag::entity). An attribute with `tags = ["user:{name}"]` escapes these
    /// characters in the name, and `format!` does not.
    ///
    /// ```
    /// # async fn example() -> hydracache_runtime::CacheResult<()> {
    /// # use hydracache_runtime::{HydraCache, Tag};
    /// # let cache = HydraCache::local().build();
    /// let name = "ada:admin";
    /// cache.invalidate_tag(Tag::entity("user", name)).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// `user:*` invalidates each tag that begins with `user:`. That does not take constant time.
    ///
    /// Fails with [`TagTooLong`](crate::ErrorKind::TagTooLong) if the tag is too long.
    ///
    /// After a write, prefer `#[invalidates]`: this call never runs if the caller
    /// [gives up before it](WriteReceipt#cancellation).
    #[track_caller]
    #[doc(alias = "invalidate_entries_if")]
    pub fn invalidate_tag(&self, tag: impl AsRef<str>) -> WriteReceipt {
        self.invalidate_tags([tag.as_ref()])
    }

    /// Invalidates every entry, in constant time. The memory is freed later in the background.
    #[track_caller]
    #[doc(alias = "clear", alias = "invalidate_all")]
    pub fn flush(&self) -> WriteReceipt {
        self.engine.writer().invalidate_and_publish(&CacheInvalidation::Flush, Initiator::here())
    }

    /// The counters of this cache, including those of annotated functions that use it.
    #[doc(alias = "hit_ratio", alias = "metrics")]
    pub fn stats(&self) -> CacheStats {
        self.engine.inspector().stats()
    }
}
