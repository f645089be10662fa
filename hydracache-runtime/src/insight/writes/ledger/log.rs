//! [`Log`]: the latest invalidations, indexed by what they invalidate.

use std::collections::VecDeque;
use std::collections::hash_map::{Entry, HashMap};

use foldhash::fast::RandomState;
use smol_str::SmolStr;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::Account;
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::engine::Scope;
use crate::key::zones::without_zones;

/// How many invalidations are kept.
const LIMIT: usize = 2_000;

/// The hash of a tag, a key or a prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Name(u64);

impl Name {
    pub(super) fn new(scope: Scope, text: &str) -> Self {
        Self(match scope {
            Scope::Tag => xxh3_64_with_seed(text.as_bytes(), 0),
            Scope::Key => xxh3_64_with_seed(without_zones(text).as_bytes(), 1),
            Scope::Namespace | Scope::Prefix | Scope::Everything => {
                xxh3_64_with_seed(without_zones(text).trim_end_matches(':').as_bytes(), 2)
            }
        })
    }

    /// The names that invalidate a key: itself, and each of its prefixes. A flush has the empty prefix.
    pub(super) fn all_of_key(key: &str) -> Vec<Self> {
        let ends = key.match_indices(':').map(|(at, _)| at).chain([0, key.len()]);
        ends.map(|end| Self::new(Scope::Prefix, &key[..end])).chain([Self::new(Scope::Key, key)]).collect()
    }
}

#[derive(Debug)]
pub(crate) struct Invalidation {
    /// Later ones have higher numbers.
    pub(crate) number: u64,
    pub(crate) scope: Scope,
    pub(crate) target: SmolStr,
    pub(super) at: Tick,
    pub(super) names: Vec<Name>,
    /// `None` if it is not a write of the application.
    pub(super) account: Option<Account>,
    /// It was made in this process, so a second tier will report it back.
    pub(super) is_local: bool,
}

#[derive(Debug, Default)]
pub(super) struct Log {
    all: VecDeque<Arc<Invalidation>>,
    by_name: HashMap<Name, VecDeque<Arc<Invalidation>>, RandomState>,
}

impl Log {
    /// Adds an invalidation, and gives it its number.
    pub(super) fn add(&mut self, mut new: Invalidation) -> Arc<Invalidation> {
        if let Some(last) = self.all.back() {
            new.number = last.number + 1;
            // Threads read the clock before they take the lock, but a binary search needs ordered times.
            new.at = new.at.max(last.at);
        }
        if self.all.len() == LIMIT {
            self.forget_oldest();
        }
        let new = Arc::new(new);
        for name in &new.names {
            self.by_name.entry(*name).or_default().push_back(Arc::clone(&new));
        }
        self.all.push_back(Arc::clone(&new));
        new
    }

    fn forget_oldest(&mut self) {
        let Some(oldest) = self.all.pop_front() else { return };
        for name in &oldest.names {
            if let Entry::Occupied(mut list) = self.by_name.entry(*name) {
                list.get_mut().pop_front();
                if list.get().is_empty() {
                    list.remove();
                }
            }
        }
    }

    pub(super) fn latest(&self, name: Name) -> Option<&Arc<Invalidation>> {
        self.by_name.get(&name)?.back()
    }

    /// The first invalidation of a name after `time`, or else the last one at that very time.
    pub(super) fn first_since(&self, name: Name, time: Tick) -> Option<&Arc<Invalidation>> {
        let list = self.by_name.get(&name)?;
        match list.get(list.partition_point(|one| one.at <= time)) {
            Some(later) => Some(later),
            None => list.back().filter(|one| one.at == time),
        }
    }
}
