//! What a request without a login sees: numbers and templates, but no argument and no error.

use std::collections::HashMap;
use std::time::Duration;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::request::Parts;
use futures_util::{FutureExt as _, StreamExt as _};
use hydracache::actuator::{Denied, HydraCacheActuator};
use hydracache::audit::Audit;
use hydracache::{CacheOptions, HydraCache, Runtime, cached, invalidates};
use tower::ServiceExt as _;

use super::client::{Client, Shelf, TOKEN};

const SECRET: &str = "sk_live";

#[cached(name = "vault.account", key = "account:{api_key}", tags = ["keyholder:{api_key}"])]
fn account(api_key: &str) -> u8 {
    1
}

#[cached(name = "vault.statement", key = "statement:{api_key}")]
fn statement(api_key: &str) -> u8 {
    Runtime::current().default_cache().peek::<u8>(format!("{api_key}:limit")).unwrap();
    account(api_key)
}

#[cached(name = "vault.cards", key = "cards:{api_key}", tags = |_| [format!("{api_key}:cards")])]
fn cards(api_key: &str) -> u8 {
    1
}

#[cached(name = "vault.verify", key = "verify:{api_key}")]
fn verify(api_key: &str) -> Result<u8, String> {
    Err(format!("{api_key} is not valid"))
}

/// Returns its key in another spelling. The problem quotes it.
#[cached(name = "vault.names", bulk = keys)]
async fn names(keys: &[String]) -> HashMap<String, u8> {
    HashMap::from([(keys[0].to_lowercase(), 1)])
}

#[cached(name = "vault.hang", key = "hang:{api_key}")]
async fn hang(api_key: &str) -> u8 {
    std::future::pending().await
}

#[invalidates(tags = ["keyholder:{api_key}"])]
fn revoke(api_key: &str) {}

const ROUTES: [&str; 10] = [
    "/health",
    "/functions",
    "/functions/vault.account",
    "/functions/vault.statement",
    "/functions/vault.cards",
    "/caches",
    "/caches/main",
    "/caches/main/diagnostics",
    "/graph",
    "/metrics",
];

/// Puts the secret into keys, tags, namespaces, errors, a problem and findings of the audit.
async fn use_the_secret(shelf: &Shelf) {
    let cache = shelf.runtime.default_cache();
    let key = format!("{SECRET}_1");
    for round in 0..30_u8 {
        statement(&key);
        cards(&key);
        shelf.wait(Duration::from_secs(1));
        revoke(&key);
        cache.invalidate_tag(format!("{key}:cards")).fire();
        shelf.wait(Duration::from_secs(1));
        // The value changes without an invalidation.
        let options = CacheOptions::new().tag(format!("{key}:manual"));
        cache.get_or_insert_with(format!("{key}:manual"), options, || async move { round }).await.unwrap();
    }
    account(&key);
    shelf.wait(Duration::from_secs(1));
    account::invalidate(&key).fire();
    account(&key);
    verify(&key).unwrap_err();
    names(&[key.to_uppercase()]).await;
    cache.typed::<u8>(key.as_str()).put("typed", 1, CacheOptions::new()).fire();
    cache.invalidate_prefix(format!("{key}:gone")).fire();
    cache.invalidate_key(format!("{key}:gone")).fire();
}

/// The answers of all routes, and the events so far.
async fn everything(client: &Client, header: (&str, &str)) -> Vec<(&'static str, String)> {
    let request = |path| Client::read(path).header(header.0, header.1).body(Body::empty()).unwrap();
    let mut all = Vec::new();
    for path in ROUTES {
        let (status, body) = client.send(request(path)).await;
        assert_eq!(status, StatusCode::OK, "{path}: {body}");
        all.push((path, body));
    }
    let mut stream =
        client.router().oneshot(request("/events")).await.unwrap().into_body().into_data_stream();
    let frames = std::iter::from_fn(|| stream.next().now_or_never().flatten());
    all.push(("/events", frames.map(|frame| String::from_utf8(frame.unwrap().into()).unwrap()).collect()));
    all
}

fn with_secret(answers: &[(&'static str, String)]) -> Vec<&'static str> {
    answers.iter().filter(|(_, body)| body.contains(SECRET)).map(|(path, _)| *path).collect()
}

#[tokio::test]
async fn only_an_operator_sees_arguments_and_errors() {
    let plain = Shelf::new(1);
    let audit = Audit::one_in(1).grace(Duration::ZERO);
    let cache = HydraCache::local().name("main").clock(plain.clock.clone()).audit(audit);
    let shelf = Shelf { runtime: Runtime::builder().cache(cache).build().unwrap(), ..plain };
    let test = async |client: Client| {
        let without_writes = Client::of(HydraCacheActuator::discover());
        let private = Client::of(HydraCacheActuator::discover().show_keys());
        use_the_secret(&shelf).await;
        let mut running = Box::pin(hang(SECRET));
        assert!((&mut running).now_or_never().is_none());

        let (nobody, wrong) = (("accept", "*/*"), ("x-hydracache-token", "a wrong and random text"));
        for (client, header) in [(&client, nobody), (&client, wrong), (&without_writes, nobody)] {
            let answers = everything(client, header).await;
            assert_eq!(with_secret(&answers), [""; 0], "{answers:#?}");
            let all: String = answers.into_iter().map(|(_, body)| body).collect();
            for shown in ["account:{api_key}", "hang:{api_key}", "loads failed: (hidden)", "unasked_key"] {
                assert!(all.contains(shown), "{shown} is not shown");
            }
        }
        for (client, header) in [(&client, ("x-hydracache-token", TOKEN)), (&private, nobody)] {
            let shown = with_secret(&everything(client, header).await);
            for path in ["/health", "/functions/vault.cards", "/caches/main", "/events"] {
                assert!(shown.contains(&path), "{path} is not in {shown:?}");
            }
        }
    };
    shelf.with(test).await;
}

#[tokio::test]
async fn an_event_shows_the_template_of_its_tag() {
    let test = async |client: Client| {
        let stream = client.router().oneshot(Client::read("/events").body(Body::empty()).unwrap());
        let mut stream = stream.await.unwrap().into_body().into_data_stream();
        revoke(SECRET);
        let event = String::from_utf8(stream.next().await.unwrap().unwrap().into()).unwrap();
        assert!(event.contains(r#""target":"keyholder:{api_key}""#), "{event}");
    };
    Shelf::new(10).with(test).await;
}

#[tokio::test]
async fn a_stranger_cannot_test_for_a_key_and_is_told_how_to_get_access() {
    let test = async |with_token: Client| {
        let forbidding =
            Client::of(HydraCacheActuator::discover().writes(|_: &Parts| Err(Denied::Forbidden)));
        let without_writes = Client::of(HydraCacheActuator::discover());
        account("known");
        for (client, hidden, status, detail) in [
            (with_token, "needs_token", 401, "Bearer <token>"),
            (forbidding, "forbidden", 403, "may not see keys"),
            (without_writes, "from_all", 403, "`show_keys`"),
        ] {
            let get = async |path: &str| client.send(Client::read(path).body(Body::empty()).unwrap()).await;
            assert!(get("/application").await.1.contains(&format!(r#""hidden":"{hidden}""#)));
            let refusal = get("/caches/main/explain?key=account:known").await;
            assert!(refusal.0 == status && refusal.1.contains(detail), "{refusal:?}");
            assert_eq!(get("/caches/main/explain?key=account:unknown").await, refusal);
        }
    };
    Shelf::new(10).with(test).await;
}
