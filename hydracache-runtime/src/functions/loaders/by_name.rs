//! Calls a function with `loader` by its name.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::loader::{Loader, Loading, decode, encode, loaders};
use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::functions::registry::Registry;
use crate::functions::runtime::Runtime;

/// # Call functions by name
///
/// These methods need the `sharing` feature.
impl Registry {
    /// All functions with `loader`, sorted by name.
    pub fn loaders(&self) -> impl ExactSizeIterator<Item = &'static Loader> + use<> {
        loaders().iter().copied()
    }

    /// The loader with this name. If there are several versions, the highest one.
    pub fn loader(&self, name: &str) -> Option<&'static Loader> {
        self.loaders().filter(|loader| loader.name() == name).last()
    }

    /// Calls a function with `loader` by its name. Behaves like a direct call: it returns the cached value,
    /// or shares one load with other callers.
    ///
    /// `arguments` is a tuple of the arguments that are part of the key, in their order. A single argument
    /// needs no tuple. Arguments and value are serialized with postcard. All other arguments come from
    /// [`provide`](crate::RuntimeBuilder::provide).
    ///
    /// # Errors
    ///
    /// - [`NoLoader`](ErrorKind::NoLoader) if there is no loader with this name.
    /// - [`Encode`](ErrorKind::Encode) or [`Decode`](ErrorKind::Decode) if the types of the arguments or of
    ///   the value are wrong.
    /// - [`Configuration`](ErrorKind::Configuration) if an instance was not provided.
    /// - [`Load`](ErrorKind::Load) if the function fails. Its error is the source.
    ///
    /// # Cancel safety
    ///
    /// As a direct call of the function.
    pub async fn load<V: DeserializeOwned>(&self, name: &str, arguments: impl Serialize) -> CacheResult<V> {
        let encoded = encode(name, "arguments", &arguments)?;
        // The version of an unknown name does not matter, because `load_encoded` returns an error for it.
        let version = self.loader(name).map_or(0, Loader::version);
        let value = self.load_encoded(name, version, &encoded).await?;
        decode(name, "the value", &value)
    }

    /// As [`load`](Self::load), with serialized arguments of this version of the function. Returns the
    /// serialized value.
    ///
    /// # Errors
    ///
    /// As [`load`](Self::load).
    pub async fn load_encoded(&self, name: &str, version: u32, arguments: &[u8]) -> CacheResult<Bytes> {
        let (runtime, loading) = self.begin_load(name, version, arguments)?;
        runtime.scope(loading).await.map(|loaded| loaded.value().clone())
    }

    /// Starts a loader. Poll the future in a scope of the runtime.
    pub(super) fn begin_load(
        &self,
        name: &str,
        version: u32,
        arguments: &[u8],
    ) -> CacheResult<(Runtime, Loading)> {
        let mut matching =
            self.loaders().filter(|loader| loader.name() == name && loader.version() == version);
        let Some(loader) = matching.next() else {
            return Err(no_loader(name, version, self.loaders()));
        };
        if matching.next().is_some() {
            let message = format!("several loaders are called `{name}`; give each of them its own `name`");
            return Err(Error::new(ErrorKind::NoLoader, message));
        }
        let runtime = self.runtime();
        let loading = loader.begin(&runtime, arguments)?;
        Ok((runtime, loading))
    }
}

/// The error for an unknown loader. Lists the known ones.
fn no_loader(name: &str, version: u32, known: impl Iterator<Item = &'static Loader>) -> Error {
    let known: Vec<_> =
        known.map(|loader| format!("`{}` (version {})", loader.name(), loader.version())).collect();
    let known = match known.len() {
        0 => "the program has no loaders; add `loader` to the attribute of the function".to_owned(),
        _ => format!("known loaders: {}", known.join(", ")),
    };
    Error::new(ErrorKind::NoLoader, format!("there is no loader `{name}` with version {version}; {known}"))
}
