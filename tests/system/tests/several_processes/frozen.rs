//! When a frozen process continues, a call may come before the reader of its bus or its outbox. Here that
//! reader stays frozen.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use hydracache::bus::{
    CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceive, CacheInvalidationReceiver,
    ReadProgress,
};
use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, CacheResult, HydraCache, cached};
use hydracache_db::outbox::{self, OutboxFollower};

const MAX_LAG: Duration = Duration::from_millis(300);
const HUNG: Duration = Duration::from_mins(1);

#[cached(name = "frozen.inner", cache = cache, skip(cache, source))]
fn inner(cache: &HydraCache, source: u64) -> u64 {
    source
}

#[cached(name = "frozen.outer", cache = plain, skip(plain, cache, source))]
fn outer(plain: &HydraCache, cache: &HydraCache, source: u64) -> u64 {
    inner(cache, source)
}

/// `thaw` lets the reader run.
fn has_no_old_answer(cache: &HydraCache, mut thaw: impl FnMut()) {
    let plain = HydraCache::local().build();
    let both = |source| [outer(&plain, cache, source), inner(cache, source)];
    // Often enough for the thread-local cache.
    (0..10).for_each(|_| assert_eq!(both(1), [1, 1]));
    // Leases count real time.
    std::thread::sleep(MAX_LAG);
    assert_eq!(both(2), [2, 2]);
    let began = Instant::now();
    while inner(cache, 3) != inner(cache, 4) {
        assert!(began.elapsed() < HUNG, "the cache never answers again");
        thaw();
    }
}

/// Blocks the thread of the bus while the test holds the lock.
#[derive(Debug, Clone)]
struct Bus(Arc<Mutex<()>>, ReadProgress);

#[async_trait]
impl CacheInvalidationBus for Bus {
    async fn publish(&self, _: CacheInvalidationMessage) -> CacheResult<()> {
        Ok(())
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        Box::new(self.clone())
    }
}

#[async_trait]
impl CacheInvalidationReceiver for Bus {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        drop(self.0.lock());
        self.1.confirm(Instant::now());
        std::future::pending().await
    }

    fn progress(&self) -> Option<ReadProgress> {
        Some(self.1.clone())
    }
}

#[test]
fn a_hit_checks_the_lag_of_the_bus() {
    let bus = Bus(Arc::default(), ReadProgress::new(MAX_LAG));
    let mut frozen = Some(bus.0.lock());
    let cache = HydraCache::local().invalidation_bus(bus.clone()).build();
    has_no_old_answer(&cache, || drop(frozen.take()));
    assert!(cache.stats().flushes > 0, "a late confirmation does not bring the old values back");
}

#[test]
fn a_hit_checks_the_lag_of_a_follower() {
    let cache = HydraCache::local().build();
    following(&cache, |thaw| has_no_old_answer(&cache, thaw));
}

/// The follower is the one that would have invalidated the tier.
#[test]
fn get_does_not_read_the_tier_while_the_follower_lags() {
    let tier = InMemoryTier::new();
    let [cache, writer] = [(); 2].map(|()| HydraCache::local().tier(tier.clone()).tier_timeout(HUNG).build());
    following(&cache, |thaw| {
        let tokio = tokio::runtime::Runtime::new().unwrap();
        let get = || tokio.block_on(cache.get::<u64>("price")).unwrap();
        tokio.block_on(writer.put("price", 1_u64, CacheOptions::new())).unwrap();
        tokio.block_on(writer.drain(HUNG)).unwrap();
        thaw();
        std::thread::sleep(MAX_LAG);
        assert_eq!(get(), None);
    });
}

/// The follower runs only while `test` calls its argument.
fn following(cache: &HydraCache, test: impl FnOnce(&dyn Fn())) {
    let tokio = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let follower = tokio.block_on(async {
        let url = format!("sqlite://{}?mode=rwc", folder.path().join("db").display());
        let pool = sqlx::SqlitePool::connect(&url).await.unwrap();
        outbox::migrate(&pool).await.unwrap();
        OutboxFollower::new(pool).apply_to_cache(cache).max_lag(MAX_LAG).start().await.unwrap()
    });
    test(&|| drop(tokio.block_on(follower.caught_up())));
}
