//! All routes, and the errors of wrong requests.

use std::collections::HashMap;

use axum::body::Body;
use axum::http::{Method, StatusCode};
use hydracache::HydraCacheEntity;
use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::client::{Client, Shelf, SoldOut, TOKEN};

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "parcel", id = u64, collection = "parcels")]
struct Parcel {
    id: u64,
}

#[hydracache::cached(loader, name = "shop.parcel", key = "parcel:{id}")]
async fn parcel(id: u64) -> Parcel {
    Parcel { id }
}

#[tokio::test]
async fn everything_annotated_is_listed_before_its_first_call() {
    Shelf::new(10)
        .with(async |client| {
            let root = client.get("").await;
            assert_eq!(
                (&root["application"], &root["version"], &root["caches"]),
                (&json!("shop"), &json!("1.2.3"), &json!(["main"]))
            );
            assert_eq!(root["links"]["ui"], "./hydracache/ui/");
            let below = client.get("/application").await;
            assert_eq!((&below["caches"], &below["links"]["ui"]), (&root["caches"], &json!("./ui/")));
            for link in client.get("/").await["links"].as_object().unwrap().values() {
                let path = link.as_str().unwrap().trim_start_matches('.');
                // The stream of events never ends.
                if path != "/events" {
                    assert_eq!(client.get_text(path).await.0, StatusCode::OK, "{path}");
                }
            }
            let has = |list: &Value, field: &str, value: &str| {
                list.as_array().unwrap().iter().any(|item| item[field] == value)
            };
            assert!(has(&client.get("/functions").await["functions"], "name", "shop.parcel"));
            assert!(has(&client.get("/entities").await, "entity", "parcel"));
            assert!(has(&client.get("/loaders").await, "name", "shop.parcel"));
            assert!(has(&client.get("/invalidators").await, "function", "client::change_price"));
            let graph = client.get("/graph").await;
            let edges: Vec<_> =
                graph.as_array().unwrap().iter().filter(|edge| edge["read"] == "shop.price").collect();
            let by = |write: &str| edges.iter().find(|edge| edge["write"] == write).unwrap()["scope"].clone();
            assert_eq!(
                (by("client::change_price"), by("client::recall")),
                (json!("tag"), json!("key")),
                "{graph}"
            );
            parcel(1).await;
            assert_eq!(client.get("/caches/main/stats").await["loads"], 1);
        })
        .await;
}

#[tokio::test]
async fn each_report_works_with_cached_errors_and_missing_rows() {
    #[hydracache::cached(name = "shop.refused", errors = "1m")]
    async fn refused() -> Result<u8, SoldOut> {
        Err(SoldOut)
    }
    #[hydracache::cached(name = "shop.missing", bulk = ids, none = "1m")]
    async fn missing(ids: &[u8]) -> HashMap<u8, u8> {
        ids.iter().filter(|id| **id > 0).map(|id| (*id, 1)).collect()
    }

    Shelf::new(10)
        .with(async |client| {
            assert!(refused().await.is_err() && missing(&[0]).await.is_empty());
            assert_eq!(client.get("/health").await["status"], "serving");
            for path in ["/functions", "/functions/shop.refused", "/functions/shop.missing", "/caches/main"] {
                client.get(path).await;
            }
            assert_eq!(client.get_text("/metrics").await.0, StatusCode::OK);
        })
        .await;
}

#[tokio::test]
async fn wrong_requests_say_what_to_do() {
    Shelf::new(10)
        .with(async |client| {
            for (path, status, detail) in [
                ("/function", 404, "there is no route `/function`; `/` lists the routes"),
                ("/functions/nobody", 404, "there is no function named `nobody`; `/functions` lists them"),
                ("/functions/%2e%2e%2f%00", 404, "there is no function named"),
                ("/functions/%ff", 400, "Invalid UTF-8"),
                ("/caches/other", 404, "there is no cache named `other`; `/caches` lists them"),
                ("/caches/other/stats", 404, "there is no cache named `other`"),
                ("/caches/other/explain?key=a", 404, "there is no cache named `other`"),
                ("/caches/main/explain", 400, "missing field `key`"),
                ("/caches/main/flush", 405, "changes are made with POST"),
                ("/cluster", 404, "this process has no cluster"),
                ("/tier", 404, "this process has no second tier"),
                ("/ui/../../secret", 404, "there is no route"),
            ] {
                let (found, body) = client.get_text(path).await;
                let problem: Value = serde_json::from_str(&body).unwrap_or_else(|_| panic!("{path}: {body}"));
                assert_eq!((found.as_u16(), &problem["status"]), (status, &json!(status)), "{path}: {body}");
                assert!(problem["detail"].as_str().unwrap().contains(detail), "{path}: {body}");
            }
        })
        .await;
}

#[tokio::test]
async fn wrong_parameters_of_writes_change_nothing() {
    Shelf::new(10)
        .with(async |client| {
            let one_of = "pass exactly one of `key`, `tag`, `namespace` and `prefix`";
            let seconds = "pass `for_s` with a number of seconds from 1 to 86400";
            for (path, body, detail) in [
                ("/caches/main/invalidate", "", one_of),
                ("/caches/main/invalidate?key=a&tag=b", "", one_of),
                ("/caches/main/invalidate?keys=a", "", "unknown field `keys`"),
                ("/caches/main/invalidate", "{\"tag\": 7}", "invalid type: integer `7`"),
                ("/caches/main/invalidate", "{\"tag\": ", "EOF while parsing"),
                ("/caches/main/flush?dry=true", "", "unknown field `dry`"),
                ("/caches/main/flush?dry_run=true", "{}", "but not in both"),
                ("/caches/main/invalidate?dry_run=true", "{\"prefix\": \"\"}", "but not in both"),
                ("/functions/shop.price/bypass", "", seconds),
                ("/functions/shop.price/bypass?for_s=0", "", seconds),
                ("/functions/shop.price/bypass?for_s=86401", "", seconds),
                ("/functions/shop.price/bypass?on=false&for_s=5", "", "takes no `for_s`"),
            ] {
                let request =
                    Client::write(Method::POST, path).header("authorization", format!("Bearer {TOKEN}"));
                let (status, problem) = client.send(request.body(Body::from(body)).unwrap()).await;
                assert_eq!(status, StatusCode::BAD_REQUEST, "{path} {body}: {problem}");
                let problem: Value = serde_json::from_str(&problem).unwrap();
                assert!(problem["detail"].as_str().unwrap().contains(detail), "{path} {body}: {problem}");
            }
            assert_eq!(client.get("/caches/main/stats").await["flushes"], 0);
        })
        .await;
}

#[tokio::test]
async fn a_registry_without_caches_has_reports() {
    let client = Client::of(HydraCacheActuator::new(HydraCacheRegistry::new()));
    for path in ["", "/functions", "/health", "/metrics"] {
        assert_eq!(client.get_text(path).await.0, StatusCode::OK, "{path}");
    }
}
