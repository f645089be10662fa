//! `explain`: what is known about one key.

use std::time::Duration;

use hydracache::{IgnoreCase, cached, invalidates};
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
