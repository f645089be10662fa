//! Operations on all entries of an annotated function.

use crate::base::sync::Arc;
use crate::cache::HydraCache;
use crate::cache::pending_invalidation::PendingInvalidation;
use crate::codegen::reads::locate::with;
use crate::codegen::reads::warnings::no_cache;
use crate::engine::Initiator;
use crate::event::CacheStats;
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::functions::runtime::{Runtime, with_function};
use crate::invalidation::CacheInvalidation;
use crate::invalidation::receipt::WriteReceipt;

/// Invalidates all entries of a function in constant time, those of all its generic types included.
#[track_caller]
pub fn clear(site: &'static CallSite, cache: Option<&HydraCache>) -> WriteReceipt {
    let by = Initiator::here();
    with(site, cache, |function| match function {
        Some(function) => function.engine.writer().clear(site.escaped_namespace(), by),
        None => WriteReceipt::new(Err(no_cache(site))),
    })
}

/// The invalidation of all entries of a function.
pub fn pending_all(site: &'static CallSite, cache: Option<&HydraCache>) -> PendingInvalidation {
    pending_of(site, cache, || CacheInvalidation::Namespace(site.escaped_namespace().to_owned()))
}

/// Gives `pending_all` to the handles that do not choose their cache by an expression.
pub trait AllEntries: Sized {
    /// The invalidation of all entries of the function.
    fn pending_all(self, site: &'static CallSite) -> PendingInvalidation {
        pending_all(site, None)
    }
}

impl<H> AllEntries for H {}

/// An invalidation in the cache of a function.
pub(in crate::codegen) fn pending_of(
    site: &'static CallSite,
    cache: Option<&HydraCache>,
    what: impl FnOnce() -> CacheInvalidation,
) -> PendingInvalidation {
    with(site, cache, |function| {
        let pending = function.map(|function| (Arc::clone(function.engine), what()));
        PendingInvalidation::new(pending.ok_or_else(|| no_cache(site)))
    })
}

/// The counters of a function in the current runtime.
pub fn stats(site: &'static CallSite) -> CacheStats {
    let mut stats = CacheStats::default();
    with_function(site, |state| {
        if let Some(state) = state {
            state.counters().add_to(&mut stats);
        }
    });
    stats
}

/// The invalidation of all entries of a function, in whichever cache an expression may choose for it.
pub fn pending_any_entry(site: &'static CallSite) -> PendingInvalidation {
    if site.cache() != CacheChoice::Expression {
        return pending_all(site, None);
    }
    let runtime = Runtime::current();
    let chosen = with_function(site, |state| state?.expression_caches.clone());
    // A cache that is first used during the write takes over its hiding and its pause from the default cache.
    PendingInvalidation::of_function(site.escaped_namespace(), runtime.default_cache(), chosen)
}
