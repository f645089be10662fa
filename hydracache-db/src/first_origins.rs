//! The statements and databases that a cache has seen first. `query/origin.rs` says why they matter.

use std::collections::{HashMap, HashSet};
use std::sync::{PoisonError, RwLock};

use hydracache_runtime::HydraCache;

/// The first database of each namespace of a cache, and the first statement of each kind of key.
#[derive(Debug)]
pub(crate) struct FirstOrigins {
    pub(crate) has_tier: bool,
    by_group: RwLock<HashMap<u64, u64>>,
    /// The namespaces that have seen more than one database or role.
    with_several: RwLock<HashSet<u64>>,
}

impl FirstOrigins {
    pub(crate) fn new(cache: &HydraCache) -> Self {
        Self {
            has_tier: cache.tier_status().is_some(),
            by_group: RwLock::default(),
            with_several: RwLock::default(),
        }
    }

    /// What the mark says of the statement. `shown` is that of the read.
    pub(crate) fn part_of_mark(&self, group: u64, shown: Option<u64>, limit: usize) -> Option<u64> {
        self.in_mark(shown, self.first(group, shown, limit))
    }

    /// What the mark says of the database. `shown` is that of the read.
    pub(crate) fn database_in_mark(&self, namespace: u64, shown: Option<u64>) -> Option<u64> {
        let first = self.first(namespace, shown, usize::MAX);
        if shown.is_some() && shown != first && !self.has_several_databases(namespace) {
            self.with_several.write().unwrap_or_else(PoisonError::into_inner).insert(namespace);
        }
        self.in_mark(shown, first)
    }

    pub(crate) fn has_several_databases(&self, namespace: u64) -> bool {
        self.with_several.read().unwrap_or_else(PoisonError::into_inner).contains(&namespace)
    }

    fn in_mark(&self, shown: Option<u64>, first: Option<u64>) -> Option<u64> {
        match shown {
            _ if self.has_tier => shown.or(first),
            Some(_) if shown != first => shown,
            _ => None,
        }
    }

    /// The first one of a group. If that is `shown`, it is remembered, unless the cache has `limit` groups.
    fn first(&self, group: u64, shown: Option<u64>, limit: usize) -> Option<u64> {
        let all = self.by_group.read().unwrap_or_else(PoisonError::into_inner);
        let known = all.get(&group).copied();
        // With a full table, each hit of a further group would wait for the exclusive lock in vain.
        let is_new = known.is_none() && all.len() < limit;
        drop(all);
        if is_new { shown.and_then(|shown| self.remember(group, shown, limit)) } else { known }
    }

    #[cold]
    fn remember(&self, group: u64, shown: u64, limit: usize) -> Option<u64> {
        let mut all = self.by_group.write().unwrap_or_else(PoisonError::into_inner);
        if all.len() < limit { Some(*all.entry(group).or_insert(shown)) } else { all.get(&group).copied() }
    }
}
