//! The scope of the current task: which `Runtime` its annotated functions use.
//!
//! A load that outlives its caller still needs the caller's `Runtime`. That type belongs to a higher layer
//! (`functions`), so the scope stores it as `dyn Any`.
//!
//! The scope is a thread-local that is set while a future is polled. If a loader blocks its thread on another
//! executor, the tasks that this executor polls meanwhile see the scope too.

use std::any::Any;
use std::cell::RefCell;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use crate::sync::thread_local;

thread_local! {
    static CURRENT: RefCell<TaskScope> = const { RefCell::new(TaskScope::EMPTY) };
}

/// The content of a scope.
pub(crate) type Scoped = Arc<dyn Any + Send + Sync>;

/// The current scope. Empty outside `Runtime::scope`.
#[derive(Clone, Default)]
pub(crate) struct TaskScope {
    scoped: Option<Scoped>,
    /// The task answers another node of a cluster, so it must not ask other nodes itself.
    answers_peer: bool,
}

/// Whether any scope was ever entered. Programs without scopes skip the thread-local look-up on every call.
static IN_USE: AtomicBool = AtomicBool::new(false);

impl TaskScope {
    const EMPTY: Self = Self { scoped: None, answers_peer: false };

    pub(crate) fn new(scoped: Scoped) -> Self {
        Self { scoped: Some(scoped), answers_peer: false }
    }

    /// The same scope for a task that answers another node of a cluster.
    pub(crate) fn answering_peer(self) -> Self {
        Self { answers_peer: true, ..self }
    }

    /// Whether the current task answers another node of a cluster.
    pub(crate) fn answers_peer() -> bool {
        Self::any() && CURRENT.try_with(|scope| scope.borrow().answers_peer).unwrap_or_default()
    }

    /// Whether any scope was ever entered.
    #[inline]
    pub(crate) fn any() -> bool {
        IN_USE.load(Ordering::Relaxed)
    }

    #[inline]
    pub(crate) fn current() -> Self {
        if !Self::any() {
            return Self::EMPTY;
        }
        CURRENT.try_with(|scope| scope.borrow().clone()).unwrap_or_default()
    }

    /// Entering any scope makes all hits of the process slower.
    pub(super) fn unless_empty(self) -> Option<Self> {
        (self.scoped.is_some() || self.answers_peer).then_some(self)
    }

    #[inline]
    pub(crate) fn into_scoped(self) -> Option<Scoped> {
        self.scoped
    }

    /// Makes this the scope of the current thread, until the thread ends.
    pub(crate) fn enter_thread(self) {
        IN_USE.store(true, Ordering::Relaxed);
        CURRENT.with(|scope| scope.replace(self));
    }

    /// Runs a closure in this scope.
    pub(crate) fn enter<R>(self, work: impl FnOnce() -> R) -> R {
        struct Restore(TaskScope);
        impl Drop for Restore {
            fn drop(&mut self) {
                let _ = CURRENT.try_with(|scope| scope.replace(std::mem::take(&mut self.0)));
            }
        }
        IN_USE.store(true, Ordering::Relaxed);
        // While a thread ends, destructors of values may still call cached functions. Then the scope has no
        // effect.
        let _restore = Restore(CURRENT.try_with(|scope| scope.replace(self)).unwrap_or_default());
        work()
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
