//! The page says what is wrong with its application, and recovers by itself.

use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::{Json, Router};
use hydracache::actuator::{HydraCacheActuator, WriteAccess};
use hydracache::{Runtime, cached};
use serde_json::json;
use test_fixtures::browser::Browser;
use tokio::sync::watch;
use tower::ServiceExt as _;

use super::memoized::serve;

#[cached(name = "outages.note")]
fn note(id: u8) -> u8 {
    id
}

/// What stands in front of the application does with a request.
#[derive(Clone)]
enum Front {
    Passes(Router),
    Hangs,
    /// Answers the routes of functions itself.
    Answers(Router, StatusCode, &'static str),
}

fn application(version: &str) -> Router {
    fn everybody() -> impl WriteAccess {
        |_: &axum::http::request::Parts| Ok("ada".to_owned())
    }
    HydraCacheActuator::discover().application("notes", version).writes(everybody()).routes()
}

async fn respond(mut front: watch::Receiver<Front>, request: Request) -> Response {
    let front = front.wait_for(|front| !matches!(front, Front::Hangs)).await.unwrap().clone();
    match front {
        Front::Answers(_, status, detail) if request.uri().path().starts_with("/functions") => {
            (status, Json(json!({"error": "busy", "detail": detail}))).into_response()
        }
        Front::Passes(routes) | Front::Answers(routes, ..) => routes.oneshot(request).await.unwrap(),
        Front::Hangs => unreachable!("it has waited for another state"),
    }
}

async fn start() -> ((watch::Sender<Front>, Router), String) {
    let routes = application("1.0");
    note(1);
    let (front, seen) = watch::channel(Front::Passes(routes.clone()));
    let page = serve(Router::new().fallback(move |request: Request| respond(seen.clone(), request))).await;
    ((front, routes), page)
}

async fn until_live(browser: &Browser) {
    browser
        .until(
            "document.querySelector('.tools').textContent === 'Live' && !document.querySelector('.silence')",
        )
        .await;
}

async fn expect_only_failed_requests(browser: &Browser) {
    for message in browser.console().await {
        assert!(message.contains("Failed to load resource"), "{message}");
    }
}

#[tokio::test]
async fn an_error_gets_a_banner_and_the_page_recovers() {
    let _cache = Runtime::isolated().enter();
    Browser::test_at(start, async |browser, (front, routes)| {
        for (view, status, expected) in [
            (
                "",
                StatusCode::SERVICE_UNAVAILABLE,
                r"error: try later \(status 503\)\. These numbers are from",
            ),
            ("functions/outages.note", StatusCode::BAD_GATEWAY, r"status 502[^]*of 1 call hit"),
            ("", StatusCode::OK, "cannot show this answer"),
        ] {
            browser.show(view).await;
            front.send_replace(Front::Answers(routes.clone(), status, "try later"));
            browser.expect(&format!("error-{}", status.as_u16()), &[expected]).await;
            front.send_replace(Front::Passes(routes.clone()));
            until_live(browser).await;
        }
        browser.run(&format!("location.hash = '#/explain/{}'", "x".repeat(9_000))).await;
        browser.expect("too-long", &["at most 8192 bytes", "Why did this key miss"]).await;
        browser.show("constructor").await;
        until_live(browser).await;
        browser.until("document.querySelector('main').innerText.includes('earning its keep')").await;
        expect_only_failed_requests(browser).await;
    })
    .await;
}

#[tokio::test]
async fn a_hung_application_is_not_live_and_a_restart_is_noticed() {
    let _cache = Runtime::isolated().enter();
    Browser::test_at(start, async |browser, (front, _)| {
        browser.hold_messages().await;
        browser.show("functions/outages.note").await;
        browser.click_until("Invalidate entries…", "document.querySelector('dialog[open]')").await;
        front.send_replace(Front::Hangs);
        browser.click("Invalidate 1 entry").await;
        // No pictures: on a busy machine, they can take longer than the page waits for a write.
        let banners =
            r"/does not answer\.[^]*It may still be applied/.test(document.querySelector('main').innerText)";
        browser.until(banners).await;
        let frame = "['.tools', '.foot span'].map((part) => document.querySelector(part).textContent)";
        assert_eq!(browser.value(frame).await, json!(["No answer", "notes 1.0"]));

        front.send_replace(Front::Passes(application("2.0")));
        until_live(browser).await;
        browser.until_message("Invalidated 1 entry.").await;
        browser.until(&format!("{frame}[1].startsWith('notes 2.0, up')")).await;
    })
    .await;
}
