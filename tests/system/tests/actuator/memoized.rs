//! Functions with `#[memoize]` in the routes. Tests share their tables, so each test has its own function.

use std::collections::HashSet;

use axum::body::Body;
use axum::http::{Method, StatusCode};
use hydracache::memoize;
use serde_json::{Value, json};

use super::client::Client;

/// The listed functions whose name contains `part`.
async fn listed(client: &Client, part: &str) -> Vec<Value> {
    let mut all = client.get("/functions").await["memoized"].as_array().unwrap().clone();
    all.retain(|function| name(function).contains(part));
    all
}

fn name(function: &Value) -> &str {
    function["name"].as_str().unwrap()
}

#[hydracache::test]
async fn counters_are_listed_without_times_and_outside_the_totals() {
    const LINE: u32 = line!() + 2;
    #[memoize(max_capacity = 1)]
    fn square(n: u64) -> u64 {
        n * n
    }
    let client = Client::new();
    assert_eq!(listed(&client, "square").await[0]["loads"], 0);
    assert_eq!([1, 2, 3, 3, 3, 3, 3].map(square), [1, 4, 9, 9, 9, 9, 9]);

    let found = &listed(&client, "square").await[0];
    let expected = json!({
        "name": name(found), "file": file!(), "line": LINE, "enabled": true,
        "hits": 4, "loads": 3, "evictions": 2, "entries": 1, "max_capacity": 1,
    });
    assert_eq!(*found, expected);
    let all = client.get("/functions").await;
    assert_eq!(all["totals"]["calls"], 0);
    assert!(!all["functions"].to_string().contains("square"));
    assert_eq!(client.get("/health").await["warnings"], json!([]));

    let (_, metrics) = client.get_text("/metrics").await;
    let series: Vec<_> = metrics.lines().filter(|line| line.contains("square")).collect();
    let expected = [("hits_total", 4), ("loads_total", 3), ("evictions_total", 2), ("entries", 1)].map(
        |(metric, value)| format!("hydracache_memoized_{metric}{{function=\"{}\"}} {value}", name(found)),
    );
    assert_eq!(series, expected);
}

#[hydracache::test]
async fn equal_names_have_their_own_series_and_are_cleared_separately() {
    let first = {
        #[memoize]
        fn namesake(n: u8) -> u8 {
            n + 1
        }
        assert_eq!(namesake(1), 2);
        namesake::stats
    };
    let second = {
        #[memoize]
        fn namesake(n: u8) -> u8 {
            n + 2
        }
        assert_eq!([1, 2].map(namesake), [3, 4]);
        namesake::stats
    };
    let client = Client::new();
    let both = listed(&client, "namesake").await;
    assert_eq!(name(&both[1]), format!("{}-2", name(&both[0])));
    let (_, metrics) = client.get_text("/metrics").await;
    let lines = metrics.lines().filter(|line| line.contains("_memoized_") && line.contains("namesake"));
    let series: HashSet<_> = lines.map(|line| line.rsplit_once(' ').unwrap().0).collect();
    assert_eq!(series.len(), 8);

    let clear = format!("/memoized/{}/clear", name(&both[1]));
    let without_token = Client::write(Method::POST, &clear).body(Body::empty()).unwrap();
    assert_eq!(client.send(without_token).await.0, StatusCode::UNAUTHORIZED);
    assert_eq!(client.post(&format!("{clear}?dry_run=true")).await.1, json!({"entries": 2}));
    assert_eq!(client.post(&clear).await.1, json!({"entries": 2}));
    assert_eq!((first().entries, second().entries), (1, 0));
}

#[hydracache::test]
async fn other_actions_are_refused_with_the_one_that_works() {
    #[memoize]
    fn cube(n: u64) -> u64 {
        n.pow(3)
    }
    assert_eq!(cube(2), 8);
    let client = Client::new();
    let found = &listed(&client, "cube").await[0];
    let clear = format!("/memoized/{}/clear", name(found));
    for action in ["refresh", "bypass?for_s=60"] {
        let (status, problem) = client.post(&format!("/functions/{}/{action}", name(found))).await;
        assert_eq!(status, StatusCode::NOT_FOUND);
        assert!(problem["detail"].as_str().unwrap().contains(&clear), "{problem}");
    }
    assert_eq!(client.post(&clear).await.1, json!({"entries": 1}));
    let (_, problem) = client.post("/memoized/shop.price/clear").await;
    assert_eq!(
        problem["detail"],
        "there is no memoized function named `shop.price`; `/functions` lists them"
    );
}
