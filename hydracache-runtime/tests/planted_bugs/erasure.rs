//! An erasure that runs after a newer value was stored.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hydracache_runtime::bus_support::StoredValues;
use hydracache_runtime::testing::InMemoryTier;
use hydracache_runtime::{
    CacheOptions, CacheResult, HydraCache, Marker, NearCopies, PlantedBug, Tier, TierRead,
};
use tokio::sync::RwLock;

use crate::must_go_red;

/// The bugs that the tests in this file detect.
pub(crate) const COVERED: &[PlantedBug] = &[PlantedBug::ErasureTakesNewerValue];

const PATIENT: Duration = Duration::from_secs(60);

/// Lets the cache erase the values of keys, but not while the test holds the lock for writing.
#[derive(Debug)]
struct Erasable(InMemoryTier, Arc<RwLock<()>>);

#[async_trait]
impl Tier for Erasable {
    fn start(&self, near: NearCopies) -> CacheResult<()> {
        self.0.start(near)
    }

    async fn read(&self, name: Option<&str>, markers: &[String]) -> CacheResult<TierRead> {
        self.0.read(name, markers).await
    }

    async fn create(&self, markers: &[String], ttl: Duration) -> CacheResult<TierRead> {
        self.0.create(markers, ttl).await
    }

    async fn change(&self, markers: &[String], ttl: Duration) -> CacheResult<()> {
        self.0.change(markers, ttl).await
    }

    async fn change_from(&self, marker: &str, old: Marker, ttl: Duration) -> CacheResult<Option<Marker>> {
        self.0.change_from(marker, old, ttl).await
    }

    async fn replace(&self, name: &str, old: &[u8], new: Option<(Bytes, Duration)>) -> CacheResult<bool> {
        self.0.replace(name, old, new).await
    }

    fn stored_values(&self) -> Option<&dyn StoredValues> {
        Some(self)
    }
}

#[async_trait]
impl StoredValues for Erasable {
    async fn beginnings(&self, names: &[String], _: usize) -> CacheResult<Vec<Bytes>> {
        drop(self.1.read().await);
        let mut all = Vec::new();
        for name in names {
            all.push(self.0.read(Some(name), &[]).await?.value.unwrap_or_default().0);
        }
        Ok(all)
    }

    async fn scan(&self, _: &str, _: u64) -> CacheResult<(Vec<String>, u64)> {
        unreachable!("the test invalidates only a key")
    }
}

#[test]
fn an_erasure_that_takes_a_newer_value() {
    must_go_red(PlantedBug::ErasureTakesNewerValue, || {
        let tokio = tokio::runtime::Builder::new_current_thread().enable_all().build();
        tokio.expect("the runtime starts").block_on(lost_values()).expect("the tier works")
    });
}

async fn lost_values() -> CacheResult<u64> {
    let (tier, gate) = (InMemoryTier::new(), Arc::new(RwLock::new(())));
    let process = || HydraCache::local().tier(tier.clone()).tier_timeout(PATIENT).build();
    let eraser =
        HydraCache::local().tier(Erasable(tier.clone(), Arc::clone(&gate))).tier_timeout(PATIENT).build();
    process().put("key", 1_u8, CacheOptions::new()).await?;
    let closed = gate.write().await;
    eraser.invalidate_key("key").await?;
    process().put("key", 2_u8, CacheOptions::new()).await?;
    drop(closed);
    eraser.drain(PATIENT).await?;
    Ok(u64::from(process().get::<u8>("key").await? != Some(2)))
}
