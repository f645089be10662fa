//! Mistakes in the annotated functions, for which a runtime is refused.

use super::{FUNCTIONS, name_collisions};
use crate::cache::HydraCache;
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::functions::descriptors::module_defaults;
use crate::functions::descriptors::own_size::OwnSize;
use crate::problem::{Finding, finding};

/// All problems of the annotated functions with the given caches. `names` are the named caches.
pub(in crate::functions) fn problems(
    cache_of: impl Fn(&CallSite) -> Option<HydraCache>,
    names: &[&str],
) -> Vec<Finding> {
    let mut problems: Vec<_> = module_defaults::problems().collect();
    problems.extend(name_collisions::problems(&FUNCTIONS));
    for site in FUNCTIONS.iter().copied() {
        if site.name().is_empty() {
            let file = site.file();
            let line = site.line();
            problems.push(finding!("the function at {file}:{line} has an empty `name`"));
        }
        if cache_of(site).is_none() {
            problems.extend(unknown_cache(site, names));
        }
    }
    problems
}

/// The problem of a function whose values are counted in bytes, but cannot be measured.
pub(in crate::functions) fn missing_weight(
    site: &CallSite,
    size: &OwnSize,
    cache: Option<&HydraCache>,
) -> Option<Finding> {
    if !site.says_memory_only() || site.has_weight() {
        return None;
    }
    // The size of the function replaces that of its cache.
    let bounded = match (size.is_in_bytes(), cache) {
        (Some(true), _) => "it".to_owned(),
        (None, Some(cache)) if cache.engine.config().in_bytes => format!("its cache `{}`", cache.name()),
        _ => return None,
    };
    Some(finding!(
        "{site} is `memory_only`, but {bounded} is bounded in bytes and cannot measure the values",
        fix = "add a `weight` to the attribute"
    ))
}

/// The problem of a function whose named cache does not exist.
fn unknown_cache(site: &CallSite, names: &[&str]) -> Option<Finding> {
    let CacheChoice::Named(name) = site.cache() else { return None };
    let known = match names {
        [] => "the runtime has no named caches".to_owned(),
        names => format!("the runtime only has {}", names.join(", ")),
    };
    Some(finding!(
        "{site} uses the cache `{name}`, but {known}",
        fix = "add `.named(\"{name}\", cache)` to the runtime builder"
    ))
}
