//! The server that the client calls. It counts its requests, and has the faults of real servers.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::extract::{Path, Request, State};
use axum::http::header::{AUTHORIZATION, RETRY_AFTER};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};

#[derive(Clone, Copy, Default, PartialEq)]
pub enum Fault {
    #[default]
    Healthy,
    /// Accepts each request, and never answers.
    Silent,
    /// Answers after three seconds.
    Slow,
    /// Answers each request with this status.
    Status(StatusCode),
    /// Answers 429, with a `Retry-After` of over a century.
    Busy,
    /// Issues tokens, but answers 401 to all of them.
    RefusesTokens,
    /// Answers only logins with a 500.
    LoginIsDown,
    /// Never answers a login.
    LoginIsSilent,
    /// Answers only requests for the key set with a 500.
    KeySetIsDown,
}

#[derive(Clone, Default)]
pub struct Upstream(Arc<Mutex<Data>>);

#[derive(Default)]
pub struct Data {
    pub fault: Fault,
    /// Only the tokens of this generation are valid.
    pub generation: u32,
    /// The lifetime that a login reports, in seconds. With `None`, it reports none.
    pub expires_in: Option<u32>,
    /// The `kid` of each key in the key set.
    pub key_ids: Vec<Option<&'static str>>,
    /// By the first segment of the path.
    pub requests: HashMap<String, usize>,
    new_names: HashMap<u64, String>,
}

impl Upstream {
    /// Serves on a free port of the loopback interface, and returns the URL.
    pub async fn start(&self) -> std::io::Result<String> {
        let routes = Router::new()
            .route("/page", get("Tea is back in stock."))
            .route("/token", post(token))
            .route("/users/{id}", get(user).put(rename))
            .route("/jwks", get(key_set))
            .route("/accounts", post(account))
            .layer(from_fn_with_state(self.clone(), count_and_misbehave))
            .with_state(self.clone());
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", listener.local_addr()?);
        tokio::spawn(axum::serve(listener, routes).into_future());
        Ok(url)
    }

    pub fn data(&self) -> MutexGuard<'_, Data> {
        self.0.lock().expect("no handler panics")
    }

    fn authorize(&self, headers: &HeaderMap) -> Result<(), StatusCode> {
        let data = self.data();
        let valid = format!("Bearer token-{}", data.generation);
        let is_valid = headers.get(AUTHORIZATION).is_some_and(|given| *given == valid);
        if is_valid && data.fault != Fault::RefusesTokens { Ok(()) } else { Err(StatusCode::UNAUTHORIZED) }
    }
}

async fn count_and_misbehave(State(upstream): State<Upstream>, request: Request, next: Next) -> Response {
    let route = request.uri().path().split('/').nth(1).unwrap_or_default().to_owned();
    let is_login = route == "token";
    let is_key_set = route == "jwks";
    *upstream.data().requests.entry(route).or_default() += 1;
    let fault = upstream.data().fault;
    match fault {
        Fault::LoginIsDown if is_login => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        Fault::KeySetIsDown if is_key_set => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        Fault::LoginIsSilent if is_login => std::future::pending().await,
        Fault::Healthy
        | Fault::RefusesTokens
        | Fault::LoginIsDown
        | Fault::LoginIsSilent
        | Fault::KeySetIsDown => next.run(request).await,
        Fault::Silent => std::future::pending().await,
        Fault::Slow => {
            tokio::time::sleep(Duration::from_secs(3)).await;
            next.run(request).await
        }
        Fault::Status(status) => status.into_response(),
        Fault::Busy => (StatusCode::TOO_MANY_REQUESTS, [(RETRY_AFTER, "4000000000")]).into_response(),
    }
}

async fn token(State(upstream): State<Upstream>) -> Json<Value> {
    let data = upstream.data();
    let mut grant = json!({"access_token": format!("token-{}", data.generation)});
    if let Some(seconds) = data.expires_in {
        grant["expires_in"] = seconds.into();
    }
    Json(grant)
}

async fn user(
    State(upstream): State<Upstream>,
    Path(id): Path<u64>,
    headers: HeaderMap,
) -> Result<Json<Value>, StatusCode> {
    upstream.authorize(&headers)?;
    match upstream.data().new_names.get(&id) {
        Some(name) => Ok(Json(json!({"name": name}))),
        None if id < 1_000 => Ok(Json(json!({"name": format!("user {id}")}))),
        None => Err(StatusCode::NOT_FOUND),
    }
}

async fn rename(
    State(upstream): State<Upstream>,
    Path(id): Path<u64>,
    headers: HeaderMap,
    Json(name): Json<String>,
) -> Result<(), StatusCode> {
    upstream.authorize(&headers)?;
    upstream.data().new_names.insert(id, name);
    Ok(())
}

async fn key_set(State(upstream): State<Upstream>) -> Json<Value> {
    let key = |id: Option<&str>| match id {
        Some(id) => json!({"kty": "EC", "kid": id}),
        None => json!({"kty": "EC"}),
    };
    let keys: Vec<_> = upstream.data().key_ids.iter().copied().map(key).collect();
    Json(json!({"keys": keys}))
}

async fn account(Json(api_key): Json<String>) -> Json<Option<u64>> {
    Json(api_key.strip_prefix("valid-").and_then(|id| id.parse().ok()))
}
