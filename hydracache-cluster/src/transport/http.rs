//! Sends requests, limits and reads bodies, and compares tokens.

use std::error::Error as _;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::Connect;
use serde::de::DeserializeOwned;
use subtle::ConstantTimeEq;
use tokio::time::timeout;

/// The largest body of a request or an answer, in bytes.
pub(crate) const MAX_BODY: usize = 16 * 1024 * 1024;

/// The answer to a request that is not served, with the reason.
pub(crate) type Refusal = (StatusCode, String);

/// Returns the answer, whatever its status is. The error is a sentence without its subject, the other side.
pub(crate) async fn post(
    client: &Client<impl Connect + Clone + Send + Sync + 'static, Full<Bytes>>,
    to: Uri,
    headers: HeaderMap,
    body: Bytes,
    limit: Duration,
) -> Result<(StatusCode, Bytes), String> {
    let mut request = Request::new(Full::new(body));
    *request.method_mut() = Method::POST;
    *request.uri_mut() = to;
    *request.headers_mut() = headers;
    let answer = async {
        let answer = client.request(request).await.map_err(|error| {
            let cause = error.source().map(|cause| format!(": {cause}"));
            format!("cannot be reached{}", cause.unwrap_or_default())
        })?;
        let status = answer.status();
        let body = Limited::new(answer.into_body(), MAX_BODY).collect().await;
        Ok((status, body.map_err(|error| format!("stopped to answer: {error}"))?.to_bytes()))
    };
    timeout(limit, answer).await.map_err(|_| format!("did not answer within {limit:?}"))?
}

/// Takes the same time for every wrong token of the right length.
pub(crate) fn check_token(given: Option<&HeaderValue>, expected: &[u8]) -> Result<(), Refusal> {
    if given.map_or(&b""[..], HeaderValue::as_bytes).ct_eq(expected).into() {
        return Ok(());
    }
    Err((StatusCode::UNAUTHORIZED, "the token is missing or wrong".to_owned()))
}

pub(crate) fn read_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, Refusal> {
    postcard::from_bytes(body)
        .map_err(|error| (StatusCode::BAD_REQUEST, format!("the body cannot be read: {error:?}")))
}
