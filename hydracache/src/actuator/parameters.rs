//! Parameters of a request: names in the path, and values in the query or in a JSON body.

use axum::body::Bytes;
use axum::extract::rejection::PathRejection;
use axum::extract::{FromRequestParts, Path, Query};
use axum::http::request::Parts;
use serde::de::DeserializeOwned;

use super::problem::Problem;

/// The name in the path: of a cache or a function.
#[derive(Debug)]
pub(super) struct Name(pub(super) String);

impl<S: Send + Sync> FromRequestParts<S> for Name {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let name: Result<Path<String>, PathRejection> = Path::from_request_parts(parts, state).await;
        name.map(|Path(name)| Self(name)).map_err(|rejection| Problem::bad_request(rejection.body_text()))
    }
}

/// The query of a request.
#[derive(Debug)]
pub(super) struct Parameters<T>(pub(super) T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for Parameters<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Query::try_from_uri(&parts.uri)
            .map(|Query(parameters)| Self(parameters))
            .map_err(|rejection| Problem::bad_request(rejection.body_text()))
    }
}

/// The parameters of a write: the JSON object in the body, or the query. With both, one would be ignored, and
/// that may be a `dry_run`.
pub(super) fn of_write<T: DeserializeOwned>(parts: &Parts, body: &Bytes) -> Result<T, Problem> {
    if body.is_empty() {
        return Query::try_from_uri(&parts.uri)
            .map(|Query(parameters)| parameters)
            .map_err(|rejection| Problem::bad_request(rejection.body_text()));
    }
    if parts.uri.query().is_some_and(|query| !query.is_empty()) {
        return Err(Problem::bad_request("pass the parameters in the query or in the body, but not in both"));
    }
    serde_json::from_slice(body)
        .map_err(|error| Problem::bad_request(format!("the body is not valid: {error}")))
}
