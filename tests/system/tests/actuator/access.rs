//! Who may change caches.

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use hydracache::actuator::{BearerToken, Denied, HydraCacheActuator};
use serde_json::json;

use super::client::{Client, Shelf, Shop, TOKEN, price};

/// Every route that changes something.
const WRITES: [&str; 4] = [
    "/caches/main/invalidate?prefix=",
    "/caches/main/flush",
    "/functions/shop.price/refresh",
    "/functions/shop.price/bypass?for_s=60",
];

#[tokio::test]
async fn an_actuator_without_access_has_no_writes() {
    Shelf::new(10)
        .with(async |_| {
            let client = Client::of(HydraCacheActuator::discover());
            assert_eq!(client.get("").await["writes"], false);
            for path in WRITES {
                let request = Client::write(Method::POST, path).body(Body::empty()).unwrap();
                let (status, body) = client.send(request).await;
                assert_eq!(status, StatusCode::NOT_FOUND, "{path}: {body}");
            }
        })
        .await;
}

#[tokio::test]
async fn writes_need_the_header_and_the_right_token() {
    let (shelf, shop) = (Shelf::new(10), Shop::default());
    shelf
        .with(async |client| {
            price(&shop, 1).await.unwrap();
            let bearer = |token: &str| Some(format!("Bearer {token}"));
            for path in WRITES {
                let other_site =
                    Client::write(Method::POST, path).header("authorization", format!("Bearer {TOKEN}"));
                let mut other_site = other_site.body(Body::empty()).unwrap();
                other_site.headers_mut().remove("x-hydracache");
                let (status, body) = client.send(other_site).await;
                assert_eq!(status, StatusCode::FORBIDDEN, "{path}");
                assert!(body.contains("send the header `x-hydracache`"), "{body}");
                let longer = format!("{TOKEN}.");
                for token in [
                    None,
                    bearer(""),
                    bearer("wrong"),
                    bearer(&TOKEN[1..]),
                    bearer(&longer),
                    Some(TOKEN.to_owned()),
                ] {
                    let mut request = Client::write(Method::POST, path);
                    if let Some(token) = &token {
                        request = request.header("authorization", token);
                    }
                    let (status, body) = client.send(request.body(Body::empty()).unwrap()).await;
                    assert_eq!(status, StatusCode::UNAUTHORIZED, "{path} with {token:?}");
                    assert!(body.contains("Authorization: Bearer <token>"), "{body}");
                }
            }
            assert!(price::peek(1).is_some(), "nothing was changed");
            assert_eq!(client.get("/functions/shop.price").await["bypassed"], false);
        })
        .await;
}

#[tokio::test]
async fn an_application_can_use_its_own_accounts() {
    Shelf::new(10)
        .with(async |_| {
            let access =
                |request: &Parts| match request.headers.get("x-account").map(|name| name.to_str().unwrap()) {
                    None => Err(Denied::Unknown),
                    Some("guest") => Err(Denied::Forbidden),
                    Some(name) => Ok(name.to_owned()),
                };
            let client = Client::of(HydraCacheActuator::discover().writes(access));
            let flush = async |account: &str| {
                let request = Client::write(Method::POST, "/caches/main/flush").header("x-account", account);
                client.send(request.body(Body::empty()).unwrap()).await.0
            };
            assert_eq!((flush("guest").await, flush("ada").await), (StatusCode::FORBIDDEN, StatusCode::OK));
            let marks = client.get("/functions/shop.price").await["marks"].clone();
            assert_eq!((marks.as_array().unwrap().len(), &marks[0]["text"]), (1, &json!("Flushed by ada")));
        })
        .await;
}

#[tokio::test]
async fn a_token_beside_a_login_counts_as_a_bearer_token() {
    Shelf::new(10)
        .with(async |client| {
            let own = |request: &Parts| {
                let is_right = request
                    .headers
                    .get("authorization")
                    .is_some_and(|given| *given == format!("Bearer {TOKEN}"));
                if is_right { Ok("ada".to_owned()) } else { Err(Denied::Unknown) }
            };
            for client in [client, Client::of(HydraCacheActuator::discover().writes(own))] {
                for (token, status) in [(TOKEN, 200), ("wrong", 401), ("", 401)] {
                    let request = Client::write(Method::POST, "/caches/main/flush")
                        .header("authorization", "Basic b3BzOnNlc2FtZQ==")
                        .header("x-hydracache-token", token);
                    assert_eq!(client.send(request.body(Body::empty()).unwrap()).await.0, status, "{token}");
                }
            }
        })
        .await;
}

#[test]
#[should_panic(expected = "has 0 bytes and could be guessed")]
fn an_empty_token_is_refused() {
    let _ = BearerToken::new("");
}

#[test]
fn a_token_is_not_printed() {
    assert!(!format!("{:?}", BearerToken::new(TOKEN)).contains(TOKEN));
}
