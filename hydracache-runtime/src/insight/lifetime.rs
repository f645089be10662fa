//! How long the entries of a function live, for the reports about it and about its keys.

use std::time::Duration;

use serde::Serialize;

use super::numbers::whole_millis;
use super::rows::subject::Subject;
use super::watched::WatchedCaches;
use crate::functions::descriptors::call_site::CallSite;

/// The time to live that a function's new entries get.
#[derive(Debug, Default, Serialize)]
pub(crate) struct TimeToLive {
    /// `None` if there is none, or if each load computes it.
    pub(crate) ttl_ms: Option<u64>,
    /// `setting`, `attribute` or `cache`.
    ttl_from: Option<&'static str>,
}

impl TimeToLive {
    /// The time to live of a function. The configuration overrides the attribute, and that the cache.
    pub(crate) fn of(subject: &Subject, caches: &WatchedCaches) -> Self {
        let configured = subject.state().and_then(|state| state.configured_ttl());
        let (ttl, from) = match (configured, subject.site()) {
            (Some(configured), _) => (Some(configured), "setting"),
            (None, Some(site)) if site.ttl().is_some() => (site.time_to_live().literal(), "attribute"),
            (None, _) => {
                let known = subject.cache.as_deref().and_then(|name| caches.get(name));
                (known.and_then(|known| known.cache.engine.config().default_ttl), "cache")
            }
        };
        Self { ttl_ms: finite_millis(ttl), ttl_from: Some(from) }
    }
}

/// `None` for a time without a limit.
pub(crate) fn finite_millis(ttl: Option<Duration>) -> Option<u64> {
    ttl.filter(|ttl| *ttl != Duration::MAX).map(whole_millis)
}

/// Whether calls get the stale value while a new one is loaded. The load policy would lack a computed window.
pub(crate) fn refreshes_in_background(site: &CallSite) -> bool {
    site.settings().iter().any(|(name, _)| *name == "stale_while_revalidate")
}
