//! A store that evicts on request. So a test can tell a thread-local entry from one in the
//! store.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use hydracache_runtime::{Displaced, Entry, KeyRef, Store, StoreKey};

/// Clones share their entries.
#[derive(Debug, Clone, Default)]
pub(crate) struct Forgetful(Arc<Mutex<HashMap<StoreKey, Arc<Entry>>>>);

impl Forgetful {
    /// Evicts all entries. The cache does not learn of it, as with evictions of other stores.
    pub(crate) fn forget(&self) {
        // Dropped after the lock.
        let forgotten = std::mem::take(&mut *self.0.lock().unwrap());
        drop(forgotten);
    }
}

impl Store for Forgetful {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.0.lock().unwrap().get(&key.to_owned()).cloned()
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.get(key)
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        if let Some(replaced) = self.0.lock().unwrap().insert(key, entry) {
            displaced.take(replaced);
        }
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        if let Some(removed) = self.0.lock().unwrap().remove(&key.to_owned()) {
            displaced.take(removed);
        }
    }

    fn len(&self) -> usize {
        self.0.lock().unwrap().len()
    }

    fn weight(&self) -> u64 {
        self.len() as u64
    }

    fn max_entry_weight(&self) -> u64 {
        u64::MAX
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        let all: Vec<_> =
            self.0.lock().unwrap().iter().map(|(key, entry)| (key.clone(), Arc::clone(entry))).collect();
        for (key, entry) in &all {
            each(key.as_ref(), entry);
        }
    }
}
