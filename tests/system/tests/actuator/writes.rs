//! What operators can change.

use std::time::Duration;

use axum::body::Body;
use axum::http::{Method, StatusCode};
use serde_json::json;

use super::client::{Client, Shelf, Shop, TOKEN, price};

async fn with_prices(test: impl AsyncFnOnce(&Shelf, Client, &Shop)) {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for id in 1..=9 {
                price(&shop, id).await.unwrap();
            }
            test(&shelf, client, &shop).await;
        })
        .await;
}

fn cached() -> usize {
    (1..=9).filter(|id| price::peek(*id).is_some()).count()
}

#[tokio::test]
async fn entries_are_counted_and_then_invalidated() {
    with_prices(async |_, client, shop| {
        for (path, removed) in [
            ("/caches/main/invalidate?key=price:1", 1),
            ("/caches/main/invalidate?tag=price:2", 1),
            ("/caches/main/invalidate?prefix=shop.price@0:price:3", 1),
            ("/caches/main/invalidate?namespace=shop.price", 9),
            ("/caches/main/invalidate?tag=prices", 9),
            ("/caches/main/flush?", 9),
        ] {
            for id in 1..=9 {
                price(shop, id).await.unwrap();
            }
            let answer = json!({"entries": removed});
            assert_eq!(
                client.post(&format!("{path}&dry_run=true")).await,
                (StatusCode::OK, answer.clone()),
                "{path}"
            );
            assert_eq!(cached(), 9, "{path}: a dry run only counts");
            assert_eq!(client.post(path).await, (StatusCode::OK, answer), "{path}");
            assert_eq!(cached(), 9 - removed, "{path}");
        }
    })
    .await;
}

#[tokio::test]
async fn parameters_can_be_json() {
    with_prices(async |_, client, _| {
        let request = Client::write(Method::POST, "/caches/main/invalidate")
            .header("authorization", format!("Bearer {TOKEN}"));
        let (status, body) = client.send(request.body(Body::from("{\"tag\": \"prices\"}")).unwrap()).await;
        assert_eq!((status, body.as_str(), cached()), (StatusCode::OK, "{\"entries\":9}", 0));
    })
    .await;
}

#[tokio::test]
async fn a_refresh_loads_each_entry_again() {
    with_prices(async |_, client, shop| {
        let answer = json!({"entries": 9, "background": false});
        assert_eq!(client.post("/functions/shop.price/refresh?dry_run=true").await.1, answer);
        assert_eq!(cached(), 9);
        assert_eq!(client.post("/functions/shop.price/refresh").await.1, answer);
        price(shop, 1).await.unwrap();
        assert_eq!(client.missed().await, json!({"first": 9, "expired": 1}));
    })
    .await;
}

#[tokio::test]
async fn a_bypass_ends_by_itself() {
    with_prices(async |shelf, client, shop| {
        let is_bypassed = async || client.get("/functions/shop.price").await["bypassed"] == true;
        // The entry is in the thread-local cache.
        for _ in 0..100 {
            price(shop, 1).await.unwrap();
        }
        let loads = async || client.get("/functions/shop.price").await["loads"].as_u64().unwrap();
        assert_eq!(
            client.post("/functions/shop.price/bypass?for_s=60").await,
            (StatusCode::OK, json!({"entries": 9}))
        );
        assert!(is_bypassed().await);
        price(shop, 1).await.unwrap();
        price(shop, 1).await.unwrap();
        assert_eq!((shop.loads(), client.missed().await["bypassed"].clone()), (11, json!(2)));
        shelf.wait(Duration::from_secs(61));
        while is_bypassed().await {
            tokio::task::yield_now().await;
        }
        let before = loads().await;
        price(shop, 1).await.unwrap();
        assert_eq!((shop.loads(), loads().await), (11, before), "the cache is used again");
    })
    .await;
}

#[tokio::test]
async fn a_bypass_can_be_ended() {
    with_prices(async |_, client, shop| {
        client.post("/functions/shop.price/bypass?for_s=60").await;
        client.post("/functions/shop.price/bypass?on=false").await;
        price(shop, 1).await.unwrap();
        assert_eq!(shop.loads(), 9);
        client.post("/functions/shop.price/bypass?for_s=60").await;
        drop(client);
        price(shop, 1).await.unwrap();
        assert_eq!(shop.loads(), 9, "nobody could end it after the actuator is gone");
    })
    .await;
}
