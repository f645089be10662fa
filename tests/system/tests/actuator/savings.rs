//! The saved time with a distant second tier.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::tier::{ServiceTier, TierRequest, TierService};
use hydracache::{HydraCache, Runtime, cached, invalidates};
use serde_json::Value;
use tokio::sync::Semaphore;
use tower::ServiceExt as _;

use super::client::{Client, Shelf};

const QUERY: Duration = Duration::from_millis(10);
const TRIP: Duration = Duration::from_millis(40);
const LONG: Duration = Duration::from_secs(60);

/// The first read of each value takes a trip. Invalidations wait until the gate is closed.
fn distant(tier: &InMemoryTier) -> (Shelf, Arc<Semaphore>) {
    let (clock, gate) = (ManualClock::new(), Arc::new(Semaphore::new(0)));
    let delay = tower::layer::layer_fn(|tier: TierService| {
        let shared = (tier, clock.clone(), gate.clone(), Arc::new(Mutex::new(HashSet::new())));
        tower::service_fn(move |request| {
            let (tier, clock, gate, read) = shared.clone();
            async move {
                match &request {
                    // Reads without markers are the bookkeeping of a background thread.
                    TierRequest::Read { value: Some(name), markers }
                        if !markers.is_empty() && read.lock().unwrap().insert(name.clone()) =>
                    {
                        clock.advance(TRIP);
                    }
                    TierRequest::Change { .. } => drop(gate.acquire().await),
                    _ => {}
                }
                tier.oneshot(request).await
            }
        })
    });
    let cache = HydraCache::local().tier(ServiceTier::layered(tier.clone(), delay));
    let cache = cache.tier_timeout(LONG).near_lease(LONG).clock(clock.clone());
    (Shelf { runtime: Runtime::builder().cache(cache).build().unwrap(), clock }, gate)
}

#[cached(name = "far.row", skip(shelf), tags = ["far"])]
async fn row(shelf: &Shelf, id: u8) -> u8 {
    shelf.wait(QUERY);
    id
}

#[cached(name = "far.page", skip(shelf))]
async fn page(shelf: &Shelf) -> u8 {
    row(shelf, 1).await
}

#[cached(name = "far.rows", bulk = ids, skip(shelf))]
async fn rows(shelf: &Shelf, ids: &[u8]) -> HashMap<u8, u8> {
    shelf.wait(QUERY);
    ids.iter().map(|id| (*id, *id)).collect()
}

#[invalidates(tags = ["far"])]
async fn write() {}

/// The mean load, and the time for sharing, lost and saved.
async fn times(client: &Client, function: &str) -> [Value; 4] {
    let report = client.get(&format!("/functions/{function}")).await;
    [&report["load_ms"]["mean"], &report["sharing_ms"], &report["lost_ms"], &report["saved_ms"]]
        .map(Value::clone)
}

#[tokio::test]
async fn the_saving_is_the_time_of_the_avoided_bodies_less_that_of_sharing() {
    let tier = InMemoryTier::new();
    let [first, second] = [(); 2].map(|()| distant(&tier).0);
    let loads = async |client: Client| {
        for _ in 0..3 {
            row(&first, 1).await;
        }
        assert_eq!(times(&client, "far.row").await, [10.0, 40.0, 50.0, -20.0]);
        first.runtime.default_cache().drain(LONG).await.unwrap();
    };
    first.with(loads).await;
    let finds = async |client: Client| {
        row(&second, 1).await;
        assert_eq!(times(&client, "far.row").await, [0.0, 40.0, 40.0, 0.0]);
        assert_eq!(client.get("/functions").await["totals"]["untimed_calls"], 1);
        row(&second, 2).await;
        assert_eq!(times(&client, "far.row").await, [10.0, 80.0, 90.0, -70.0]);
    };
    second.with(finds).await;
}

#[tokio::test]
async fn nested_and_bulk_calls_count_each_wait_once() {
    let (shelf, _) = distant(&InMemoryTier::new());
    let test = async |client: Client| {
        page(&shelf).await;
        assert_eq!(times(&client, "far.page").await, [10.0, 40.0, 50.0, -40.0]);
        shelf.runtime.default_cache().drain(LONG).await.unwrap();
        rows(&shelf, &[1, 2]).await;
        assert_eq!(times(&client, "far.rows").await, [5.0, 80.0, 90.0, -80.0]);
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn the_wait_of_a_write_is_shown_and_subtracted() {
    let (shelf, gate) = distant(&InMemoryTier::new());
    let test = async |client: Client| {
        shelf.runtime.default_cache().invalidate_tag("nobody waits").fire();
        let mut writing = Box::pin(write());
        assert!(writing.as_mut().now_or_never().is_none());
        shelf.wait(TRIP);
        gate.close();
        writing.await;
        let totals = client.get("/functions").await["totals"].take();
        assert_eq!([&totals["writes"], &totals["write_wait_ms"], &totals["saved_ms"]], [1.0, 40.0, -40.0]);
        let (_, metrics) = client.get_text("/metrics").await;
        assert!(metrics.contains("hydracache_write_wait_seconds_sum{cache=\"default\"} 0.04\n"), "{metrics}");
    };
    shelf.with(test).await;
}
