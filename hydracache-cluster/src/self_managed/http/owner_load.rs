//! Functions that the owner of a key runs for others, chosen by their name.

use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use hydracache_runtime::{CacheOptions, CacheResult, Error as CacheError, PeerFunctions, Registry, Runtime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The future of a load.
pub type OwnerLoading = Pin<Box<dyn Future<Output = CacheResult<Option<OwnerLoadValue>>> + Send>>;

type OwnerLoader = Arc<dyn Fn(OwnerLoadRequest) -> OwnerLoading + Send + Sync>;

/// Says how the owner of a key can load its value: the name of a function, its arguments, and the options of
/// the entry.
///
/// ```
/// use hydracache_cluster::http::OwnerLoadDescriptor;
///
/// let load = OwnerLoadDescriptor::new("users.by-id").tag("users").arg("id", 42_u64);
/// ```
#[derive(Debug, Clone, Serialize, Deserialize)]
#[must_use = "a descriptor does nothing until it is passed on"]
pub struct OwnerLoadDescriptor {
    pub(super) loader: String,
    tags: Vec<String>,
    ttl: Option<Duration>,
    arguments: Vec<(String, Vec<u8>)>,
}

impl OwnerLoadDescriptor {
    /// A call of the function with this name, without arguments.
    pub fn new(loader: impl Into<String>) -> Self {
        Self { loader: loader.into(), tags: Vec::new(), ttl: None, arguments: Vec::new() }
    }

    /// Adds a tag to the entries, at the owner and here.
    pub fn tag(mut self, tag: impl Into<String>) -> Self {
        self.tags.push(tag.into());
        self
    }

    /// Sets the time to live of the entries (default: that of each cache).
    pub fn ttl(mut self, ttl: Duration) -> Self {
        self.ttl = Some(ttl);
        self
    }

    /// Adds an argument.
    ///
    /// # Panics
    ///
    /// If the value cannot be serialized with postcard. Numbers, strings, lists, structs and enums
    /// can.
    pub fn arg(mut self, name: impl Into<String>, value: impl Serialize) -> Self {
        let name = name.into();
        let bytes = postcard::to_vec(&value)
            .unwrap_or_else(|error| panic!("the argument `{name}` cannot be serialized: {error}"));
        self.arguments.push((name, bytes));
        self
    }

    /// The options of the entries.
    pub(super) fn cache_options(&self) -> CacheOptions {
        let options = CacheOptions::new().tags(self.tags.iter().cloned());
        match self.ttl {
            Some(ttl) => options.ttl(ttl),
            None => options,
        }
    }

    fn argument(&self, name: &str) -> CacheResult<&[u8]> {
        let found = self.arguments.iter().find(|(known, _)| known == name);
        let missing = || {
            let sent: Vec<&str> = self.arguments.iter().map(|(name, _)| &**name).collect();
            let loader = &self.loader;
            CacheError::Backend(format!(
                "the call of `{loader}` has no argument `{name}`, but: {}",
                sent.join(", ")
            ))
        };
        found.map(|(_, value)| &value[..]).ok_or_else(missing)
    }
}

/// What another member asks for.
#[derive(Debug, Clone)]
pub struct OwnerLoadRequest {
    key: String,
    load: OwnerLoadDescriptor,
}

impl OwnerLoadRequest {
    /// The key of the value.
    pub fn key(&self) -> &str {
        &self.key
    }

    /// An argument.
    ///
    /// # Errors
    ///
    /// [`Backend`](hydracache_runtime::ErrorKind::Backend) if it was not sent, or has another type.
    pub fn arg<T: DeserializeOwned>(&self, name: &str) -> CacheResult<T> {
        postcard::from_bytes(self.load.argument(name)?).map_err(|error| {
            let loader = &self.load.loader;
            let wanted = std::any::type_name::<T>();
            CacheError::Backend(format!("the argument `{name}` of `{loader}` is no `{wanted}`: {error:?}"))
        })
    }

    /// As [`arg`](Self::arg), for a number.
    ///
    /// # Errors
    ///
    /// As [`arg`](Self::arg).
    pub fn arg_u64(&self, name: &str) -> CacheResult<u64> {
        self.arg(name)
    }

    /// The options that the caller wants for the entry.
    pub fn cache_options(&self) -> CacheOptions {
        self.load.cache_options()
    }
}

/// A loaded value with the options of its entry.
#[derive(Debug, Clone)]
pub struct OwnerLoadValue {
    pub(super) value: Bytes,
    pub(super) options: CacheOptions,
}

impl OwnerLoadValue {
    /// A value as [`get_encoded`](hydracache_runtime::HydraCache::get_encoded) returns it.
    pub fn encoded(value: impl Into<Bytes>, options: CacheOptions) -> Self {
        Self { value: value.into(), options }
    }
}

/// The functions that a member runs for others. They send only names and data, never code.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use hydracache_cluster::http::{OwnerLoadRegistry, OwnerLoadValue};
/// use hydracache::{CacheOptions, HydraCache};
///
/// let registry = OwnerLoadRegistry::new().register("users.by-id", |request| async move {
///     let name = format!("user-{}", request.arg_u64("id")?);
///     let encoder = HydraCache::local().build();
///     encoder.put("name", name, CacheOptions::new()).await?;
///     let value = encoder.get_encoded("name").await?;
///     Ok(value.map(|value| OwnerLoadValue::encoded(value, request.cache_options())))
/// });
/// # drop(registry);
/// ```
#[derive(Clone, Default)]
pub struct OwnerLoadRegistry(BTreeMap<String, OwnerLoader>);

impl OwnerLoadRegistry {
    /// A registry without functions.
    pub fn new() -> Self {
        Self::default()
    }

    /// All annotated functions with `loader`, as the current [`Runtime`] runs them.
    ///
    /// A call sends the arguments that are part of the key, with their names. The others come from
    /// [`provide`](hydracache_runtime::RuntimeBuilder::provide).
    pub fn discovered() -> Self {
        let mut found = Self::new();
        for loader in Registry::of_this_program().loaders() {
            let runtime = Runtime::current();
            found = found.register(loader.name(), move |request| {
                let functions = runtime.registry();
                async move {
                    let mut arguments = Vec::new();
                    for name in loader.arguments() {
                        arguments.extend_from_slice(request.load.argument(name)?);
                    }
                    let value = functions.call(loader.name(), loader.version(), &arguments).await?;
                    Ok(Some(OwnerLoadValue::encoded(value.to_encoded(), request.cache_options())))
                }
            });
        }
        found
    }

    /// Adds a function. It replaces an earlier one with the same name. `None` means that there is no value.
    #[must_use]
    pub fn register<F>(
        mut self,
        name: impl Into<String>,
        load: impl Fn(OwnerLoadRequest) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = CacheResult<Option<OwnerLoadValue>>> + Send + 'static,
    {
        self.0.insert(name.into(), Arc::new(move |request| Box::pin(load(request))));
        self
    }

    /// Begins a load. The error lists the known names.
    pub(super) fn begin(&self, key: &str, load: OwnerLoadDescriptor) -> Result<OwnerLoading, String> {
        match self.0.get(&load.loader) {
            Some(loader) => Ok(loader(OwnerLoadRequest { key: key.to_owned(), load })),
            None => {
                let known: Vec<&str> = self.0.keys().map(String::as_str).collect();
                Err(format!("this member has no loader `{}`; it has: {}", load.loader, known.join(", ")))
            }
        }
    }
}

impl fmt::Debug for OwnerLoadRegistry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}
