//! The routes that change something. They exist only if the application says who may use them.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, Request, State};
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use hydracache_runtime::insight::{Changed, What};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::timeout;

use super::Shared;
use super::access::{Denied, HEADER, present_token, unknown_caller};
use super::limits::LONGEST_BODY;
use super::parameters::{Name, of_write};
use super::problem::Problem;
use super::reads::{no_cache, no_function};

/// How long the body of a request may take.
const BODY: Duration = Duration::from_secs(10);

/// A bypass lasts at most a day, so that nobody forgets it.
const LONGEST_BYPASS: u64 = 86_400;

pub(super) fn routes() -> Router<Arc<Shared>> {
    Router::new()
        .route("/caches/{name}/invalidate", post(invalidate))
        .route("/caches/{name}/flush", post(flush))
        .route("/functions/{name}/refresh", post(refresh))
        .route("/functions/{name}/bypass", post(bypass))
        .route("/memoized/{name}/clear", post(clear_memoized))
}

/// A write by somebody who may do it: the name in the path, the parameters, and who asks.
struct Write<T> {
    name: String,
    parameters: T,
    who: String,
}

impl<T: DeserializeOwned> FromRequest<Arc<Shared>> for Write<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, shared: &Arc<Shared>) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        if !parts.headers.contains_key(HEADER) {
            return Err(Problem::forbidden(
                "send the header `x-hydracache` with any value; it shows that no other web site made this request",
            ));
        }
        let access =
            shared.access.as_ref().ok_or_else(|| Problem::forbidden("the application allows no writes"))?;
        present_token(&mut parts);
        let who = access.check(&parts).map_err(|denied| match denied {
            Denied::Unknown => unknown_caller(&parts),
            Denied::Forbidden => Problem::forbidden("you may not change caches"),
        })?;
        let Name(name) = Name::from_request_parts(&mut parts, shared).await?;
        let body = timeout(BODY, Bytes::from_request(Request::from_parts(parts.clone(), body), shared)).await;
        let body =
            body.map_err(|_| Problem::bad_request("the body of the request did not arrive in time"))?;
        let body = body.map_err(|rejection| match rejection.status() {
            StatusCode::PAYLOAD_TOO_LARGE => {
                Problem::bad_request(format!("the body may have at most {LONGEST_BODY} bytes"))
            }
            _ => Problem::bad_request(rejection.body_text()),
        })?;
        Ok(Self { name, parameters: of_write(&parts, &body)?, who })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Invalidation {
    key: Option<String>,
    tag: Option<String>,
    namespace: Option<String>,
    prefix: Option<String>,
    #[serde(default)]
    dry_run: bool,
}

impl Invalidation {
    fn what(self) -> Result<What, Problem> {
        let given = [
            self.key.map(What::Key),
            self.tag.map(What::Tag),
            self.namespace.map(What::Namespace),
            self.prefix.map(What::Prefix),
        ];
        let mut given = given.into_iter().flatten();
        match (given.next(), given.next()) {
            (Some(what), None) => Ok(what),
            _ => Err(Problem::bad_request("pass exactly one of `key`, `tag`, `namespace` and `prefix`")),
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DryRun {
    #[serde(default)]
    dry_run: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Bypassing {
    /// In seconds.
    for_s: Option<u64>,
    on: Option<bool>,
    #[serde(default)]
    dry_run: bool,
}

type Shares = State<Arc<Shared>>;

async fn invalidate(shared: Shares, write: Write<Invalidation>) -> Result<Response, Problem> {
    let Write { name, parameters, who } = write;
    let dry_run = parameters.dry_run;
    let what = parameters.what()?;
    what.check().map_err(Problem::bad_request)?;
    change(shared, name, what, who, dry_run).await
}

async fn flush(shared: Shares, write: Write<DryRun>) -> Result<Response, Problem> {
    let Write { name, parameters: DryRun { dry_run }, who } = write;
    change(shared, name, What::Everything, who, dry_run).await
}

async fn change(
    State(shared): Shares,
    cache: String,
    what: What,
    who: String,
    dry_run: bool,
) -> Result<Response, Problem> {
    let invalidating = shared
        .ask(move |insight| insight.invalidate(&cache, &what, &who, dry_run).ok_or_else(|| no_cache(&cache)));
    let published = invalidating.await??.published().await;
    published.map(answer).map_err(Problem::failed)
}

async fn refresh(State(shared): Shares, write: Write<DryRun>) -> Result<Response, Problem> {
    let Write { name, parameters: DryRun { dry_run }, who } = write;
    let changed = shared
        .ask(move |insight| insight.refresh(&name, &who, dry_run).ok_or_else(|| no_function(insight, &name)));
    changed.await?.map(answer)
}

async fn bypass(State(shared): Shares, write: Write<Bypassing>) -> Result<Response, Problem> {
    let Write { name, parameters: Bypassing { for_s, on, dry_run }, who } = write;
    let duration = match (on, for_s) {
        (Some(false), None) => None,
        (Some(false), Some(_)) => {
            return Err(Problem::bad_request("`on=false` ends a bypass and takes no `for_s`"));
        }
        (_, Some(seconds @ 1..=LONGEST_BYPASS)) => Some(Duration::from_secs(seconds)),
        _ => {
            return Err(Problem::bad_request(format!(
                "pass `for_s` with a number of seconds from 1 to {LONGEST_BYPASS}, or `on=false` to use the cache again"
            )));
        }
    };
    let changed = shared.ask(move |insight| {
        insight.bypass(&name, duration, &who, dry_run).ok_or_else(|| no_function(insight, &name))
    });
    changed.await?.map(answer)
}

async fn clear_memoized(State(shared): Shares, write: Write<DryRun>) -> Result<Response, Problem> {
    let Write { name, parameters: DryRun { dry_run }, who } = write;
    let changed = shared.ask(move |insight| {
        insight
            .clear_memoized(&name, &who, dry_run)
            .ok_or_else(|| Problem::unknown_name("memoized function", &name, "/functions"))
    });
    changed.await?.map(answer)
}

fn answer(changed: Changed) -> Response {
    let body = serde_json::to_vec(&changed).expect("the answer contains only numbers");
    ([(CONTENT_TYPE, "application/json")], body).into_response()
}
