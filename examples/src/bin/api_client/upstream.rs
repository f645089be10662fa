//! The server that the client calls. It counts its requests, expires tokens, answers 429 and goes down.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::extract::{Path, Request, State};
use axum::http::header::{AUTHORIZATION, RETRY_AFTER};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};

#[derive(Clone, Default)]
pub struct Upstream(Arc<Mutex<Data>>);

#[derive(Default)]
pub struct Data {
    /// The answer to every request, during an outage.
    pub refusal: Option<StatusCode>,
    /// An outage of only one route.
    pub users_are_down: bool,
    /// Only the tokens of this generation are valid.
    pub generation: u32,
    /// By the first segment of the path.
    pub requests: HashMap<String, usize>,
    pub most_at_once: usize,
    running: usize,
    new_names: HashMap<u64, String>,
}

impl Upstream {
    /// Serves on a free port of the loopback interface, and returns the URL.
    pub async fn start(&self) -> std::io::Result<String> {
        let routes = Router::new()
            .route("/token", post(token))
            .route("/users/{id}", get(user).put(rename))
            .route("/jwks", get(Json(json!({"keys": [{"kid": "current"}]}))))
            .route("/accounts", post(account))
            .layer(from_fn_with_state(self.clone(), count_or_refuse))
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
        let valid = format!("Bearer token-{}", self.data().generation);
        if headers.get(AUTHORIZATION).is_some_and(|given| *given == valid) {
            Ok(())
        } else {
            Err(StatusCode::UNAUTHORIZED)
        }
    }
}

async fn count_or_refuse(State(upstream): State<Upstream>, request: Request, next: Next) -> Response {
    let route = request.uri().path().split('/').nth(1).unwrap_or_default().to_owned();
    let refusal = {
        let mut data = upstream.data();
        *data.requests.entry(route).or_default() += 1;
        data.running += 1;
        data.most_at_once = data.most_at_once.max(data.running);
        data.refusal
    };
    // Lets other requests begin, as the work of a real server would.
    tokio::task::yield_now().await;
    let response = match refusal {
        Some(status @ StatusCode::TOO_MANY_REQUESTS) => (status, [(RETRY_AFTER, "3600")]).into_response(),
        Some(status) => status.into_response(),
        None => next.run(request).await,
    };
    upstream.data().running -= 1;
    response
}

async fn token(State(upstream): State<Upstream>) -> Json<Value> {
    Json(json!({"access_token": format!("token-{}", upstream.data().generation), "expires_in": 3600}))
}

async fn user(
    State(upstream): State<Upstream>,
    Path(id): Path<u64>,
    headers: HeaderMap,
) -> Result<Json<Value>, StatusCode> {
    upstream.authorize(&headers)?;
    let data = upstream.data();
    match data.new_names.get(&id) {
        _ if data.users_are_down => Err(StatusCode::SERVICE_UNAVAILABLE),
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

async fn account(Json(api_key): Json<String>) -> Json<Option<u64>> {
    Json(api_key.strip_prefix("valid-").and_then(|id| id.parse().ok()))
}
