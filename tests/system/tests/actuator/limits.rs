//! Requests that are too long or too many.

use axum::body::Body;
use axum::http::{Method, Request, StatusCode};
use tower::ServiceExt;

use super::client::{Client, PREFIX, Shelf, TOKEN};

#[tokio::test]
async fn long_requests_are_refused() {
    Shelf::new(10)
        .with(async |client| {
            let (status, body) =
                client.get_text(&format!("/caches/main/explain?key={}", "x".repeat(9_000))).await;
            assert_eq!(status, StatusCode::URI_TOO_LONG, "{body}");
            let (status, body) =
                client.get_text(&format!("/caches/main/explain?key={}", "x".repeat(1_025))).await;
            assert_eq!(status, StatusCode::OK);
            assert!(body.contains(":%sha256="), "{body}");
            let request = Client::write(Method::POST, "/caches/main/invalidate")
                .header("authorization", format!("Bearer {TOKEN}"))
                .body(Body::from(vec![b' '; 20_000]));
            let (status, body) = client.send(request.unwrap()).await;
            assert_eq!(status, StatusCode::BAD_REQUEST);
            assert!(body.contains("the body may have at most 16384 bytes"), "{body}");
            for dry_run in [true, false] {
                let path = format!("/caches/main/invalidate?dry_run={dry_run}&tag={}", "x".repeat(4_097));
                let (status, problem) = client.post(&path).await;
                assert_eq!(status, StatusCode::BAD_REQUEST);
                assert!(problem["detail"].as_str().unwrap().contains("at most 4096"), "{problem}");
            }
        })
        .await;
}

#[tokio::test]
async fn the_number_of_event_streams_is_limited() {
    Shelf::new(10)
        .with(async |client| {
            let open = async || {
                let request = Request::get(format!("{PREFIX}/events")).body(Body::empty()).unwrap();
                client.router().oneshot(request).await.unwrap()
            };
            let mut streams = Vec::new();
            for _ in 0..64 {
                streams.push(open().await);
            }
            assert!(streams.iter().all(|stream| stream.status() == StatusCode::OK));
            let refused = open().await;
            assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
            assert_eq!(refused.headers()["retry-after"], "1");
            assert_eq!(client.get_text("/health").await.0, StatusCode::OK, "reports are not affected");
            streams.pop();
            assert_eq!(open().await.status(), StatusCode::OK, "a closed stream makes room");
        })
        .await;
}
