//! [`Loader`]: cached functions that can be called by name, with serialized arguments.

use std::any::TypeId;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::LazyLock;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::base::error::{CacheResult, Error, ErrorKind};
use crate::functions::descriptors::call_site::CallSite;
use crate::functions::runtime::Runtime;
use crate::functions::submitted::sorted;
use crate::problem::{Finding, finding};
use crate::sharing::cluster::PeerValue;

/// The future of a load that was started by name.
#[doc(hidden)]
pub type Loading = Pin<Box<dyn Future<Output = CacheResult<PeerValue>> + Send>>;

/// Describes a function with `loader`. It can be called by name, also from another process.
///
/// A call sends only the arguments that are part of the key. The other arguments come from
/// [`RuntimeBuilder::provide`](crate::RuntimeBuilder::provide).
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as registry; }
/// use hydracache::registry::Registry;
///
/// for loader in Registry::of_this_program().loaders() {
///     println!("{}({})", loader.name(), loader.arguments().join(", "));
/// }
/// ```
pub struct Loader {
    site: &'static CallSite,
    arguments: &'static [&'static str],
    needs: &'static [Need],
    begin: fn(&Runtime, &[u8]) -> CacheResult<Loading>,
}

inventory::collect!(Loader);

/// All loaders, sorted by name. Cached, because each call by name searches them.
static LOADERS: LazyLock<Vec<&'static Loader>> =
    LazyLock::new(|| sorted(|loader: &Loader| (loader.name(), loader.version())));

pub(crate) fn loaders() -> &'static [&'static Loader] {
    &LOADERS
}

/// The type of an instance that a loader needs from [`provide`](crate::RuntimeBuilder::provide).
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct Need {
    id: fn() -> TypeId,
    name: fn() -> &'static str,
}

impl Need {
    /// An instance of type `T`.
    pub const fn of<T: ?Sized + 'static>() -> Self {
        Self { id: TypeId::of::<T>, name: std::any::type_name::<T> }
    }
}

impl fmt::Debug for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str((self.name)())
    }
}

impl Loader {
    #[doc(hidden)]
    pub const fn new(
        site: &'static CallSite,
        arguments: &'static [&'static str],
        needs: &'static [Need],
        begin: fn(&Runtime, &[u8]) -> CacheResult<Loading>,
    ) -> Self {
        Self { site, arguments, needs, begin }
    }

    /// The function.
    pub fn function(&self) -> &'static CallSite {
        self.site
    }

    /// The name to call it by.
    pub fn name(&self) -> &'static str {
        self.site.name()
    }

    /// The version of the function. Arguments and values of other versions are rejected.
    pub fn version(&self) -> u32 {
        self.site.version()
    }

    /// The names of the arguments that a call must send, in order.
    pub fn arguments(&self) -> &'static [&'static str] {
        self.arguments
    }

    /// The types that must be [provided](crate::RuntimeBuilder::provide).
    pub fn needs(&self) -> impl ExactSizeIterator<Item = &'static str> + use<> {
        self.needs.iter().map(|need| (need.name)())
    }

    /// Deserializes the arguments, takes the instances from the runtime, and returns the call as a future.
    pub(crate) fn begin(&self, runtime: &Runtime, arguments: &[u8]) -> CacheResult<Loading> {
        (self.begin)(runtime, arguments)
    }

    /// A finding for each instance that is not provided.
    pub(in crate::functions) fn missing(&self, runtime: &Runtime) -> impl Iterator<Item = Finding> {
        let needs = self.needs.iter().filter(|need| !runtime.provides((need.id)()));
        needs.map(|need| missing_instance(self.site, (need.name)()))
    }
}

impl fmt::Debug for Loader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Loader")
            .field("function", self.site)
            .field("arguments", &self.arguments)
            .field("needs", &self.needs)
            .finish_non_exhaustive()
    }
}

fn missing_instance(site: &CallSite, what: &str) -> Finding {
    finding!(
        "the loader {site} needs an instance of `{what}`",
        fix = "add `.provide(Arc::new(..))` with one to the runtime builder"
    )
}

/// The message for a call of a loader whose runtime has no instance of the type `what`.
pub(crate) fn not_provided(site: &CallSite, what: &str) -> String {
    missing_instance(site, what).to_string()
}

/// Serializes arguments or a value (with postcard).
pub(crate) fn encode(name: &str, what: &str, value: &impl Serialize) -> CacheResult<Bytes> {
    let bytes = postcard::to_vec(value);
    bytes.map(Bytes::from).map_err(|error| {
        Error::new(ErrorKind::Encode, format!("loader `{name}`: {what} cannot be serialized: {error}"))
    })
}

/// Deserializes a value. Fails if bytes are left over: postcard stores no types, so that is a sign of another
/// type.
pub(crate) fn decode<T: DeserializeOwned>(name: &str, what: &str, bytes: &[u8]) -> CacheResult<T> {
    let (value, rest) = decode_first(name, format_args!("{what}"), bytes)?;
    no_rest(name, what, rest)?;
    Ok(value)
}

/// Deserializes the first value. Also returns the remaining bytes.
pub(crate) fn decode_first<'a, T: DeserializeOwned>(
    name: &str,
    what: fmt::Arguments<'_>,
    bytes: &'a [u8],
) -> CacheResult<(T, &'a [u8])> {
    postcard::take_from_bytes(bytes).map_err(|error| {
        let ty = std::any::type_name::<T>();
        let message = format!("loader `{name}`: {what} cannot be deserialized as `{ty}`: {error:?}");
        Error::new(ErrorKind::Decode, message)
    })
}

/// Fails if bytes are left over.
pub(crate) fn no_rest(name: &str, what: &str, rest: &[u8]) -> CacheResult<()> {
    if rest.is_empty() {
        return Ok(());
    }
    let message = format!("loader `{name}`: {} bytes are left over after {what}", rest.len());
    Err(Error::new(ErrorKind::Decode, message))
}
