//! The routes in actix-web, behind the middleware of the application.
#![cfg(feature = "actix-web")]

use std::future::poll_fn;
use std::pin::pin;

use actix_web::body::MessageBody as _;
use actix_web::dev::{Service as _, ServiceResponse};
use actix_web::test::{TestRequest, init_service, read_body, try_call_service};
use actix_web::{App, HttpMessage as _, web};
use axum::http::request::Parts;
use futures_util::future::{Either, err};
use hydracache::actuator::{Denied, HydraCacheActuator};
use hydracache::registry::HydraCacheRegistry;
use hydracache::{CacheOptions, HydraCache};
use serde_json::{Value, json};

#[derive(Clone)]
struct Account(&'static str);

/// Sends a request to an application that admits only those with the header `x-user`.
async fn send(cache: &HydraCache, request: TestRequest) -> actix_web::Result<ServiceResponse> {
    let name = |request: &Parts| {
        request.extensions.get().map(|Account(name)| (*name).to_owned()).ok_or(Denied::Unknown)
    };
    let actuator = HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("my shop", cache.clone()));
    let page = actuator.writes(name).actix("/cache/").extension::<Account>();
    let admin = web::scope("/admin").service(page).wrap_fn(|request, routes| {
        if !request.headers().contains_key("x-user") {
            return Either::Right(err(actix_web::error::ErrorUnauthorized("log in")));
        }
        request.extensions_mut().insert(Account("ada"));
        Either::Left(routes.call(request))
    });
    try_call_service(&init_service(App::new().service(admin)).await, request.to_request()).await
}

async fn as_user(cache: &HydraCache, request: TestRequest, path: &str) -> ServiceResponse {
    let request = request.uri(&format!("/admin/cache{path}")).insert_header(("x-user", "ada"));
    send(cache, request.insert_header(("x-hydracache", "1"))).await.unwrap()
}

fn run(test: impl AsyncFnOnce(HydraCache)) {
    actix_web::rt::System::new().block_on(test(HydraCache::local().build()));
}

#[test]
fn the_page_and_the_reports_are_behind_the_authentication() {
    run(async |cache| {
        send(&cache, TestRequest::get().uri("/admin/cache/ui/")).await.unwrap_err();
        let statuses =
            [("", 200), ("/", 200), ("/ui/", 200), ("/ui/app.js", 200), ("/metrics", 200), ("/no", 404)];
        for (path, status) in statuses {
            assert_eq!(as_user(&cache, TestRequest::get(), path).await.status(), status, "{path}");
        }
        assert_eq!(
            as_user(&cache, TestRequest::get(), "/ui").await.headers().get("location").unwrap(),
            "/admin/cache/ui/index.html"
        );

        cache.put("a/b c", 1, CacheOptions::new()).await.unwrap();
        let answer = as_user(&cache, TestRequest::get(), "/caches/my%20shop/explain?key=a%2Fb%20c").await;
        assert_eq!(answer.headers().get("cache-control").unwrap(), "no-store");
        let explained: Value = serde_json::from_slice(&read_body(answer).await).unwrap();
        assert_eq!(explained["key"], "a/b c");
    });
}

#[test]
fn a_write_knows_the_account_and_has_a_limited_body() {
    run(async |cache| {
        cache.put("user:1", 1, CacheOptions::new()).await.unwrap();
        let invalidate = async |key: &str| {
            let request = TestRequest::post().set_json(json!({ "key": key }));
            as_user(&cache, request, "/caches/my%20shop/invalidate").await.status()
        };
        assert_eq!(invalidate(&"long".repeat(10_000)).await, 400);
        assert_eq!(invalidate("user:1").await, 200);
        assert!(!cache.contains_key("user:1").await);
    });
}

#[test]
fn events_are_streamed() {
    run(async |cache| {
        let mut events = pin!(as_user(&cache, TestRequest::get(), "/events").await.into_body());
        cache.invalidate_tag("streamed").fire();
        while let Some(Ok(event)) = poll_fn(|context| events.as_mut().poll_next(context)).await {
            if String::from_utf8_lossy(&event).contains("streamed") {
                return;
            }
        }
        panic!("the stream has ended");
    });
}

#[test]
fn the_page_opens_in_an_application_that_trims_slashes() {
    run(async |cache| {
        let page =
            HydraCacheActuator::new(HydraCacheRegistry::new().with_cache("shop", cache)).actix("/cache");
        let app =
            init_service(App::new().wrap(actix_web::middleware::NormalizePath::trim()).service(page)).await;
        let get = async |path: &str| app.call(TestRequest::get().uri(path).to_request()).await.unwrap();
        let moved = get("/cache/ui/").await;
        let page = get(moved.headers().get("location").unwrap().to_str().unwrap()).await;
        assert_eq!((page.status().as_u16(), page.request().path()), (200, "/cache/ui/index.html"));
    });
}
