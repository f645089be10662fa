//! Another release has a type argument in another module, and invalidates its key.

use std::sync::Arc;

use hydracache::bus::InMemoryInvalidationBus;
use hydracache::testing::InMemoryTier;
use hydracache::{HydraCache, cached};

use crate::support::runtime_over;
use crate::unshared_values::TIMEOUT;

struct Customer;

#[cached(name = "moved.label", skip(source))]
fn label<T: 'static, U: 'static>(id: u8, source: u8) -> u8 {
    source
}

#[cached(skip(source))]
fn page(id: u8, source: u8) -> u8 {
    label::<u8, Vec<Customer>>(id, source)
}

#[tokio::test]
async fn the_invalidation_reaches_the_memory_over_a_bus_and_over_a_tier() {
    let (bus, tier) = (Arc::new(InMemoryInvalidationBus::default()), InMemoryTier::new());
    let on_bus = [(); 2].map(|()| HydraCache::local().shared_invalidation_bus(bus.clone()).build());
    let on_tier = [(); 2].map(|()| HydraCache::local().tier(tier.clone()).build());
    for [here, there] in [on_bus, on_tier] {
        let runtime = runtime_over(here.clone());
        let read = |source| runtime.sync_scope(|| [page(1, source), page(2, source)]);
        assert_eq!(read(1), [1, 1]);
        there.remove("moved.label@0:u8:alloc%3A%3AVec<old%3A%3ACustomer>:1").await.unwrap();
        let arrival = async {
            while runtime.sync_scope(|| page::peek(1).or(label::peek::<u8, Vec<Customer>>(1))).is_some() {
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(TIMEOUT, arrival).await.unwrap();
        assert_eq!(read(2), [2, 1]);
    }
}
