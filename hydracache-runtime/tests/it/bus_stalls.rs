//! A bus whose `publish` does not return. These timeouts follow the real clock.

use std::sync::{Arc, Mutex, mpsc};

use async_trait::async_trait;
use hydracache_runtime::{
    CacheInvalidation, CacheInvalidationBus, CacheInvalidationMessage, CacheInvalidationReceiver,
    CacheResult, ErrorKind, HydraCache, InMemoryInvalidationBus,
};

use crate::speed;
use crate::support::seconds;

#[derive(Debug)]
enum Stall {
    Pending,
    /// Blocks the thread until the sender is dropped.
    Blocking(mpsc::Receiver<()>),
}

/// Stalls at its first invalidation.
#[derive(Debug)]
struct StallingBus(InMemoryInvalidationBus, Mutex<Option<Stall>>);

#[async_trait]
impl CacheInvalidationBus for StallingBus {
    async fn publish(&self, message: CacheInvalidationMessage) -> CacheResult<()> {
        let stall =
            self.1.lock().unwrap().take_if(|_| *message.invalidation() != CacheInvalidation::Position);
        match stall {
            Some(Stall::Pending) => std::future::pending().await,
            Some(Stall::Blocking(release)) => _ = release.recv(),
            None => {}
        }
        self.0.publish(message).await
    }

    fn subscribe(&self) -> Box<dyn CacheInvalidationReceiver> {
        self.0.subscribe()
    }
}

async fn is_unconfirmed_and_then_published(stall: Stall, release: Option<mpsc::Sender<()>>) {
    let bus = Arc::new(StallingBus(InMemoryInvalidationBus::default(), Mutex::new(Some(stall))));
    let cache = HydraCache::local().shared_invalidation_bus(bus).build();
    for _ in 0..2 {
        let waited = tokio::time::timeout(speed::limit(seconds(18)), cache.invalidate_tag("users")).await;
        let error = waited.expect("the write waits for ten seconds").unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotConfirmed);
        assert!(error.to_string().contains("has accepted no message"), "{error}");
    }
    drop(release);
    cache.drain(seconds(60)).await.unwrap();
    assert_eq!(cache.stats().distributed_invalidations_published, 2);
}

#[tokio::test]
async fn a_write_returns_as_unconfirmed_and_is_published_later() {
    let (release, released) = mpsc::channel();
    tokio::join!(
        is_unconfirmed_and_then_published(Stall::Pending, None),
        is_unconfirmed_and_then_published(Stall::Blocking(released), Some(release)),
    );
}
