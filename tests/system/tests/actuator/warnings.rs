//! The warnings about functions, and that their fixes are right.

use std::time::Duration;

use hydracache::cached;
use serde_json::{Value, json};

use super::client::{Client, Shelf, Shop, change_price, price};

#[cached(name = "shop.rank", key = "rank:{id}", ttl = "1s")]
async fn rank(id: u64) -> u64 {
    id
}

#[cached(name = "shop.quote", key = "quote:{country}:{millis}")]
async fn quote(country: &str, millis: u64) -> u64 {
    country.len() as u64 + millis
}

#[cached(name = "shop.orders", key = "orders:{id}", tags = ["orders"])]
async fn orders(id: u64) -> u64 {
    id
}

#[hydracache::invalidates(tags = ["orders"])]
async fn order() {}

async fn warning(client: &Client, function: &str) -> Option<Value> {
    let health = client.get("/health").await;
    assert_eq!(health["status"], "serving");
    let mut of_function =
        health["warnings"].as_array().unwrap().iter().filter(|warning| warning["function"] == function);
    let first = of_function.next().cloned();
    assert!(of_function.next().is_none(), "{health}");
    first
}

fn contains(warning: &Value, field: &str, expected: &str) {
    assert!(warning[field].as_str().unwrap().contains(expected), "{expected} is missing in {warning}");
}

#[tokio::test]
async fn a_ttl_that_ends_before_the_next_use() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            for _ in 0..40 {
                rank(1).await;
                shelf.wait(Duration::from_secs(3));
            }
            let warning = warning(&client, "shop.rank").await.unwrap();
            assert_eq!(warning["kind"], "ttl_below_gap");
            contains(&warning, "text", "its TTL of 1 s expires before the next use");
            contains(&warning, "cure", "HYDRACACHE_FUNCTIONS__SHOP_RANK__TTL=30s");
        })
        .await;
}

#[cached(name = "shop.makers", bulk = ids, batch, skip(shelf))]
async fn makers(shelf: &Shelf, ids: &[u64]) -> std::collections::HashMap<u64, u64> {
    shelf.wait(Duration::from_millis(1));
    ids.iter().map(|id| (*id, *id)).collect()
}

#[cached(name = "shop.maker", skip(shelf))]
async fn maker(shelf: &Shelf, id: u64) -> u64 {
    shelf.wait(Duration::from_millis(1));
    id
}

#[cached(name = "shop.catalogue", skip(shelf))]
async fn catalogue(shelf: &Shelf, together: bool) {
    if together {
        futures_util::future::join_all((0..12).map(|id| makers::one(shelf, id))).await;
        return;
    }
    for id in 12..24 {
        (maker(shelf, id).await, makers::one(shelf, id).await).1.unwrap();
    }
}

#[tokio::test]
async fn a_loader_with_a_query_for_each_key() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            catalogue(&shelf, true).await;
            assert_eq!(client.get("/functions/shop.makers").await["keys_per_query"], 12.0);
            assert_eq!(warning(&client, "shop.makers").await, None);
            catalogue(&shelf, false).await;
            for (function, cure) in
                [("shop.maker", "`bulk = ids, batch`"), ("shop.makers", "`batch` merges only")]
            {
                let warning = warning(&client, function).await.unwrap();
                contains(&warning, "text", "One load of `shop.catalogue` made 12 queries");
                contains(&warning, "cure", cure);
            }
        })
        .await;
}

#[tokio::test]
async fn an_argument_that_makes_every_key_new() {
    let shelf = Shelf::new(1_000);
    shelf
        .with(async |client| {
            for millis in 0..100 {
                quote(["ch", "at"][usize::from(millis % 2 == 0)], millis).await;
            }
            assert_eq!(warning(&client, "shop.quote").await, None, "the cache has just started");
            shelf.wait(Duration::from_secs(61));
            let warning = warning(&client, "shop.quote").await.unwrap();
            assert_eq!(warning["kind"], "new_key_every_call");
            contains(&warning, "cure", "`millis` is the reason");
        })
        .await;
}

#[tokio::test]
async fn a_write_that_clears_too_much() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            for _ in 0..50 {
                orders(1).await;
                order().await;
                shelf.wait(Duration::from_secs(1));
            }
            let warning = warning(&client, "shop.orders").await.unwrap();
            assert_eq!(warning["kind"], "invalidated_often");
            contains(&warning, "cure", "warnings::order clears the tag `orders` each time");
        })
        .await;
}

#[tokio::test]
async fn failing_loads_and_unused_functions() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            assert_eq!(warning(&client, "shop.rank").await, None);
            let _ = price(&shop, 0).await;
            let failing = warning(&client, "shop.price").await.unwrap();
            assert_eq!((&failing["kind"], &failing["severity"]), (&json!("loads_fail"), &json!("error")));
            contains(&failing, "text", "1 of the last 1 loads failed: sold out");
            contains(&failing, "cure", "`stale_on_error = \"1h\"`");
            shelf.wait(Duration::from_secs(601));
            assert_eq!(warning(&client, "shop.rank").await.unwrap()["kind"], "never_called");
        })
        .await;
}

#[tokio::test]
async fn a_function_that_works_has_no_warning() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            for round in 0..100 {
                price(&shop, 1 + round % 9).await.unwrap();
                shelf.wait(Duration::from_secs(1));
            }
            change_price(1).await.unwrap();
            price(&shop, 1).await.unwrap();
            assert_eq!(warning(&client, "shop.price").await, None);
        })
        .await;
}

#[cached(name = "shop.offers", tags = ["offers", "owner:{owner}"])]
fn offers(owner: u64) -> u64 {
    owner
}

#[hydracache::invalidates(tags = ["owner:{owner}"])]
fn harmless(owner: u64) {}

#[hydracache::invalidates(tags = ["offers"])]
fn culprit() {}

#[tokio::test]
async fn the_write_that_ends_the_entries_is_blamed_and_not_the_most_frequent() {
    let shelf = Shelf::new(100);
    let test = async |client: Client| {
        for round in 0..20 {
            (0..10).for_each(|owner| _ = offers(owner));
            shelf.wait(Duration::from_millis(1));
            culprit();
            // One has no entries, and the other only those that are already invalid.
            [1_000 + round, 1, 2, 3].into_iter().for_each(harmless);
            shelf.wait(Duration::from_secs(1));
        }
        contains(&warning(&client, "shop.offers").await.unwrap(), "cure", "warnings::culprit");
        let writes = client.get("/functions/shop.offers").await["invalidated_by"].take();
        assert!(
            writes[0]["entries_ended"].as_u64() >= Some(100) && writes[1]["entries_ended"] == 0,
            "{writes}"
        );
    };
    shelf.with(test).await;
}

#[cached(name = "shop.coupon", expected_error = |error| *error == "unknown")]
async fn coupon(code: u64) -> Result<u64, &'static str> {
    Err(if code == 0 { "down" } else { "unknown" })
}

#[tokio::test]
async fn an_expected_error_is_no_alarm() {
    let test = async |client: Client| {
        assert_eq!(coupon(1).await, Err("unknown"));
        assert_eq!(warning(&client, "shop.coupon").await, None);
        assert_eq!(coupon(0).await, Err("down"));
        assert_eq!(coupon(1).await, Err("unknown"));
        contains(
            &warning(&client, "shop.coupon").await.unwrap(),
            "text",
            "1 of the last 3 loads failed: down",
        );
        assert_eq!((coupon::stats().load_failures, coupon::stats().expected_errors), (3, 2));
    };
    Shelf::new(100).with(test).await;
}
