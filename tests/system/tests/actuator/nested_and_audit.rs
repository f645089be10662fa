//! What the routes say about nested calls and the audit.

use std::time::Duration;

use hydracache::audit::Audit;
use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, HydraCache, LocalBuilder, Runtime, cached};
use serde_json::json;

use super::client::{Client, Shelf, Shop, price};

#[cached(name = "shop.total", key = "total:{count}", skip(shop))]
async fn total(shop: &Shop, count: u64) -> bool {
    for id in 7..7 + count {
        let _ = price(shop, id).await;
    }
    true
}

fn shelf_of(cache: LocalBuilder) -> Shelf {
    Shelf { runtime: Runtime::builder().cache(cache.name("main")).build().unwrap(), ..Shelf::new(1) }
}

async fn warning(client: &Client, kind: &str) -> String {
    let health = client.get("/health").await;
    health["warnings"].as_array().unwrap().iter().find(|warning| warning["kind"] == kind).unwrap().to_string()
}

#[tokio::test]
async fn they_name_what_has_ended_a_value_and_who_reads_whom() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    let test = async |client: Client| {
        for round in 0..30 {
            price::invalidate(7).fire();
            if round % 2 == 1 {
                shelf.runtime.default_cache().sweep();
            }
            total(&shop, 1).await;
        }
        let explained = client.get("/caches/main/explain?key=total:1").await;
        assert_eq!(explained["because"], "loaded again because `price(7)` was invalidated");
        assert_eq!(client.get("/functions/shop.total").await["reads"], json!(["shop.price"]));
        assert_eq!(client.get("/functions/shop.price").await["read_by"], json!(["shop.total"]));
        let warning = warning(&client, "ended_by_inner_values").await;
        assert!(warning.contains("`price(7)`") && warning.contains("`independent`"), "{warning}");
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn a_value_that_stays_out_of_the_tier_gets_a_warning() {
    let test = async |client: Client| {
        total(&Shop::default(), 9_000).await;
        assert!(warning(&client, "kept_from_tier").await.contains("too many keys and tags"));
    };
    shelf_of(HydraCache::local().tier(InMemoryTier::new()).tier_timeout(Duration::from_secs(60)))
        .with(test)
        .await;
}

#[hydracache::cached(name = "shop.catalog")]
fn catalog(search: &str) -> String {
    search.repeat(100_000)
}

#[tokio::test]
async fn a_function_that_stores_nothing_gets_a_warning_with_the_fix() {
    let test = async |client: Client| {
        catalog("a");
        assert!(warning(&client, "not_stored").await.contains("`max_entry_bytes`"));
    };
    shelf_of(HydraCache::local().max_bytes(1 << 20).max_entry_bytes(1000)).with(test).await;
}

#[tokio::test]
async fn outdated_answers_are_reported_without_their_values() {
    let shelf = shelf_of(HydraCache::local().audit(Audit::one_in(1).grace(Duration::ZERO)));
    let test = async |client: Client| {
        for secret in ["secret one", "secret one", "secret two"] {
            let load = || async move { secret.to_owned() };
            shelf
                .runtime
                .default_cache()
                .get_or_insert_with("user:1", CacheOptions::new(), load)
                .await
                .unwrap();
        }
        let audit = client.get("/health").await["audit"].take();
        assert_eq!([&audit["checked"], &audit["outdated"]], [2, 1]);
        assert!(audit["functions"][0]["latest"]["key"] == "user:1" && !audit.to_string().contains("secret"));
        let request =
            axum::http::Request::get("/actuator/hydracache/metrics").body(axum::body::Body::empty());
        let (_, metrics) = client.send(request.unwrap()).await;
        assert!(
            metrics.contains("hydracache_audit_outdated_age_seconds_bucket{cache=\"main\",le=\"600\"} 1"),
            "{metrics}"
        );
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn values_from_the_tier_are_counted() {
    let tier = InMemoryTier::new();
    let [first, second] = [(); 2]
        .map(|()| shelf_of(HydraCache::local().tier(tier.clone()).tier_timeout(Duration::from_secs(60))));
    let test = async |client: Client| {
        total(&Shop::default(), 0).await;
        Runtime::current().default_cache().drain(Duration::from_secs(60)).await.unwrap();
        client.get("/functions").await["totals"]["tier_hits"].take()
    };
    first.with(async |client| assert_eq!(test(client).await, 0)).await;
    second.with(async |client| assert_eq!(test(client).await, 1)).await;
}

#[cached(name = "shop.stock", key = "stock", skip(chooses), lag = "2s")]
fn stock(chooses: bool) -> u8 {
    if chooses { hydracache::choose_source(1, 0) } else { 0 }
}

#[tokio::test]
async fn they_show_the_lag_of_a_source() {
    let shelf = Shelf::new(100);
    let test = async |client: Client| {
        let explain = async || client.get("/caches/main/explain?key=stock").await;
        stock(false);
        assert!(explain().await["entry"]["provisional_until"].is_u64());
        shelf.wait(Duration::from_secs(2));
        assert_eq!(explain().await["because"], "removed because the source may have lagged");
        stock(false);
        assert_eq!(explain().await["because"], "loaded again because the source may have lagged");
        stock::invalidate().fire();
        stock(true);
        let function = client.get("/functions/shop.stock").await;
        assert_eq!([&function["lag_ms"], &function["primary_loads"]], [2_000, 1]);
        assert!(explain().await["because"].is_null());
    };
    shelf.with(test).await;
}
