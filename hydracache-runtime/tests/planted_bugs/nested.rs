//! Entries that outlive what they were made of. Each scenario returns 1 for a page that is still there.

use std::time::Duration;

use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{CacheOptions, Eviction, HydraCache, PlantedBug};

use crate::must_go_red;
use crate::support::lease::leased;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[
    PlantedBug::HotHitIsNotTracked,
    PlantedBug::PrefixForgetsChanges,
    PlantedBug::OutlastsInnerLease,
    PlantedBug::RecordWithoutDependencies,
    PlantedBug::CopyWithoutDependencies,
];

fn red(bug: PlantedBug, scenario: impl AsyncFn() -> HydraCache) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    must_go_red(bug, || {
        runtime.block_on(async { scenario().await.get::<()>("page").await.unwrap().is_some().into() })
    });
}

async fn user(cache: HydraCache) {
    cache.get_or_insert_with("user:0", CacheOptions::new(), || async {}).await.unwrap();
}

async fn page(cache: &HydraCache, load: impl Future<Output = ()> + Send + 'static) {
    cache.get_or_insert_with("page", CacheOptions::new(), || load).await.unwrap();
}

#[test]
fn a_hit_in_the_hot_cache_is_not_tracked() {
    red(PlantedBug::HotHitIsNotTracked, async || {
        let cache = HydraCache::local().build();
        for _ in 0..3 {
            user(cache.clone()).await;
        }
        page(&cache, user(cache.clone())).await;
        cache.remove("user:0").fire();
        cache
    });
}

#[test]
fn a_prefix_that_forgets_a_change_keeps_the_page() {
    red(PlantedBug::PrefixForgetsChanges, async || {
        let cache = HydraCache::local().build();
        let same = cache.clone();
        let load = async move {
            (0..9_000).for_each(|id| _ = same.peek::<()>(format!("user:{id}")));
            same.remove("user:0").fire();
        };
        page(&cache, load).await;
        cache
    });
}

#[test]
fn a_page_outlasts_the_lease_of_its_user() {
    red(PlantedBug::OutlastsInnerLease, async || {
        let ((users, lease), pages) = (leased(Eviction::Clock).await, HydraCache::local().build());
        page(&pages, user(users.clone())).await;
        assert!(pages.contains_key("page").await);
        lease.set(false);
        // Dropping that cache would invalidate the page too.
        std::mem::forget(users);
        pages
    });
}

#[test]
fn a_page_from_the_tier_does_not_know_its_user() {
    for bug in [PlantedBug::RecordWithoutDependencies, PlantedBug::CopyWithoutDependencies] {
        red(bug, async || {
            let (tier, long) = (InMemoryTier::new(), Duration::from_secs(60));
            let [here, there] = [(); 2]
                .map(|()| HydraCache::local().tier(tier.clone()).tier_timeout(long).near_lease(long).build());
            page(&there, user(there.clone())).await;
            while there.tier_status().is_none_or(|tier| tier.stores + tier.refused_stores < 2) {
                tokio::task::yield_now().await;
            }
            page(&here, async { unreachable!("the tier has it") }).await;
            here.remove("user:0").await.unwrap();
            here
        });
    }
}
