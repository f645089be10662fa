//! `ReadYourWritesLayer`. The tests of the `users` example run it on Redis.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::task::{Context, Poll};

use http::header::{COOKIE, SET_COOKIE};
use http::{Method, Request, Response, StatusCode};
use hydracache::bus::InMemoryInvalidationBus;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::writes::ReadYourWritesLayer;
use hydracache::{HydraCache, cached};
use test_tools::log::Log;
use tower::{Layer as _, Service, ServiceExt as _, service_fn};

use crate::support::runtime_over;

#[cached(skip(source), tags = ["read_your_writes.name"], memory_only)]
async fn name(source: u8) -> u8 {
    source
}

/// A request with these `Cookie` headers, while the name in the source is `source`.
async fn get(layer: &ReadYourWritesLayer, source: u8, cookies: &[&str]) -> u8 {
    let handler = service_fn(move |_| async move { Ok::<_, Infallible>(Response::new(name(source).await)) });
    let request =
        cookies.iter().fold(Request::builder(), |request, line| request.header(COOKIE, line.as_bytes()));
    layer.layer(handler).oneshot(request.body(()).unwrap()).await.unwrap().into_body()
}

#[tokio::test]
async fn only_a_client_with_the_cookie_catches_up() {
    // Without reports and without time, only catching up shows the reader a write.
    let tier = InMemoryTier::new();
    let writer = HydraCache::local().tier(tier.clone()).build();
    let reader = HydraCache::local().clock(ManualClock::new()).tier(tier.clone().without_reports());
    let _cache = runtime_over(reader.build()).enter();
    let layer = ReadYourWritesLayer::new();
    assert_eq!(get(&layer, 0, &[]).await, 0);

    let with_cookie: [&[&str]; 3] = [&["wrote=1"], &["city=Zürich; wrote=1; a=b"], &["a=b", "wrote=1"]];
    for (cookies, source) in with_cookie.into_iter().zip(1..) {
        writer.invalidate_tag("read_your_writes.name").await.unwrap();
        assert_eq!(get(&layer, source, &[]).await, source - 1);
        assert_eq!(get(&layer, source, &["rewrote=1; wrote=10"]).await, source - 1);
        assert_eq!(get(&layer, source, cookies).await, source, "{cookies:?}");
    }
}

#[tokio::test]
async fn an_outage_neither_fails_a_request_nor_flushes() {
    let tier = InMemoryTier::new();
    let cache = HydraCache::local().clock(ManualClock::new()).tier(tier.same_connection()).build();
    let _cache = runtime_over(cache.clone()).enter();
    let layer = ReadYourWritesLayer::default();
    get(&layer, 0, &[]).await;
    tier.disconnect();
    assert_eq!(get(&layer, 1, &["wrote=1"]).await, 0);
    assert_eq!(cache.stats().catch_up_failures, 1);
}

#[tokio::test]
async fn a_bus_that_cannot_catch_up_is_logged_once() {
    let (log, _guard) = Log::of_this_thread();
    let _cache =
        runtime_over(HydraCache::local().invalidation_bus(InMemoryInvalidationBus::new(8)).build()).enter();
    let layer = ReadYourWritesLayer::new();
    for _ in 0..2 {
        assert_eq!(get(&layer, 7, &["wrote=1"]).await, 7);
    }
    assert_eq!(log.count(&["clients may not see their own writes", "second tier"]), 1, "{}", log.text());
}

/// Fails each request, and sets a cookie. As with a concurrency limit, a clone is not ready.
struct Failing {
    is_ready: bool,
}

impl Clone for Failing {
    fn clone(&self) -> Self {
        Self { is_ready: false }
    }
}

impl Service<Request<()>> for Failing {
    type Response = Response<()>;
    type Error = http::Error;
    type Future = Ready<http::Result<Response<()>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<http::Result<()>> {
        self.is_ready = true;
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Request<()>) -> Self::Future {
        assert!(self.is_ready);
        ready(Response::builder().status(StatusCode::BAD_GATEWAY).header(SET_COOKIE, "a=b").body(()))
    }
}

#[tokio::test]
async fn each_unsafe_method_adds_the_cookie_even_if_it_fails() {
    let mut service = ReadYourWritesLayer::new().layer(Failing { is_ready: false });
    let mut cookies_after = async |method: &Method| {
        let request = Request::builder().method(method).body(()).unwrap();
        let response = service.ready().await.unwrap().call(request).await.unwrap();
        response.headers().get_all(SET_COOKIE).iter().cloned().collect::<Vec<_>>()
    };
    for method in [Method::GET, Method::HEAD, Method::OPTIONS] {
        assert_eq!(cookies_after(&method).await, ["a=b"], "{method}");
    }
    for method in [Method::POST, Method::PUT, Method::PATCH, Method::DELETE] {
        assert_eq!(cookies_after(&method).await, ["a=b", "wrote=1; Max-Age=3; Path=/"], "{method}");
    }
}
