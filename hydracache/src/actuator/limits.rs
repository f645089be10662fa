//! Limits for all routes: the length of requests, and how many run at a time.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::{HeaderValue, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::Shared;
use super::problem::Problem;

/// The longest path with its query, in bytes. The stored form of a key has about 1,024, and each can need
/// three when it is encoded.
const LONGEST_URI: usize = 8 * 1024;

/// The longest body, in bytes.
pub(super) const LONGEST_BODY: usize = 16 * 1024;

/// Reports that are created at a time.
const REPORTS: usize = 64;

/// Open event streams.
const STREAMS: usize = 64;

/// How long a request waits for its turn.
const TIMEOUT: Duration = Duration::from_secs(2);

/// What is in use.
#[derive(Debug)]
pub(super) struct Limits {
    reports: Arc<Semaphore>,
    streams: Arc<Semaphore>,
}

impl Default for Limits {
    fn default() -> Self {
        Self { reports: Arc::new(Semaphore::new(REPORTS)), streams: Arc::new(Semaphore::new(STREAMS)) }
    }
}

impl Limits {
    /// Waits for a moment until fewer reports are created.
    pub(super) async fn report(&self) -> Result<OwnedSemaphorePermit, Problem> {
        let turn = tokio::time::timeout(TIMEOUT, Arc::clone(&self.reports).acquire_owned());
        turn.await.ok().and_then(Result::ok).ok_or_else(Problem::busy)
    }

    /// A place for an event stream, as long as it is kept.
    pub(super) fn stream(&self) -> Result<OwnedSemaphorePermit, Problem> {
        Arc::clone(&self.streams).try_acquire_owned().map_err(|_| Problem::busy())
    }
}

/// Adds the limits to the routes.
pub(super) fn apply(routes: Router<Arc<Shared>>) -> Router<Arc<Shared>> {
    routes.layer(DefaultBodyLimit::max(LONGEST_BODY)).layer(middleware::from_fn(check))
}

async fn check(request: Request, next: Next) -> Response {
    let uri = request.uri();
    let length = uri.path().len() + uri.query().map_or(0, str::len);
    if length > LONGEST_URI {
        return Problem::too_long(LONGEST_URI).into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // Reports contain keys. No proxy or browser may keep them.
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response
}
