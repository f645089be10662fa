//! The store of a cache that may answer only while it has a lease of its cluster.

use super::{Displaced, Store};
use crate::cluster::ClusterLease;
use crate::entry::Entry;
use crate::fault_injection::{PlantedBug, planted};
use crate::key::{KeyRef, StoreKey};
use crate::sync::Arc;

/// Asks for the lease before each [`get`](Store::get), the look-up of a hit. So a cache without a cluster has
/// no check to pay for. Everything else goes to the store as it is; the engine asks for the lease itself
/// where a read uses `peek`.
#[derive(Debug)]
pub(crate) struct LeasedStore {
    store: Arc<dyn Store>,
    lease: Arc<dyn ClusterLease>,
}

impl LeasedStore {
    pub(crate) fn new(store: Arc<dyn Store>, lease: Arc<dyn ClusterLease>) -> Self {
        Self { store, lease }
    }
}

impl Store for LeasedStore {
    fn get(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        if planted(PlantedBug::LookupBeforeLease) {
            return self.store.get(key).filter(|_| self.lease.is_valid());
        }
        // In this order: a lease that begins after the look-up does not prove that the entry was valid.
        if self.lease.is_valid() { self.store.get(key) } else { None }
    }

    fn peek(&self, key: KeyRef<'_>) -> Option<Arc<Entry>> {
        self.store.peek(key)
    }

    fn insert(&self, key: StoreKey, entry: Arc<Entry>, displaced: &mut Displaced) {
        self.store.insert(key, entry, displaced);
    }

    fn remove(&self, key: KeyRef<'_>, displaced: &mut Displaced) {
        self.store.remove(key, displaced);
    }

    fn len(&self) -> usize {
        self.store.len()
    }

    fn is_empty(&self) -> bool {
        self.store.is_empty()
    }

    fn weight(&self) -> u64 {
        self.store.weight()
    }

    fn max_entry_weight(&self) -> u64 {
        self.store.max_entry_weight()
    }

    fn visit(&self, each: &mut dyn FnMut(KeyRef<'_>, &Arc<Entry>)) {
        self.store.visit(each);
    }

    fn policy_name(&self) -> &'static str {
        self.store.policy_name()
    }

    fn collect(&self, displaced: &mut Displaced) {
        self.store.collect(displaced);
    }
}
