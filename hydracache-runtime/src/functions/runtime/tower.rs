//! A tower layer that runs each request in a [`Runtime`] of its own, for example in that of its tenant.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use tower_layer::Layer;
use tower_service::Service;

use super::Runtime;
use crate::engine::InScope;

/// Runs each request in the [`Runtime`] that a closure chooses for it. Annotated functions then use the
/// caches of that runtime.
///
/// Tasks that a request spawns do not use it; wrap them in [`Runtime::scope`].
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as settings, hydracache_runtime::*}; }
/// use std::collections::HashMap;
/// use hydracache::Runtime;
/// use hydracache::settings::ScopeLayer;
///
/// struct Request {
///     tenant: String,
/// }
///
/// # fn main() -> Result<(), hydracache_runtime::Error> {
/// let tenants = HashMap::from([("acme".to_owned(), Runtime::builder().build()?)]);
/// let others = Runtime::builder().build()?;
/// let layer = ScopeLayer::new(move |request: &Request| tenants.get(&request.tenant).unwrap_or(&others).clone());
/// # let _ = layer;
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct ScopeLayer<Choose>(Choose);

impl<Choose> ScopeLayer<Choose> {
    /// A layer that calls `choose` with each request.
    pub fn new(choose: Choose) -> Self {
        Self(choose)
    }
}

impl<Inner, Choose: Clone> Layer<Inner> for ScopeLayer<Choose> {
    type Service = ScopeService<Inner, Choose>;

    fn layer(&self, inner: Inner) -> Self::Service {
        ScopeService { inner, choose: self.0.clone() }
    }
}

/// The service of a [`ScopeLayer`].
#[derive(Debug, Clone)]
pub struct ScopeService<Inner, Choose> {
    inner: Inner,
    choose: Choose,
}

impl<Request, Inner, Choose> Service<Request> for ScopeService<Inner, Choose>
where
    Inner: Service<Request>,
    Choose: Fn(&Request) -> Runtime,
{
    type Response = Inner::Response;
    type Error = Inner::Error;
    type Future = ScopeFuture<Inner::Future>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Inner::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request) -> ScopeFuture<Inner::Future> {
        let scope = (self.choose)(&request).task_scope();
        // A service may already call annotated functions in `call`, before its future is polled.
        let response = scope.clone().enter(|| self.inner.call(request));
        ScopeFuture(InScope::new(scope, response))
    }
}

/// The future of a [`ScopeService`].
pub struct ScopeFuture<Response>(InScope<Response>);

impl<Response> std::fmt::Debug for ScopeFuture<Response> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ScopeFuture").finish_non_exhaustive()
    }
}

impl<Response: Future> Future for ScopeFuture<Response> {
    type Output = Response::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Response::Output> {
        Pin::new(&mut self.0).poll(context)
    }
}
