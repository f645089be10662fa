//! The events and diagnostics of a cache. Start with [`HydraCache::subscribe`](crate::HydraCache::subscribe).

pub use hydracache_runtime::{
    CacheDiagnostics, CacheEvent, CacheEventKind, CacheEventOrigin, CacheEventRecvError, CacheEvents,
    EventListener, ListenerHandle,
};
