//! The scope of the current task: which `Runtime` its annotated functions use.
//!
//! The scope is a part of the [frame](super::frame). If a loader blocks its thread on another executor, the
//! tasks that this executor polls meanwhile see the scope too.

use std::any::Any;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use super::frame::{Frame, TaskScope, with_scope};

/// Whether any scope was ever created. Programs without scopes skip the thread-local look-up on every call.
static IN_USE: AtomicBool = AtomicBool::new(false);

impl TaskScope {
    pub(crate) fn new(runtime: Arc<dyn Any + Send + Sync>) -> Self {
        IN_USE.store(true, Ordering::Relaxed);
        Self { runtime: Some(runtime), answers_peer: false }
    }

    /// Marks the scope as that of a task that answers another node of a cluster.
    pub(crate) fn answering_peer(self) -> Self {
        Self { answers_peer: true, ..self }
    }

    /// Whether the current task answers another node of a cluster.
    pub(crate) fn answers_peer() -> bool {
        with_scope(|scope| scope.answers_peer).unwrap_or_default()
    }

    /// Whether any scope was ever created.
    #[inline]
    pub(crate) fn any() -> bool {
        IN_USE.load(Ordering::Relaxed)
    }

    pub(crate) fn current() -> Self {
        with_scope(Self::clone).unwrap_or_default()
    }

    #[inline]
    pub(crate) fn current_runtime() -> Option<Arc<dyn Any + Send + Sync>> {
        with_scope(|scope| scope.runtime.clone())?
    }

    /// Runs a closure in this scope.
    pub(crate) fn enter<R>(self, work: impl FnOnce() -> R) -> R {
        Frame::current().in_scope(self).enter(work)
    }
}

/// A future that is always polled in a scope.
pub(crate) struct InScope<F> {
    scope: TaskScope,
    future: Pin<Box<F>>,
}

impl<F> InScope<F> {
    pub(crate) fn new(scope: TaskScope, future: F) -> Self {
        Self { scope, future: Box::pin(future) }
    }
}

impl<F: Future> Future for InScope<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let scope = self.scope.clone();
        scope.enter(|| self.future.as_mut().poll(context))
    }
}
