//! The views of each cache, while caches are built and dropped.

use std::sync::{Arc, Mutex};

use axum::routing::get;
use axum::{Json, Router};
use hydracache::HydraCache;
use hydracache::actuator::HydraCacheActuator;
use hydracache::registry::HydraCacheRegistry;
use serde_json::{Value, json};
use test_fixtures::browser::Browser;

use super::memoized::serve;

const TITLES: &str = "[...document.querySelectorAll('h1.title')].map((title) => title.textContent).join()";

/// A page whose list of caches the test changes. Of the names in that list, the actuator knows three.
async fn page() -> (Arc<Mutex<Value>>, String) {
    let mut registry = HydraCacheRegistry::new();
    for name in ["one", "two", "late"] {
        registry = registry.with_cache(name, HydraCache::local().name(name).build());
    }
    let root = Arc::new(Mutex::new(
        json!({"application": "shop", "started": 0, "now": 1, "caches": ["one", "two"]}),
    ));
    let listed = Arc::clone(&root);
    let routes = Router::new().route("/application", get(async move || Json(listed.lock().unwrap().clone())));
    let page = serve(routes.fallback_service(HydraCacheActuator::new(registry).routes())).await;
    (root, format!("{page}#/memory"))
}

#[tokio::test]
async fn the_memory_view_follows_the_caches_and_counts_the_omitted_ones() {
    let test = async |browser: &Browser, root: &Arc<Mutex<Value>>| {
        browser.until(&format!("{TITLES} === 'one,two'")).await;
        root.lock().unwrap()["caches"] = json!(["one", "just dropped", "late"]);
        root.lock().unwrap()["omitted_caches"] = json!(68);
        browser.until(&format!("{TITLES} === 'one,late'")).await;
        browser.until("document.body.innerText.includes('nor the metrics show: 68')").await;
        // Otherwise the next poll would add a message after the console has been read.
        root.lock().unwrap()["caches"] = json!(["one"]);
        root.lock().unwrap()["omitted_caches"] = Value::Null;
        browser.until("!document.body.innerText.includes('nor the metrics show')").await;
        let messages = browser.console().await;
        assert!(messages.iter().all(|line| line.contains("404")), "only the dropped cache: {messages:?}");
    };
    Browser::test_at(page, test).await;
}
