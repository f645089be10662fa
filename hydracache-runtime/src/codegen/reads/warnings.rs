//! Reports why a call cannot use a cache.

use hydracache_memoize::__memoize::note_cached_read;

use super::locate::with;
use crate::base::error::{Error, ErrorKind};
use crate::codegen::connection::connection_types::ConnectionType;
use crate::codegen::connection::reports::report_restricted_read;
use crate::event::Count;
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::functions::runtime::{with_function, with_problems};
use crate::problem::ProblemKind;

/// Reports why a call with a connection of this type bypasses the cache.
#[cold]
pub(in crate::codegen) fn report_connection(site: &'static CallSite, name: &'static str) {
    if ConnectionType::of(name) == ConnectionType::Restricted {
        report_restricted_read(site, name);
    } else {
        warn_of(site, ProblemKind::MayBeTransaction, &format_args!("its `{name}` may be in a transaction"));
    }
}

/// Reports a problem of a call that does not know its cache yet. The problem goes to the cache that the
/// runtime has for the function, or else to the runtime itself.
#[cold]
pub(in crate::codegen) fn warn_of(site: &'static CallSite, kind: ProblemKind, why: &dyn std::fmt::Display) {
    let is_reported = with(site, None, |function| {
        let Some(function) = function else { return false };
        function.ops().report_problem(kind, why);
        true
    });
    if is_reported {
        return;
    }
    let new_problem = with_problems(|all| all.add(kind, site.name(), &format_args!("{why}, in {site}")));
    if let Some(problem) = new_problem {
        tracing::warn!(function = site.name(), "{problem}");
    }
}

/// Counts the bypass of a function that has no cache, and logs the first one.
#[cold]
pub(super) fn bypass_without_cache(site: &'static CallSite) {
    note_cached_read();
    with_function(site, |state| {
        if let Some(state) = state {
            state.counters().increment(Count::Bypassed);
        }
    });
    // Each call gets here, so the message is built only if it is printed.
    let why = std::fmt::from_fn(|f| write!(f, "{}", no_cache(site)));
    if let Some(problem) = with_problems(|all| all.add(ProblemKind::NoCache, site.name(), &why)) {
        tracing::error!("{problem}. Further cases are not logged");
    }
}

/// The error that says why the current runtime has no cache for a function.
pub(in crate::codegen) fn no_cache(site: &'static CallSite) -> Error {
    Error::new(
        ErrorKind::Configuration,
        match site.cache() {
            CacheChoice::Named(name) => format!(
                "{site} uses the cache `{name}`, which the current runtime does not have; add `.named(\"{name}\", cache)`"
            ),
            _ => format!(
                "{site} is in a library that was loaded after the first annotated call, so the current runtime does not \
                 know it; load the library earlier"
            ),
        },
    )
}
