//! [`TypedCache`], a view of a cache for one value type and one namespace.

// rustdoc lists the methods in the order of these modules. The blank lines keep rustfmt from sorting them.
mod essentials;
mod load;
mod read;
mod store;

mod invalidate;

#[cfg(feature = "sharing")]
mod encoded;
mod events;
mod inspect;
mod shorthands;

use std::fmt;

use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::key_ops::view::CacheView;
use crate::cache::key_ops::{KeyOps, Namespace};
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::CacheOptions;
use crate::entry::refresh_options::RefreshOptions;
use crate::entry::value::{MemoryValue, ValueFormat};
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
        let counters =
            self.query.and_then(|at| Some(&self.cache.engine.tally.queries().get(at.into())?.counters));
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
                let ttl = self.cache.engine.entry_maker().resolve_ttl(options.ttl).ok()?;
                LoadPolicy::new(refresh, ttl).ok()?
            }
        };
        self.ops().found(text, &self.format, &policy, accepts)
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
