//! Each statement must cause the error that says why a browser cannot run it.

use std::sync::Arc;

use hydracache::HydraCache;
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::testing::InMemoryTier;

fn calls(cache: &HydraCache, tier: InMemoryTier, bus: InMemoryInvalidationBus) {
    _ = hydracache::spawn(async {});
    _ = hydracache::spawn_blocking(|| {});
    _ = HydraCache::local().tier(tier);
    _ = HydraCache::local().invalidation_bus(bus.clone());
    _ = HydraCache::local().shared_invalidation_bus(Arc::new(bus));
    _ = HydraCache::member();
    _ = HydraCache::client();
    _ = cache.subscribe().recv_blocking();
}
