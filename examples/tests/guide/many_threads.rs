//! The recipe of the page on testing, for axum on a tokio runtime with several threads.

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::{Router, routing::get};
use hydracache::prelude::*;
use tokio::net::TcpListener;

#[cached(skip(cents))]
async fn price(cents: u64, id: u64) -> u64 {
    cents + id
}

fn in_current_runtime(app: Router) -> Router {
    let runtime = Runtime::current();
    app.layer(from_fn(move |request: Request, next: Next| runtime.scope(next.run(request))))
}

/// A test with its own data.
async fn test_with(cents: u64, wrap: fn(Router) -> Router) {
    let app = Router::new().route("/price", get(async move || price(cents, 7).await.to_string()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/price", listener.local_addr().unwrap());
    let server = tokio::spawn(axum::serve(listener, wrap(app)).into_future());
    for _ in 0..4 {
        let client = reqwest::Client::builder().no_proxy().build().unwrap();
        let shown = client.get(&url).send().await.unwrap().text().await.unwrap();
        assert_eq!(shown, (cents + 7).to_string());
    }
    assert_eq!((price::stats().loads, price::stats().hits), (1, 3));
    server.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_test_has_its_own_cache_in_all_tasks_of_its_server() {
    let recipe = super::blocks(include_str!("../../../docs/guide/testing.md"), "rust,ignore")[0];
    assert!(include_str!("many_threads.rs").contains(recipe));
    Runtime::isolated().scope(test_with(100, in_current_runtime)).await;
    Runtime::isolated().scope(test_with(200, in_current_runtime)).await;
}

#[hydracache::test(flavor = "multi_thread")]
async fn with_our_attribute_the_server_needs_no_middleware() {
    test_with(300, |app| app).await;
}
