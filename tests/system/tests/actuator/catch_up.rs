//! The waits of `catch_up` are lost time.

use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::tier::{ServiceTier, TierRequest, TierService};
use hydracache::{HydraCache, Runtime, cached};
use serde_json::Value;
use tower::ServiceExt as _;

use super::client::{Client, Shelf};

const QUERY: Duration = Duration::from_millis(10);
const TRIP: Duration = Duration::from_millis(50);
const LONG: Duration = Duration::from_mins(10);

/// A cache whose tier never answers a read in the first poll.
pub(crate) fn distant() -> Shelf {
    let delay = tower::layer::layer_fn(|tier: TierService| {
        tower::service_fn(move |request| {
            let tier = tier.clone();
            async move {
                if matches!(request, TierRequest::Read { .. }) {
                    tokio::task::yield_now().await;
                }
                tier.oneshot(request).await
            }
        })
    });
    let clock = ManualClock::new();
    let cache = HydraCache::local().tier(ServiceTier::layered(InMemoryTier::new(), delay));
    let cache = cache.tier_timeout(LONG).near_lease(LONG).clock(clock.clone());
    Shelf { runtime: Runtime::builder().cache(cache).build().unwrap(), clock }
}

#[cached(name = "replica.fare", skip(shelf))]
async fn fare(shelf: &Shelf, id: u32) -> u32 {
    shelf.wait(QUERY);
    id
}

/// Makes requests for ten keys. One in `every` first waits a trip in `catch_up`.
pub(crate) async fn requests(shelf: &Shelf, number: u32, every: u32) {
    for request in 0..number {
        if request.is_multiple_of(every) {
            let mut waiting = Box::pin(shelf.runtime.catch_up());
            assert!(waiting.as_mut().now_or_never().is_none());
            shelf.wait(TRIP);
            waiting.await.unwrap();
        }
        fare(shelf, request % 10).await;
    }
}

async fn warning(client: &Client) -> Option<Value> {
    let health = client.get("/health").await;
    health["warnings"].as_array().unwrap().iter().find(|one| one["kind"] == "catch_up_waits").cloned()
}

#[tokio::test]
async fn waits_that_cost_more_than_the_cache_saves_get_a_warning() {
    let shelf = distant();
    let test = async |client: Client| {
        requests(&shelf, 100, 1).await;
        let totals = client.get("/functions").await["totals"].take();
        let shown = ["saved_ms", "lost_ms", "catch_ups", "catch_up_wait_ms"].map(|name| &totals[name]);
        assert_eq!(shown, [900.0 - 5_000.0, 100.0 + 5_000.0, 100.0, 5_000.0]);
        let warning = warning(&client).await.unwrap();
        assert!(warning["severity"] == "warning" && warning["lost_ms"] == 5_000.0, "{warning}");
        assert!(warning["cure"].as_str().unwrap().contains("a client that has just written"), "{warning}");
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn waits_for_few_requests_get_only_a_hint() {
    let shelf = distant();
    let test = async |client: Client| {
        requests(&shelf, 400, 20).await;
        assert_eq!(warning(&client).await.unwrap()["severity"], "hint");
        for id in 10..200 {
            fare(&shelf, id).await;
        }
        assert_eq!(warning(&client).await, None, "loads are the main loss now");
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn a_cancelled_wait_counts_but_a_local_cache_has_none() {
    for (shelf, expected) in [(distant(), [1.0, 50.0]), (Shelf::new(10), [0.0, 0.0])] {
        let test = async |client: Client| {
            let mut waiting = Box::pin(shelf.runtime.catch_up());
            let _ = waiting.as_mut().now_or_never();
            shelf.wait(TRIP);
            drop(waiting);
            let totals = client.get("/functions").await["totals"].take();
            assert_eq!([&totals["catch_ups"], &totals["catch_up_wait_ms"]], expected);
        };
        shelf.with(test).await;
    }
}
