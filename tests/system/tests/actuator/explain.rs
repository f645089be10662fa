//! `explain`: what is known about one key.

use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::{HydraCache, IgnoreCase, Runtime, cached, invalidates};
use serde_json::{Value, json};

use super::client::{Client, Shelf, Shop, change_price, price, recall};

async fn explained(client: &Client, key: &str) -> Value {
    client.get(&format!("/caches/main/explain?key={key}")).await
}

#[tokio::test]
async fn a_key_in_the_cache() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            price(&shop, 7).await.unwrap();
            price(&shop, 7).await.unwrap();
            let found = explained(&client, "price:7").await;
            assert_eq!(
                (&found["state"], &found["key"], &found["function"]),
                (&json!("fresh"), &json!("price:7"), &json!("shop.price"))
            );
            let entry = &found["entry"];
            assert_eq!(
                (&entry["hits"], &entry["source"], &entry["removed_at"]),
                (&json!(1), &json!("load"), &Value::Null)
            );
            let fresh_for = entry["fresh_until"].as_u64().unwrap() - entry["stored_at"].as_u64().unwrap();
            assert_eq!((fresh_for, &found["ttl_ms"]), (600_000, &json!(600_000)));
            assert_eq!(
                explained(&client, "shop.price@0:price:7").await["state"],
                "fresh",
                "as the cache stores it"
            );
        })
        .await;
}

#[cached(name = "explain.login", key = "login:{realm}:{name}", tags = ["people:{realm}"])]
fn login(realm: &str, name: IgnoreCase<String>) -> usize {
    name.0.len()
}

#[invalidates(login(realm, IgnoreCase(name.to_owned())))]
fn rename(realm: &str, name: &str) {}

#[tokio::test]
async fn only_the_tags_of_the_program_are_shown_and_counted() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            login("a", IgnoreCase("Rene".to_owned()));
            let found = explained(&client, "login:a:rene").await;
            let tags: Vec<_> = found["tags"].as_array().unwrap().iter().map(|tag| &tag["tag"]).collect();
            assert_eq!(tags, ["people:a"]);
            assert_eq!(shelf.runtime.default_cache().diagnostics().await.tags, 1);

            // This is another key, which shares only the hidden tag.
            rename("a", "René");
            let found = explained(&client, "login:a:rene").await;
            assert_eq!(found["reason"], "invalidated");
            assert_eq!(found["removed_by"]["function"], "explain::rename");
        })
        .await;
}

#[tokio::test]
async fn why_a_key_is_missing() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            let never = explained(&client, "price:1").await;
            assert_eq!(
                (&never["state"], &never["reason"], &never["entry"]),
                (&json!("missing"), &Value::Null, &Value::Null)
            );
            for id in 1..=3 {
                price(&shop, id).await.unwrap();
            }
            change_price(1).await.unwrap();
            recall(2).await.unwrap();
            let by_tag = explained(&client, "price:1").await;
            assert_eq!((&by_tag["state"], &by_tag["reason"]), (&json!("missing"), &json!("invalidated")));
            let tags = by_tag["tags"].as_array().unwrap();
            let tag = tags.iter().find(|tag| tag["tag"] == "price:1").unwrap();
            assert_eq!(tag["by"]["function"], "client::change_price");
            assert_eq!(
                by_tag["entry"]["removed_at"], tag["invalidated_at"],
                "the page shows the tag as the reason"
            );
            let by_key = explained(&client, "price:2").await;
            assert_eq!(
                (&by_key["reason"], &by_key["removed_by"]["function"]),
                (&json!("invalidated"), &json!("client::recall"))
            );
            shelf.wait(Duration::from_secs(700));
            assert_eq!(explained(&client, "price:3").await["reason"], "expired");
            shelf.runtime.default_cache().sweep();
            let swept = explained(&client, "price:3").await;
            assert_eq!((&swept["reason"], &swept["entry"]["hits"]), (&json!("expired"), &json!(0)));
        })
        .await;
}

#[tokio::test]
async fn an_entry_knows_nearly_all_its_hits() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            price(&shop, 7).await.unwrap();
            for calls in [100, 900, 9_000, 90_000] {
                let before = explained(&client, "price:7").await["entry"]["hits"].as_u64().unwrap();
                for _ in 0..calls {
                    price(&shop, 7).await.unwrap();
                }
                let told = explained(&client, "price:7").await["entry"]["hits"].as_u64().unwrap() - before;
                // Thread-local hits are reported in batches: first of 32, later of a sixty-fourth of
                // all.
                assert!((calls - calls / 8 - 32..=calls + calls / 8).contains(&told), "{told} of {calls}");
            }
        })
        .await;
}

#[cached(name = "explain.route", key = "route:{from}:{to}")]
fn route(from: &str, to: &str) -> u8 {
    1
}

#[tokio::test]
async fn a_key_is_found_as_the_page_prints_it_and_near_ones_are_suggested() {
    let test = async |client: Client| {
        route("a:b", "c:d");
        route("EGLL", "KJFK");
        for printed in ["route:a:b:c:d", "explain.route:route:a:b:c:d"] {
            let found = explained(&client, printed).await;
            assert_eq!((&found["state"], &found["key"]), (&json!("fresh"), &json!("route:a%3Ab:c%3Ad")));
        }
        for typed in ["route:egll:kjfk", "EGLL", "%22route:EGLL:KJFK%22", "route:EGLL:KJKF"] {
            let found = explained(&client, typed).await;
            assert_eq!(
                (&found["reason"], &found["near"]),
                (&Value::Null, &json!(["route:EGLL:KJFK"])),
                "{typed}"
            );
        }
        // Two keys are printed alike, so neither is the answer.
        route("a", "b:c:d");
        assert_eq!(explained(&client, "route:a:b:c:d").await["near"].as_array().unwrap().len(), 2);
        assert_eq!(explained(&client, "route:x:y").await["function"], "explain.route");
    };
    Shelf::new(100).with(test).await;
}

#[tokio::test]
async fn an_operator_is_named_for_an_expiry_and_a_bypass_is_shown() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    let test = async |client: Client| {
        price(&shop, 1).await.unwrap();
        shelf.wait(Duration::from_secs(4));
        client.post("/functions/shop.price/refresh").await;
        let found = explained(&client, "price:1").await;
        assert_eq!(
            (&found["reason"], &found["expired_by"]["by"]),
            (&json!("expired"), &json!("an operator"))
        );
        assert!(found["removed_by"].is_null() && found["unused"].is_null());

        price(&shop, 2).await.unwrap();
        client.post("/functions/shop.price/bypass?for_s=60").await;
        assert_eq!(explained(&client, "price:2").await["unused"], "bypass");
        assert_eq!(client.get("/health").await["warnings"][0]["kind"], "bypassed_by_operator");
    };
    shelf.with(test).await;
}

#[invalidates(tags = ["price:{id}"])]
async fn slow_change(id: u64) {
    std::future::pending().await
}

#[tokio::test]
async fn a_running_write_that_hides_the_entry_is_named() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    let test = async |client: Client| {
        for id in [1, 2] {
            price(&shop, id).await.unwrap();
        }
        let mut write = Box::pin(slow_change(1));
        assert!((&mut write).now_or_never().is_none());
        shelf.wait(Duration::from_secs(3));
        let found = explained(&client, "price:1").await;
        assert_eq!(found["hidden_by"]["function"], "explain::slow_change");
        assert_eq!(found["now"].as_u64().unwrap() - found["hidden_by"]["since"].as_u64().unwrap(), 3_000);
        assert!(explained(&client, "price:2").await["hidden_by"].is_null());
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn a_ttl_from_a_setting_is_shown_as_one() {
    let config = serde_json::from_value(json!({"functions": {"shop.price": {"ttl": "30s"}}})).unwrap();
    let runtime = Runtime::builder().cache(HydraCache::local().name("main")).config(config).build().unwrap();
    let test = async |client: Client| {
        let function = client.get("/functions/shop.price").await;
        for found in [&explained(&client, "price:1").await, &function] {
            assert_eq!((&found["ttl_ms"], &found["ttl_from"]), (&json!(30_000), &json!("setting")));
        }
        assert_eq!(function["declared_ttl_ms"], 600_000);
    };
    Shelf { runtime, ..Shelf::new(1) }.with(test).await;
}

#[cached(name = "explain.nearby", key = "nearby:{id}", tags = |near| [near.clone()])]
fn nearby(id: u64) -> String {
    format!("price:{}", id + 1)
}

#[tokio::test]
async fn a_write_of_a_computed_tag_is_listed_before_any_reload() {
    let shelf = Shelf::new(100);
    let test = async |client: Client| {
        nearby(1);
        shelf.wait(Duration::from_secs(1));
        change_price(2).await.unwrap();
        let writes = client.get("/functions/explain.nearby").await["invalidated_by"].take();
        assert_eq!(
            (&writes[0]["function"], &writes[0]["target"]),
            (&json!("client::change_price"), &json!("price:2"))
        );
    };
    shelf.with(test).await;
}

#[cached(name = "explain.rank", key = "rank:{id}", ttl = "1s")]
fn rank(id: u64) -> u64 {
    id
}

#[tokio::test]
async fn the_time_between_uses_is_the_same_in_the_report_and_in_the_advice() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    let test = async |client: Client| {
        for round in 0..200 {
            price(&shop, 1).await.unwrap();
            if round % 2 == 0 {
                rank(1);
            }
            if round % 4 == 3 {
                change_price(1).await.unwrap();
            }
            shelf.wait(Duration::from_millis(720));
            shelf.runtime.default_cache().sweep();
        }
        for (function, gap) in [("explain.rank", 1_440.0), ("shop.price", 720.0)] {
            let found = client.get(&format!("/functions/{function}")).await["gap_ms"].as_f64().unwrap();
            assert!((found / gap - 1.0_f64).abs() < 0.03, "{function}: {found}");
        }
        assert!(client.get("/health").await.to_string().contains("Uses are 1.4 s apart"));
    };
    shelf.with(test).await;
}
