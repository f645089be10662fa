//! A tower layer that lets an HTTP client read its own writes on any replica.

use std::pin::Pin;
use std::sync::{Arc, Once};
use std::task::{Context, Poll};

use http::header::{COOKIE, SET_COOKIE};
use http::{HeaderMap, HeaderValue, Request, Response};
use hydracache_runtime::Runtime;
use tower_layer::Layer;
use tower_service::Service;

/// The cookie as the client sends it back.
const WROTE: &[u8] = b"wrote=1";

/// By the time it expires, each replica that can reach Redis has applied the invalidation.
const SET_WROTE: &str = "wrote=1; Max-Age=3; Path=/";

/// Lets an HTTP client read its own writes, even if its next request reaches another replica.
///
/// The response to a `POST`, `PUT` or other [unsafe method](http::Method::is_safe) sets the cookie
/// `wrote=1; Max-Age=3; Path=/`, which lasts 3 seconds. A request with that cookie first waits for
/// [`Runtime::try_catch_up`] of the current runtime. Other requests never wait. A `GET` that writes must set
/// the cookie itself.
///
/// The layer fails no request. If a cache has not caught up within its `tier_timeout` (250 ms by default),
/// the request goes on and may get a stale value. A cache whose bus is not a `RedisBus` cannot catch up,
/// which the layer logs once as an error. It is cancel safe: a request that is dropped while it waits never
/// reaches the inner service.
///
/// With a [`ScopeLayer`](crate::settings::ScopeLayer), put this layer inside that one.
///
/// ```
/// use axum::{Router, routing::get};
/// use hydracache::writes::ReadYourWritesLayer;
///
/// let app: Router = Router::new()
///     .route("/name", get(async || "Ada").put(async || "saved"))
///     .layer(ReadYourWritesLayer::new());
/// ```
#[derive(Debug, Clone)]
pub struct ReadYourWritesLayer {
    /// The error is a lasting mistake in the setup, and any client can send the cookie.
    log_error: Arc<Once>,
}

impl ReadYourWritesLayer {
    /// Creates the layer.
    #[must_use]
    pub fn new() -> Self {
        Self { log_error: Arc::new(Once::new()) }
    }

    async fn catch_up(&self) {
        // The cache itself counts and logs the timeouts.
        if let Err(error) = Runtime::current().try_catch_up().await {
            self.log_error.call_once(|| tracing::error!(%error, "clients may not see their own writes"));
        }
    }
}

impl Default for ReadYourWritesLayer {
    fn default() -> Self {
        Self::new()
    }
}

impl<Inner> Layer<Inner> for ReadYourWritesLayer {
    type Service = ReadYourWritesService<Inner>;

    fn layer(&self, inner: Inner) -> Self::Service {
        ReadYourWritesService { inner, layer: self.clone() }
    }
}

/// The service of a [`ReadYourWritesLayer`].
#[derive(Debug, Clone)]
pub struct ReadYourWritesService<Inner> {
    inner: Inner,
    layer: ReadYourWritesLayer,
}

impl<Inner, RequestBody, ResponseBody> Service<Request<RequestBody>> for ReadYourWritesService<Inner>
where
    Inner: Service<Request<RequestBody>, Response = Response<ResponseBody>> + Clone + Send + 'static,
    Inner::Future: Send,
    RequestBody: Send + 'static,
{
    type Response = Inner::Response;
    type Error = Inner::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Inner::Response, Inner::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Inner::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<RequestBody>) -> Self::Future {
        // Only the service that was polled is ready, so the request takes that one and leaves the clone.
        let clone = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, clone);
        let catching_up = has_written(request.headers()).then(|| self.layer.clone());
        let is_write = !request.method().is_safe();
        Box::pin(async move {
            if let Some(layer) = catching_up {
                layer.catch_up().await;
            }
            let mut response = inner.call(request).await?;
            // Whatever the status: a request that has failed may still have written.
            if is_write {
                response.headers_mut().append(SET_COOKIE, HeaderValue::from_static(SET_WROTE));
            }
            Ok(response)
        })
    }
}

/// Compares bytes, because the cookies of other programs need not be ASCII.
fn has_written(headers: &HeaderMap) -> bool {
    let lines = headers.get_all(COOKIE).iter();
    let mut cookies = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    cookies.any(|cookie| cookie.trim_ascii() == WROTE)
}
