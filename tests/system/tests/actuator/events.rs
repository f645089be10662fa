//! The stream of events.

use axum::body::Body;
use futures_util::StreamExt;
use serde_json::{Value, json};
use tower::ServiceExt;

use super::client::{Client, Shelf, Shop, TOKEN, change_price, price};

/// Reads the stream of events as a browser does.
struct Reader(axum::body::BodyDataStream);

impl Reader {
    async fn new(client: &Client, last: Option<&str>) -> Self {
        let mut request = Client::read("/events").header("x-hydracache-token", TOKEN);
        if let Some(last) = last {
            request = request.header("last-event-id", last);
        }
        let response = client.router().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        assert_eq!(response.headers()["x-accel-buffering"], "no");
        Self(response.into_body().into_data_stream())
    }

    /// The name, the id and the data of the next event.
    async fn next(&mut self) -> (String, String, Value) {
        let frame = self.0.next().await.unwrap().unwrap();
        let text = std::str::from_utf8(&frame).unwrap();
        let field = |name| text.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().to_owned();
        (field("event:"), field("id:"), serde_json::from_str(&field("data:")).unwrap())
    }
}

#[tokio::test]
async fn new_events_arrive_and_a_reader_can_continue() {
    let (shelf, shop) = (Shelf::new(100), Shop::default());
    shelf
        .with(async |client| {
            let mut reader = Reader::new(&client, None).await;
            change_price(1).await.unwrap();
            let (kind, id, data) = reader.next().await;
            assert_eq!(
                (kind.as_str(), &data["cache"], &data["target"]),
                ("invalidation", &json!("main"), &json!("price:1"))
            );
            assert_eq!((&data["scope"], &data["function"]), (&json!("tag"), &json!("client::change_price")));
            assert!(data["file"].as_str().unwrap().ends_with("client.rs"), "{data}");
            let _ = price(&shop, 0).await;
            let (kind, failed, data) = reader.next().await;
            assert_eq!(
                (kind.as_str(), &data["function"], &data["error"]),
                ("load_failed", &json!("shop.price"), &json!("sold out"))
            );
            let mut later = Reader::new(&client, Some(&id)).await;
            assert_eq!(later.next().await.1, failed, "only events after the last one that was received");
        })
        .await;
}

#[tokio::test]
async fn a_new_reader_gets_the_latest_fifty() {
    Shelf::new(100)
        .with(async |client| {
            for id in 0..80 {
                change_price(id).await.unwrap();
            }
            let mut reader = Reader::new(&client, None).await;
            for id in 30..80 {
                assert_eq!(reader.next().await.2["target"], format!("price:{id}"));
            }
            change_price(80).await.unwrap();
            assert_eq!(reader.next().await.2["target"], "price:80");
        })
        .await;
}

#[tokio::test]
async fn a_reader_with_the_id_of_another_process_gets_the_events_of_this_one() {
    Shelf::new(100)
        .with(async |client| {
            change_price(7).await.unwrap();
            for other in ["1000000", "9000000000000000"] {
                let (_, id, data) = Reader::new(&client, Some(other)).await.next().await;
                assert_eq!(data["target"], "price:7");
                assert!(
                    (1 << 50..1 << 53).contains(&id.parse::<u64>().unwrap()),
                    "above earlier processes, and exact in JavaScript"
                );
            }
        })
        .await;
}

#[hydracache::cached(name = "events.rate", key = "rate")]
async fn rate() -> Result<u8, String> {
    Err("https://app:hunter2@shop.test/?api_key=hunter2".to_owned())
}

#[tokio::test]
async fn the_secrets_in_the_url_of_an_error_are_masked() {
    let shelf = Shelf::new(100);
    shelf
        .with(async |client| {
            let mut reader = Reader::new(&client, None).await;
            rate().await.unwrap_err();
            for shown in [reader.next().await.2, client.get("/health").await].map(|json| json.to_string()) {
                assert!(
                    shown.contains("https://app:***@shop.test/?api_key=***") && !shown.contains("hunter2"),
                    "{shown}"
                );
            }
        })
        .await;
}
