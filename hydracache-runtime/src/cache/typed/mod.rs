//! [`TypedCache`], a view of a cache for one value type and one namespace.

mod events;
mod load;

use std::fmt;

use bytes::Bytes;

use crate::base::error::CacheResult;
use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::key_ops::view::{self, CacheView};
use crate::cache::key_ops::{KeyOps, Namespace};
use crate::engine::{FillToken, Initiator};
use crate::entry::cached::Cached;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::{CacheOptions, RefreshOptions};
use crate::entry::value::{CacheValue, MemoryValue, ValueFormat};
use crate::invalidation::receipt::WriteReceipt;
use crate::key::KeyBuf;
use crate::key::tag::TagVersion;

/// A view of a [`HydraCache`] with one value type. Each key is prefixed with a namespace.
///
/// The view `users` stores its key `42` under `users:42`. That is the same entry as `users:42` of the cache.
/// The namespace is escaped. The key is not, so you can pass keys from a
/// [`CacheKeyBuilder`](crate::CacheKeyBuilder).
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// use hydracache::{CacheOptions, HydraCache};
///
/// let cache = HydraCache::local().build();
/// let users = cache.typed::<String>("users");
/// users.put("42", "Ada".to_owned(), CacheOptions::new()).await?;
/// assert_eq!(cache.get::<String>("users:42").await?.as_deref(), Some("Ada"));
/// users.clear().await?;
/// assert_eq!(users.get("42").await?, None);
/// # Ok(())
/// # }
/// ```
pub struct TypedCache<T> {
    cache: HydraCache,
    format: ValueFormat<T>,
    namespace: Arc<ViewNamespace>,
    /// The database query as which reads are counted.
    pub(crate) query: Option<u8>,
}

/// The namespace of a view.
struct ViewNamespace {
    /// As it was passed, not escaped.
    name: Box<str>,
    /// The version of the escaped name.
    version: Arc<TagVersion>,
    /// The start of all keys: the escaped name and a colon.
    prefix: Box<str>,
}

impl<T> Clone for TypedCache<T> {
    fn clone(&self) -> Self {
        Self { cache: self.cache.clone(), namespace: Arc::clone(&self.namespace), ..*self }
    }
}

impl<T: MemoryValue> TypedCache<T> {
    pub(crate) fn new(cache: HydraCache, namespace: &str, format: ValueFormat<T>) -> Self {
        let mut prefix = KeyBuf::new();
        prefix.push_segment(namespace);
        let version = cache.engine.validity.namespace_version(prefix.as_str());
        prefix.push_raw(":");
        let namespace = ViewNamespace { name: namespace.into(), version, prefix: prefix.as_str().into() };
        Self { cache, format, namespace: Arc::new(namespace), query: None }
    }

    /// The operations on keys in the namespace of this view. They count for its query, if it has one.
    fn ops(&self) -> KeyOps<'_> {
        let counters = self.query.and_then(|at| Some(&self.cache.engine.queries().get(at.into())?.counters));
        KeyOps { namespace: Namespace::Version(&self.namespace.version), counters, ..self.cache.ops() }
    }

    /// The hit path of the database crate: returns the value if it is fresh and accepted, and counts a hit.
    /// `text` is the whole key. If it returns `None`, nothing is counted and the caller starts a normal read.
    #[inline]
    pub(crate) fn found(
        &self,
        text: &str,
        options: &CacheOptions,
        refresh: Option<&RefreshOptions>,
        accepts: super::key_ops::Accepts,
    ) -> Option<T> {
        let policy = match refresh {
            None => LoadPolicy::NONE,
            Some(refresh) => {
                // Invalid options are no hit. The normal read that follows returns their error.
                let ttl = self.cache.engine.resolve_ttl(options.ttl).ok()?;
                LoadPolicy::new(refresh, ttl).ok()?
            }
        };
        self.ops().found(text, &self.format, &policy, accepts)
    }

    /// The namespace, not escaped.
    pub fn namespace(&self) -> &str {
        &self.namespace.name
    }

    /// The cache behind this view.
    pub fn cache(&self) -> &HydraCache {
        &self.cache
    }

    /// The same namespace with another value type. Does not allocate.
    ///
    /// ```
    /// # use hydracache_runtime as hydracache;
    /// use hydracache::HydraCache;
    ///
    /// let names = HydraCache::local().build().typed::<String>("users");
    /// let ages = names.retyped::<u8>();
    /// assert_eq!(ages.namespace(), names.namespace());
    /// ```
    pub fn retyped<U: CacheValue>(&self) -> TypedCache<U> {
        TypedCache {
            cache: self.cache.clone(),
            format: ValueFormat::shared(),
            namespace: Arc::clone(&self.namespace),
            query: self.query,
        }
    }

    /// As [`HydraCache::get`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`].
    pub async fn get(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        let found =
            self.with_key(key.as_ref(), |ops, key| ops.get(key, &self.format, |_, value| value.clone()))?;
        if found.is_some() {
            Ok(found)
        } else {
            Ok(view::from_tier(self, key.as_ref()).await?.map(|found| found.value))
        }
    }

    /// As [`HydraCache::get_arc`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`].
    pub async fn get_arc(&self, key: impl AsRef<str>) -> CacheResult<Option<Arc<T>>> {
        let found = self.with_key(key.as_ref(), |ops, key| ops.get_arc(key, &self.format))?;
        if found.is_some() {
            Ok(found)
        } else {
            Ok(view::from_tier(self, key.as_ref()).await?.map(|found| Arc::new(found.value)))
        }
    }

    /// As [`HydraCache::peek`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`].
    pub fn peek(&self, key: impl AsRef<str>) -> CacheResult<Option<T>> {
        self.with_key(key.as_ref(), |ops, key| ops.peek(key, &self.format))
    }

    /// As [`HydraCache::fetch`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get`].
    pub async fn fetch(&self, key: impl AsRef<str>) -> CacheResult<Option<Cached<T>>> {
        let found = self.with_key(key.as_ref(), |ops, key| ops.fetch(key, &self.format))?;
        if found.is_some() {
            return Ok(found);
        }
        view::from_tier(self, key.as_ref()).await
    }

    /// As [`HydraCache::put`].
    #[doc(alias = "insert", alias = "set")]
    pub fn put(&self, key: impl AsRef<str>, value: T, options: CacheOptions) -> WriteReceipt {
        self.with_key(key.as_ref(), |ops, key| ops.put(key, value, &self.format, &options))
    }

    /// As [`HydraCache::get_encoded`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::get_encoded`].
    pub async fn get_encoded(&self, key: impl AsRef<str>) -> CacheResult<Option<Bytes>> {
        self.with_key(key.as_ref(), |ops, key| ops.get_encoded(key))
    }

    /// As [`HydraCache::put_encoded`].
    pub fn put_encoded(
        &self,
        key: impl AsRef<str>,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> WriteReceipt {
        self.with_key(key.as_ref(), |ops, key| ops.put_encoded(key, bytes.into(), &options))
    }

    /// As [`HydraCache::fill_token`].
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill_token`].
    pub fn fill_token(&self, key: impl AsRef<str>) -> CacheResult<FillToken> {
        self.with_key(key.as_ref(), |ops, key| ops.fill_token(key))
    }

    /// As [`HydraCache::fill`], for a token of this view.
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill`].
    pub fn fill(&self, token: &FillToken, value: T, options: CacheOptions) -> CacheResult<bool> {
        self.ops().fill(token, value, &self.format, &options)
    }

    /// As [`HydraCache::fill_encoded`], for a token of this view.
    ///
    /// # Errors
    ///
    /// As [`HydraCache::fill_encoded`].
    pub fn fill_encoded(
        &self,
        token: &FillToken,
        bytes: impl Into<Bytes>,
        options: CacheOptions,
    ) -> CacheResult<bool> {
        self.ops().fill_encoded(token, bytes.into(), &options)
    }

    /// As [`HydraCache::contains_key`].
    pub async fn contains_key(&self, key: impl AsRef<str>) -> bool {
        self.with_key(key.as_ref(), |ops, key| ops.contains(key))
            || view::from_tier(self, key.as_ref()).await.is_ok_and(|found| found.is_some())
    }

    /// As [`HydraCache::remove`].
    #[track_caller]
    #[doc(alias = "delete")]
    pub fn remove(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(key.as_ref(), |ops, key| ops.remove(key.into(), by))
    }

    /// Same as [`remove`](Self::remove).
    #[track_caller]
    #[doc(alias = "invalidate", alias = "evict")]
    pub fn invalidate_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        self.remove(key)
    }

    /// As [`HydraCache::expire_key`].
    #[track_caller]
    pub fn expire_key(&self, key: impl AsRef<str>) -> WriteReceipt<bool> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(key.as_ref(), |ops, key| ops.expire(key.into(), by))
    }

    /// As [`HydraCache::invalidate_tag`]. Tags are shared by all views of a cache, so this affects the whole
    /// cache.
    #[track_caller]
    pub fn invalidate_tag(&self, tag: impl AsRef<str>) -> WriteReceipt {
        self.cache.invalidate_tag(tag)
    }

    /// As [`HydraCache::invalidate_tags`]. This affects the whole cache, too.
    #[track_caller]
    pub fn invalidate_tags<I>(&self, tags: I) -> WriteReceipt
    where
        I: IntoIterator,
        I::Item: AsRef<str>,
    {
        self.cache.invalidate_tags(tags)
    }

    /// As [`HydraCache::invalidate_prefix`], within the view.
    #[track_caller]
    pub fn invalidate_prefix(&self, prefix: impl AsRef<str>) -> WriteReceipt<u64> {
        // The place of the caller is read outside the closure, which `#[track_caller]` does not reach.
        let by = Initiator::here();
        self.with_key(prefix.as_ref(), |_, text| self.cache.invalidate_prefix_by(text, by))
    }

    /// Invalidates every entry of the view, in constant time.
    #[track_caller]
    #[doc(alias = "invalidate_all")]
    pub fn clear(&self) -> WriteReceipt {
        self.cache.invalidate_namespace(self.namespace())
    }
}

impl<T: MemoryValue> CacheView<T> for TypedCache<T> {
    fn format(&self) -> ValueFormat<T> {
        self.format
    }

    fn key_ops(&self) -> KeyOps<'_> {
        self.ops()
    }

    fn with_key<R>(&self, key: &str, work: impl FnOnce(KeyOps<'_>, &str) -> R) -> R {
        let mut text = KeyBuf::new();
        text.push_raw(&self.namespace.prefix);
        text.push_raw(key);
        work(self.ops(), text.as_str())
    }
}

impl<T> fmt::Debug for TypedCache<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TypedCache")
            .field("cache", &self.cache)
            .field("namespace", &self.namespace.name)
            .field("values", &self.format)
            .finish_non_exhaustive()
    }
}
