//! The statements and databases that a cache has seen first. `query/origin.rs` says why they matter.

use std::collections::HashMap;
use std::sync::{PoisonError, RwLock};

use hydracache_runtime::HydraCache;

/// The first database of each namespace of a cache, and the first statement of each kind of key.
#[derive(Debug)]
pub(crate) struct FirstOrigins {
    pub(crate) has_tier: bool,
    by_group: RwLock<HashMap<u64, u64>>,
}

impl FirstOrigins {
    pub(crate) fn new(cache: &HydraCache) -> Self {
        Self { has_tier: cache.tier_status().is_some(), by_group: RwLock::default() }
    }

    /// What the mark says of the statement or the database. `shown` is that of the read. If it is the first
    /// of its `group`, it is remembered, unless the cache has `limit` groups.
    pub(crate) fn part_of_mark(&self, group: u64, shown: Option<u64>, limit: usize) -> Option<u64> {
        let all = self.by_group.read().unwrap_or_else(PoisonError::into_inner);
        let known = all.get(&group).copied();
        // With a full table, each hit of a further group would wait for the exclusive lock in vain.
        let is_new = known.is_none() && all.len() < limit;
        drop(all);
        let first = if is_new { shown.and_then(|shown| self.remember(group, shown, limit)) } else { known };
        match shown {
            _ if self.has_tier => shown.or(first),
            Some(_) if shown != first => shown,
            _ => None,
        }
    }

    #[cold]
    fn remember(&self, group: u64, shown: u64, limit: usize) -> Option<u64> {
        let mut all = self.by_group.write().unwrap_or_else(PoisonError::into_inner);
        if all.len() < limit { Some(*all.entry(group).or_insert(shown)) } else { all.get(&group).copied() }
    }
}
