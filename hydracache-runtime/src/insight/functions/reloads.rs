//! [`ReloadCheck`]: how often a reload brings the same value again. That tells whether a time to live is too
//! short, or a tag too wide.
//!
//! Somebody must look: values are compared from the first request on, until ten minutes after the last one.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use serde::Serialize;
use smol_str::SmolStr;

use crate::base::sync::PlainMutex;
use crate::engine::Engine;
use crate::functions::descriptors::call_site::{CacheChoice, CallSite};
use crate::observe::observe;

/// The comparison stops this long after the last request.
const ATTENTION: Duration = Duration::from_secs(600);

/// How many values are remembered. When there are more, all are forgotten.
const KNOWN: usize = 20_000;

const NO_SERDE: &str = "that needs a value with both `Serialize` and `Deserialize`";

/// The comparison for one cache.
#[derive(Debug, Default)]
pub(crate) struct ReloadCheck(PlainMutex<Option<Comparison>>);

#[derive(Debug)]
struct Comparison {
    /// A hash of the latest value of each key, by the hash of the key.
    values: HashMap<u64, u64>,
    by_namespace: HashMap<SmolStr, Compared>,
    looked_at: Instant,
}

/// How many reloads of a function were compared, and how many of them brought the same value again.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Compared {
    pub(crate) sampled: u64,
    pub(crate) unchanged: u64,
    /// A value could not be encoded. For a generic function, nothing else tells that.
    has_unencodable: bool,
}

/// The result for one function.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct ReloadReport {
    sampled: u64,
    unchanged: u64,
    /// Why no reload is compared, however many there are. The text follows a "because".
    #[serde(skip_serializing_if = "Option::is_none")]
    not_compared: Option<&'static str>,
}

impl ReloadReport {
    /// Adds the reason for `not_compared` that the declaration of the function gives, if any.
    pub(super) fn with_reason_of(self, site: Option<&CallSite>) -> Self {
        let reason = match site {
            Some(site) if site.cache() == CacheChoice::Expression => {
                "the function chooses its cache on each call"
            }
            Some(site) if site.says_memory_only() => "the function has `memory_only`",
            Some(site) if site.is_memory_only() => NO_SERDE,
            _ => return self,
        };
        Self { not_compared: Some(reason), ..self }
    }
}

impl Comparison {
    /// Asks the cache to record the entries that it stores from now on.
    fn start(engine: &Engine) -> Self {
        observe(engine).reloads.want(true);
        Self { values: HashMap::new(), by_namespace: HashMap::new(), looked_at: Instant::now() }
    }
}

impl ReloadCheck {
    /// The result for a namespace. The first call starts the comparison.
    pub(crate) fn report(&self, engine: &Engine, namespace: &str) -> ReloadReport {
        let mut comparison = self.0.lock();
        let comparison = comparison.get_or_insert_with(|| Comparison::start(engine));
        comparison.looked_at = Instant::now();
        let Compared { sampled, unchanged, has_unencodable } =
            comparison.by_namespace.get(namespace).copied().unwrap_or_default();
        let not_compared = if has_unencodable && sampled == 0 { Some(NO_SERDE) } else { None };
        ReloadReport { sampled, unchanged, not_compared }
    }

    /// What a running comparison has found for a namespace. Comparing hashes each stored value, so a health
    /// probe must neither start nor prolong it.
    pub(crate) fn so_far(&self, namespace: &str) -> Option<Compared> {
        self.0.lock().as_ref()?.by_namespace.get(namespace).copied()
    }

    /// Compares the values that were stored since the last call. Called a few times per second.
    pub(crate) fn advance(&self, engine: &Engine) {
        let mut comparison = self.0.lock();
        let Some(running) = comparison.as_mut() else { return };
        if running.looked_at.elapsed() > ATTENTION {
            observe(engine).reloads.want(false);
            *comparison = None;
            return;
        }
        for (key, entry) in observe(engine).reloads.take() {
            let namespace = entry.tags.namespace_name();
            let Some(value) = entry.stored.value_hash(crate::sharing::codec(engine)) else {
                // A cached error has no value.
                if entry.stored.value().is_some() {
                    running.by_namespace.entry(namespace.into()).or_default().has_unencodable = true;
                }
                continue;
            };
            if running.values.len() == KNOWN {
                running.values.clear();
            }
            let before = running.values.insert(key.as_ref().hash(), value);
            // The first value of a key is no reload.
            if let Some(before) = before {
                let compared = running.by_namespace.entry(namespace.into()).or_default();
                compared.sampled += 1;
                compared.unchanged += u64::from(before == value);
            }
        }
    }

    /// Whether values are compared.
    pub(crate) fn is_running(&self) -> bool {
        self.0.lock().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cache::HydraCache;
    use crate::entry::options::CacheOptions;

    #[test]
    fn equal_values_are_counted_from_the_first_request_on() {
        let (cache, check) = (HydraCache::local().build(), ReloadCheck::default());
        let users = cache.typed::<String>("users");
        let put = |id: &str, name: &str| users.put(id, name.to_owned(), CacheOptions::new()).fire();
        put("1", "Ada");
        check.advance(&cache.engine);
        assert!(check.so_far("users").is_none() && !check.is_running());
        let report = || check.report(&cache.engine, "users");
        assert_eq!((report().sampled, check.is_running()), (0, true));
        for (id, name) in [("1", "Ada"), ("2", "Bob"), ("1", "Ada"), ("2", "Eve"), ("1", "Ada")] {
            put(id, name);
            check.advance(&cache.engine);
        }
        assert_eq!((report().sampled, report().unchanged), (3, 2));
    }
}
