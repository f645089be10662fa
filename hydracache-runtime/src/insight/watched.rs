//! [`WatchedCaches`]: the caches that the reports show. Those that are not in the registry, such as caches in
//! fields, come and go, and the reports do not keep them alive.

use std::collections::HashSet;
use std::ops::Deref;
use std::sync::Weak;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::{Records, Watched};
use crate::base::sync::{Arc, PlainMutex};
use crate::cache::HydraCache;
use crate::engine::Engine;
use crate::functions::runtime::Runtime;
use crate::functions::runtime::cache_registry::{HydraCacheRegistry, listed_name};
use crate::sharing::cluster::Session;
use crate::sharing::session;

/// No cache is added to this many. Each has its own metrics, and a program may build one for each connection.
const MAX_DISCOVERED: usize = 32;

pub(crate) struct WatchedCaches {
    /// The caches of the registry, and those that belonged to a cluster at the start.
    kept: Vec<Watched>,
    discovered: PlainMutex<Vec<Discovered>>,
    omitted: AtomicUsize,
}

/// A [`Watched`] cache between two reports.
struct Discovered {
    name: String,
    engine: Weak<Engine>,
    records: Arc<Records>,
}

impl Watched {
    fn downgrade(&self) -> Discovered {
        let engine = Arc::downgrade(&self.cache.engine);
        Discovered { name: self.name.clone(), engine, records: Arc::clone(&self.records) }
    }
}

impl Deref for Watched {
    type Target = Records;

    fn deref(&self) -> &Records {
        &self.records
    }
}

impl Discovered {
    fn upgrade(&self) -> Option<Watched> {
        let cache = HydraCache { engine: self.engine.upgrade()? };
        Some(Watched { name: self.name.clone(), cache, records: Arc::clone(&self.records) })
    }
}

impl WatchedCaches {
    pub(super) fn new(registry: &HydraCacheRegistry, all: Vec<Watched>) -> Self {
        let (kept, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|known| {
            registry.cache(&known.name).is_some() || session(&known.cache.engine).is_some()
        });
        let discovered = PlainMutex::new(others.iter().map(Watched::downgrade).collect());
        Self { kept, discovered, omitted: AtomicUsize::new(0) }
    }

    /// All caches that exist now.
    pub(super) fn all(&self) -> Vec<Watched> {
        let discovered = self.discovered.lock();
        self.kept.iter().cloned().chain(discovered.iter().filter_map(Discovered::upgrade)).collect()
    }

    pub(super) fn get(&self, name: &str) -> Option<Watched> {
        let kept = self.kept.iter().find(|cache| cache.name == name).cloned();
        kept.or_else(|| {
            self.discovered.lock().iter().filter(|cache| cache.name == name).find_map(Discovered::upgrade)
        })
    }

    /// The cluster of the first cache that belongs to one.
    pub(super) fn session(&self) -> Option<&Session> {
        self.kept.iter().find_map(|known| session(&known.cache.engine))
    }

    pub(super) fn omitted(&self) -> usize {
        self.omitted.load(Ordering::Relaxed)
    }

    /// Adds the caches that were built meanwhile, and forgets those that were dropped.
    pub(super) fn discover(&self, runtime: Option<&Runtime>) {
        let known = self.all();
        let ids: HashSet<_> = known.iter().map(|known| known.cache.engine.id()).collect();
        let mut names: HashSet<_> = known.iter().map(|known| known.name.clone()).collect();
        let mut all: Vec<_> = known[self.kept.len()..].iter().map(Watched::downgrade).collect();
        let mut omitted = 0;
        let others = runtime.into_iter().flat_map(Runtime::other_caches);
        for cache in others.filter(|cache| !ids.contains(&cache.engine.id())) {
            if all.len() < MAX_DISCOVERED {
                let name = listed_name(&cache, |name| names.contains(name));
                names.insert(name.clone());
                all.push(Watched::new(name, cache).downgrade());
            } else {
                omitted += 1;
            }
        }
        self.omitted.store(omitted, Ordering::Relaxed);
        // The old records may hold values of the user, so they are dropped after the lock.
        std::mem::swap(&mut *self.discovered.lock(), &mut all);
    }
}
