//! Subscriptions to the events of a typed view.

use super::TypedCache;
use crate::entry::value::MemoryValue;
use crate::event::{CacheEvent, CacheEvents, EventListener, Filter, ListenerHandle};

/// # Listen to events
impl<T: MemoryValue> TypedCache<T> {
    /// As [`HydraCache::subscribe`](crate::HydraCache::subscribe), for the keys of the view. Includes all
    /// invalidations that may affect these keys, so it includes every tag.
    pub fn subscribe(&self) -> CacheEvents {
        self.events(Filter::all())
    }

    /// As [`HydraCache::on_mutation`](crate::HydraCache::on_mutation), within the view.
    pub fn on_mutation(&self, listener: impl FnMut(&CacheEvent) + Send + 'static) -> ListenerHandle {
        self.listen(Filter::mutations(), listener)
    }

    /// As [`HydraCache::add_listener`](crate::HydraCache::add_listener), within the view.
    pub fn add_listener(&self, listener: impl EventListener) -> ListenerHandle {
        self.listen(Filter::all(), listener)
    }

    pub(super) fn events(&self, filter: Filter) -> CacheEvents {
        self.cache.events(filter.within(&self.namespace.prefix))
    }

    pub(super) fn listen(&self, filter: Filter, listener: impl EventListener) -> ListenerHandle {
        self.cache.engine.reporter().listen(filter.within(&self.namespace.prefix), listener)
    }
}
