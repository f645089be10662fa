//! Services of tower as second tiers.

use std::io;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

use hydracache::testing::InMemoryTier;
use hydracache::tier::{ServiceTier, TierRequest, TierResponse, tier_suite};
use hydracache::{CacheOptions, HydraCache};
use tower::service_fn;
use tower::util::MapRequestLayer;

static TIER: LazyLock<InMemoryTier> = LazyLock::new(InMemoryTier::new);
static CALLS: AtomicU32 = AtomicU32::new(0);

/// Stands for middleware that watches, limits or repeats calls.
fn counted(request: TierRequest) -> TierRequest {
    CALLS.fetch_add(1, Ordering::Relaxed);
    request
}

tier_suite!(with_a_layer, || ServiceTier::layered(TIER.clone(), MapRequestLayer::new(counted)));

async fn load(cache: &HydraCache) -> u32 {
    let load = || async { Ok::<_, io::Error>(7) };
    cache.get_or_load("seven", CacheOptions::new(), load).await.unwrap()
}

#[tokio::test]
async fn a_cache_uses_the_tier_through_its_layers() {
    let before = CALLS.load(Ordering::Relaxed);
    let tier = ServiceTier::layered(InMemoryTier::new(), MapRequestLayer::new(counted));
    assert_eq!(load(&HydraCache::local().tier(tier).build()).await, 7);
    assert!(CALLS.load(Ordering::Relaxed) > before);
}

/// The last error of a tier that answers with `answer`.
async fn failure(answer: impl Fn() -> io::Result<TierResponse> + Clone + Send + 'static) -> String {
    let service = service_fn(move |_: TierRequest| std::future::ready(answer()));
    let cache = HydraCache::local().tier(ServiceTier::new(service)).build();
    assert_eq!(load(&cache).await, 7, "a tier that fails costs nothing but time");
    let status = cache.tier_status().unwrap();
    assert!(status.failures > 0, "{status:?}");
    status.last_error.unwrap()
}

#[tokio::test]
async fn errors_of_a_service_are_reported_with_their_cause() {
    let refused = failure(|| Err(io::Error::other("the limit is reached"))).await;
    assert!(refused.contains("the service of the second tier has failed"), "{refused}");
    assert!(refused.contains("the limit is reached"), "{refused}");
    let confused = failure(|| Ok(TierResponse::Changed)).await;
    assert!(confused.contains("expected `TierResponse::Read`"), "{confused}");
}
