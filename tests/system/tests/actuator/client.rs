//! Shared by all tests: requests without a socket, and annotated functions of a small shop.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Method, Request, StatusCode};
use hydracache::actuator::{BearerToken, HydraCacheActuator};
use hydracache::testing::ManualClock;
use hydracache::{HydraCache, Runtime, cached, invalidates};
use serde_json::Value;
use tower::ServiceExt;

pub(crate) const TOKEN: &str = "a long and random text";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SoldOut;

impl std::fmt::Display for SoldOut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("sold out")
    }
}

impl std::error::Error for SoldOut {}

/// Counts the loads. A different number of loads is a different value.
#[derive(Debug, Default)]
pub(crate) struct Shop(AtomicU64);

impl Shop {
    pub(crate) fn loads(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

#[cached(name = "shop.price", key = "price:{id}", tags = ["prices", "price:{id}"], ttl = "10m", skip(shop))]
pub(crate) async fn price(shop: &Shop, id: u64) -> Result<u64, SoldOut> {
    shop.0.fetch_add(1, Ordering::Relaxed);
    if id == 0 { Err(SoldOut) } else { Ok(100 + id) }
}

#[invalidates(tags = ["price:{id}"])]
pub(crate) async fn change_price(id: u64) -> Result<(), SoldOut> {
    Ok(())
}

#[invalidates(price(id))]
pub(crate) async fn recall(id: u64) -> Result<(), SoldOut> {
    Ok(())
}

/// The runtime of a test, whose clock stands still.
pub(crate) struct Shelf {
    pub(crate) runtime: Runtime,
    pub(crate) clock: ManualClock,
}

impl Shelf {
    /// A runtime with room for `capacity` entries.
    pub(crate) fn new(capacity: u64) -> Self {
        let clock = ManualClock::new();
        let cache = HydraCache::local().name("main").max_capacity(capacity).clock(clock.clone()).build();
        Self { runtime: Runtime::builder().cache(cache).build().unwrap(), clock }
    }

    /// Runs a test with the actuator of this runtime.
    pub(crate) async fn with<F: AsyncFnOnce(Client)>(&self, test: F) {
        self.runtime.scope(async { test(Client::new()).await }).await;
    }

    pub(crate) fn wait(&self, duration: Duration) {
        self.clock.advance(duration);
    }
}

/// Sends requests to the routes of an actuator.
#[derive(Clone)]
pub(crate) struct Client(Router);

/// The path of the actuator in an application.
pub(crate) const PREFIX: &str = "/actuator/hydracache";

impl Client {
    /// The actuator of the current runtime, with writes for [`TOKEN`].
    pub(crate) fn new() -> Self {
        Self::of(HydraCacheActuator::discover().application("shop", "1.2.3").writes(BearerToken::new(TOKEN)))
    }

    pub(crate) fn of(actuator: HydraCacheActuator) -> Self {
        Self(Router::new().nest_service(PREFIX, actuator.routes()))
    }

    pub(crate) fn router(&self) -> Router {
        self.0.clone()
    }

    pub(crate) async fn send(&self, request: Request<Body>) -> (StatusCode, String) {
        let response = self.0.clone().oneshot(request).await.unwrap();
        let status = response.status();
        let body = to_bytes(response.into_body(), 1 << 24).await.unwrap();
        (status, String::from_utf8(body.into()).unwrap())
    }

    /// A read by an operator.
    pub(crate) async fn get_text(&self, path: &str) -> (StatusCode, String) {
        self.send(Self::read(path).header("x-hydracache-token", TOKEN).body(Body::empty()).unwrap()).await
    }

    /// A read without a token.
    pub(crate) fn read(path: &str) -> axum::http::request::Builder {
        Request::get(format!("{PREFIX}{path}"))
    }

    /// The JSON of a route that must answer with 200.
    pub(crate) async fn get(&self, path: &str) -> Value {
        let (status, body) = self.get_text(path).await;
        assert_eq!(status, StatusCode::OK, "{path}: {body}");
        serde_json::from_str(&body).unwrap()
    }

    /// A write by an operator.
    pub(crate) async fn post(&self, path: &str) -> (StatusCode, Value) {
        let request = Self::write(Method::POST, path).header("authorization", format!("Bearer {TOKEN}"));
        let (status, body) = self.send(request.body(Body::empty()).unwrap()).await;
        (status, serde_json::from_str(&body).unwrap())
    }

    /// A write without a token.
    pub(crate) fn write(method: Method, path: &str) -> axum::http::request::Builder {
        Request::builder().method(method).uri(format!("{PREFIX}{path}")).header("x-hydracache", "test")
    }

    /// The misses of `shop.price` by reason.
    pub(crate) async fn missed(&self) -> Value {
        self.get("/functions/shop.price").await["missed"].clone()
    }
}
