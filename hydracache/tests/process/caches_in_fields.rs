//! The actuator shows caches that are built after its routes, and keeps none alive.

use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use hydracache::actuator::HydraCacheActuator;
use hydracache::prelude::*;
use hydracache::registry::HydraCacheRegistry;
use serde_json::{Value, json};
use test_tools::wait::until_blocking;
use tower::ServiceExt as _;

use super::{block_on, in_own_process, stores};

struct Client {
    cache: HydraCache,
}

#[cached_impl(cache = self.cache, receiver = skip)]
impl Client {
    fn new(name: &str) -> Self {
        Self { cache: HydraCache::local().name(name).build() }
    }

    #[cached]
    fn get(&self) -> Arc<u64> {
        Arc::new(7)
    }
}

fn get(routes: &Router, path: &str) -> String {
    block_on(async {
        let answer = routes.clone().oneshot(Request::get(path).body(Body::empty()).unwrap()).await.unwrap();
        assert_eq!(answer.status(), 200, "{path}");
        String::from_utf8(axum::body::to_bytes(answer.into_body(), usize::MAX).await.unwrap().into()).unwrap()
    })
}

fn root(routes: &Router) -> Value {
    serde_json::from_str(&get(routes, "/application")).unwrap()
}

#[test]
fn clients_come_and_go() {
    in_own_process("caches_in_fields::clients_come_and_go", &[], || {
        let (early, manual) = (Client::new("early"), Client::new("manual"));
        let value = Arc::downgrade(&early.get());
        let routes = HydraCacheActuator::discover().routes();
        let _late = Client::new("late");
        drop(early);
        until_blocking("the list changes", || {
            root(&routes)["caches"] == json!(["default", "manual", "late"])
        });
        until_blocking("the value is dropped", || value.strong_count() == 0);

        stores(&manual.cache);
        block_on(manual.cache.get::<i32>("key")).unwrap();
        assert!(get(&routes, "/functions").contains("direct calls of manual"));
        for path in ["/caches", "/health", "/metrics", "/caches/late/diagnostics"] {
            assert!(!get(&routes, path).contains("\"early\""), "{path}");
        }
    });
}

#[test]
fn a_registry_keeps_its_caches() {
    let cache = HydraCache::local().standalone().build();
    stores(&cache);
    let routes = HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("only", cache)).routes();
    assert!(get(&routes, "/caches").contains("\"entries\":1"));
}

#[test]
fn a_cache_for_each_connection_is_counted_and_keeps_the_metrics_small() {
    let name = "caches_in_fields::a_cache_for_each_connection_is_counted_and_keeps_the_metrics_small";
    in_own_process(name, &[], || {
        let routes = HydraCacheActuator::discover().routes();
        let _caches: Vec<_> = (0..100).map(|_| HydraCache::local().build()).collect();
        until_blocking("68 caches are left out", || root(&routes)["omitted_caches"] == 68);
        assert_eq!(get(&routes, "/metrics").matches("hydracache_entries{").count(), 33);
    });
}
