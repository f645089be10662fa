//! The copies of remote values in the local cache, and their limits.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hydracache_runtime::db_support::apply_from_elsewhere;
use hydracache_runtime::{CacheInvalidation, CacheOptions, HydraCache};

/// Limits for the copies of values that other members own. By default, all are kept like own values.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[must_use = "a policy does nothing until it is passed on"]
pub struct HotRemoteCachePolicy {
    is_enabled: bool,
    ttl: Option<Duration>,
    max_entries: Option<usize>,
}

impl Default for HotRemoteCachePolicy {
    fn default() -> Self {
        Self { is_enabled: true, ttl: None, max_entries: None }
    }
}

impl HotRemoteCachePolicy {
    /// Keeps copies without extra limits.
    pub fn new() -> Self {
        Self::default()
    }

    /// Keeps no copies.
    pub fn disabled() -> Self {
        Self { is_enabled: false, ..Self::default() }
    }

    /// Sets the time to live of copies (default: that of the options).
    pub fn ttl(mut self, ttl: Duration) -> Self {
        self.ttl = Some(ttl);
        self
    }

    /// Sets the number of copies (default: the capacity of the cache). Any more replace the oldest.
    pub fn max_entries(mut self, entries: usize) -> Self {
        self.max_entries = Some(entries);
        self
    }

    /// Keeps no copies from now on.
    pub fn without_hydration(mut self) -> Self {
        self.is_enabled = false;
        self
    }
}

/// The state of the copies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct HotRemoteCacheDiagnostics {
    /// Whether copies are kept.
    pub enabled: bool,
    /// The limit for copies.
    pub max_entries: Option<usize>,
    /// Copies that count towards the limit. Some may have expired.
    pub tracked_entries: usize,
    /// Values that were returned, but not kept.
    pub skipped_hydrations: u64,
    /// Copies that were removed because there were too many.
    pub pressure_evictions: u64,
}

/// The copies in one cache.
#[derive(Debug, Default)]
pub(super) struct Copies {
    pub(super) policy: HotRemoteCachePolicy,
    kept: Mutex<Kept>,
}

/// Keys by their age.
#[derive(Debug, Default)]
struct Kept {
    last: u64,
    by_key: HashMap<String, u64>,
    by_age: BTreeMap<u64, String>,
    skipped: u64,
    evicted: u64,
}

impl Copies {
    /// The options of a copy, or `None` if none is kept.
    pub(super) fn options(&self, options: CacheOptions) -> Option<CacheOptions> {
        let options = match self.policy.ttl {
            Some(ttl) => options.ttl(ttl),
            None => options,
        };
        self.policy.is_enabled.then_some(options)
    }

    /// Counts a value that was not kept.
    pub(super) fn skip(&self) {
        self.kept().skipped += 1;
    }

    /// Counts a copy, and removes the oldest ones if there are too many.
    pub(super) fn add(&self, cache: &HydraCache, key: &str) {
        let Some(most) = self.policy.max_entries else { return };
        let mut oldest = Vec::new();
        {
            let mut kept = self.kept();
            kept.last += 1;
            let now = kept.last;
            if let Some(before) = kept.by_key.insert(key.to_owned(), now) {
                kept.by_age.remove(&before);
            }
            kept.by_age.insert(now, key.to_owned());
            while kept.by_age.len() > most {
                let Some((_, key)) = kept.by_age.pop_first() else { break };
                kept.by_key.remove(&key);
                kept.evicted += 1;
                oldest.push(key);
            }
        }
        for key in oldest {
            // Other caches keep theirs, so nothing is published. An error means that the key is too long for
            // any entry.
            let _ = apply_from_elsewhere(cache, &CacheInvalidation::Key(key), "too many copies");
        }
    }

    pub(super) fn diagnostics(&self) -> HotRemoteCacheDiagnostics {
        let kept = self.kept();
        HotRemoteCacheDiagnostics {
            enabled: self.policy.is_enabled,
            max_entries: self.policy.max_entries,
            tracked_entries: kept.by_age.len(),
            skipped_hydrations: kept.skipped,
            pressure_evictions: kept.evicted,
        }
    }

    fn kept(&self) -> std::sync::MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
