//! Each miss has the right reason.

use std::time::Duration;

use hydracache::CacheOptions;
use hydracache::registry::HydraCacheRegistry;
use serde_json::json;

use super::client::{Client, Shelf, Shop, SoldOut, change_price, price, recall};

#[tokio::test]
async fn new_expired_and_invalidated_keys() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            price(&shop, 1).await.unwrap();
            assert_eq!(client.missed().await, json!({"first": 1}));
            price(&shop, 1).await.unwrap();
            shelf.wait(Duration::from_secs(601));
            price(&shop, 1).await.unwrap();
            assert_eq!(client.missed().await, json!({"first": 1, "expired": 1}));
            change_price(1).await.unwrap();
            price(&shop, 1).await.unwrap();
            recall(1).await.unwrap();
            price(&shop, 1).await.unwrap();
            price::clear().await.unwrap();
            price(&shop, 1).await.unwrap();
            assert_eq!(client.missed().await, json!({"first": 1, "expired": 1, "invalidated": 3}));
        })
        .await;
}

#[tokio::test]
async fn the_reason_outlives_the_entry() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for id in 1..=3 {
                price(&shop, id).await.unwrap();
            }
            change_price(1).await.unwrap();
            recall(2).await.unwrap();
            shelf.wait(Duration::from_secs(601));
            shelf.runtime.default_cache().sweep();
            assert_eq!(client.get("/caches/main/diagnostics").await["estimated_entries"], 0);
            for id in 1..=3 {
                price(&shop, id).await.unwrap();
            }
            assert_eq!(client.missed().await, json!({"first": 3, "invalidated": 2, "expired": 1}));
        })
        .await;
}

#[tokio::test]
async fn evicted_keys() {
    let (shelf, shop) = (Shelf::new(20), Shop::default());
    shelf
        .with(async |client| {
            for id in 1..=200 {
                price(&shop, id).await.unwrap();
            }
            let evicted = (1..=200).filter(|id| price::peek(*id).is_none()).count();
            for id in 1..=200 {
                price(&shop, id).await.unwrap();
            }
            let missed = client.missed().await;
            let (first, again) = (missed["first"].as_u64().unwrap(), missed["evicted"].as_u64().unwrap());
            // The second round evicts entries that it would have found. The reason of the oldest is no longer
            // known.
            assert!(first + again >= 200 + evicted as u64, "{missed}, {evicted} were evicted");
            assert!(first < 220, "{missed}");
        })
        .await;
}

#[tokio::test]
async fn failed_overtaken_and_forced_loads() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for _ in 0..3 {
                assert_eq!(price(&shop, 0).await, Err(SoldOut));
            }
            assert_eq!(client.missed().await, json!({"first": 1, "error": 2}));
            price::refresh(&shop, 5).await.unwrap();
            assert_eq!(client.missed().await["bypassed"], 1);
            // A load that is invalidated while it runs.
            let cache = shelf.runtime.default_cache();
            for _ in 0..2 {
                let same_cache = cache.clone();
                let load = || async move {
                    same_cache.invalidate_tag("slow").await.unwrap();
                    Ok::<_, SoldOut>(1_u64)
                };
                cache.get_or_load("slow", CacheOptions::new().tag("slow"), load).await.unwrap();
            }
            let direct = client.get("/functions/direct%20calls%20of%20main").await;
            assert_eq!(direct["missed"], json!({"first": 1, "overtaken": 1}));
        })
        .await;
}

#[tokio::test]
async fn results_that_the_options_exclude() {
    let cache = hydracache::HydraCache::local().build();
    let client = Client::of(hydracache::actuator::HydraCacheActuator::new(
        HydraCacheRegistry::new().with_cache("main", cache.clone()),
    ));
    for _ in 0..3 {
        let loaded = cache.get_or_load_optional("user", CacheOptions::new().skip_none(), || async {
            Ok::<_, SoldOut>(None::<u64>)
        });
        assert_eq!(loaded.await.unwrap(), None);
    }
    let direct = client.get("/functions/direct%20calls%20of%20main").await;
    assert_eq!(direct["missed"], json!({"first": 1, "not_stored": 2}));
}
