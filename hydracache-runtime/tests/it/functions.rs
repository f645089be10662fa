//! Annotated functions, expanded manually as an attribute would.

use std::future::Future;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    self, Description, ErrorCloner, Facts, Fallible, KeyBuf, Lookup, Submitted, ValueFormat, inventory,
};
use hydracache_runtime::{CacheOptions, CallSite};

/// A function of that name and version, which returns numbers.
const fn function(name: &'static str, version: u32) -> CallSite {
    CallSite::new(Facts {
        name,
        version,
        key: "{id}",
        tags: &["users", "user:{id}"],
        arguments: &["id"],
        value_type: Some(std::any::type_name::<u32>),
        ..Facts::of("hydracache-it", module_path!()).with_ttl("5m", 300_000_000_000)
    })
}

pub(crate) static USERS: CallSite = function("it.users", 0);
pub(crate) static USERS_1: CallSite = function("it.users", 1);
pub(crate) static NEVER_CALLED: CallSite = function("it.never_called", 0);
/// Its name contains what separates segments.
pub(crate) static ODD: CallSite = function("it:odd%", 0);
/// It is not submitted, as if it had been linked in too late.
pub(crate) static UNKNOWN: CallSite = function("it.unknown", 0);

inventory::submit! { Submitted(&USERS_1) }
inventory::submit! { Submitted(&USERS) }
inventory::submit! { Submitted(&ODD) }
inventory::submit! { Submitted(&NEVER_CALLED) }

pub(crate) fn write_key((site, id): (&'static CallSite, &str), key: &mut KeyBuf) {
    key.push_raw(site.prefix());
    key.push_segment(id);
}

/// The cached value of a call.
pub(crate) fn look(site: &'static CallSite, id: &str) -> Option<u32> {
    let error_cloner = codegen::ErrorProbe::<std::convert::Infallible>::new().error_cloner();
    let entries = codegen::entries(Description::<codegen::Plain<u32>>::new(
        site,
        ValueFormat::encodable(),
        error_cloner,
    ));
    match entries.look(write_key, (site, id)) {
        Lookup::Hit(value) => Some(value),
        Lookup::Miss(_) => None,
    }
}

/// Calls a function whose body is `load`.
pub(crate) async fn call<E: 'static>(
    site: &'static CallSite,
    id: &str,
    error_cloner: ErrorCloner<E>,
    load: impl Future<Output = Result<u32, E>> + Send + 'static,
) -> Result<u32, E> {
    let entries = codegen::entries(Description::<Fallible<Result<u32, E>>>::new(
        site,
        ValueFormat::encodable(),
        error_cloner,
    ));
    match entries.look(write_key, (site, id)) {
        Lookup::Hit(result) => result,
        Lookup::Miss(miss) => {
            codegen::Outlives.run(miss, CacheOptions::new().tag("users").adopt(), || load).await
        }
    }
}
