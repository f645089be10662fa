//! The one place that calls a loader: in its frame, in its span, and with enough stack.
//!
//! That holds for single and bulk loads, refreshes, audit checks and bypassed calls, and for each part of a
//! loader: the closure, each poll of its future, and the drop of that future.

use std::cell::Cell;
use std::pin::Pin;
use std::task::{Context, Poll};

use tracing::Span;

use crate::engine::flights::Progress;
use crate::engine::{Claim, Frame};
use crate::sync::Arc;
use crate::sync::stack::grow_stack;

/// Everything around one run of a loader.
pub(crate) struct LoaderFrame {
    frame: Frame,
    span: Span,
}

impl LoaderFrame {
    /// For a loader without a claim, and so without a span.
    #[inline]
    pub(crate) fn new(frame: Frame) -> Self {
        Self { frame, span: Span::none() }
    }

    /// For a call that bypasses the cache. The lag of the loader around it says nothing about its key.
    pub(crate) fn bypassing() -> Self {
        Self::new(Frame::current().choosing(None))
    }

    /// For the loader of `claim`. It gets its span when it is certain that it runs.
    #[inline]
    pub(super) fn of(claim: &Arc<Claim>, has_span: bool) -> Self {
        let mut frame = Self::new(Frame::current().for_load(claim));
        if has_span {
            frame.open_span(claim);
        }
        frame
    }

    /// Opens the span of a load. It costs nothing unless a subscriber wants it.
    #[inline]
    pub(super) fn open_span(&mut self, claim: &Claim) {
        self.span = tracing::info_span!(
            "cache.load",
            cache.name = claim.engine.config().name,
            cache.namespace = claim.tag_versions.namespace_name(),
            otel.status_code = tracing::field::Empty,
        );
    }

    pub(super) fn span(&self) -> &Span {
        &self.span
    }

    #[inline]
    pub(crate) fn call<R>(&mut self, loader: impl FnOnce() -> R) -> R {
        // Without closures: each would be compiled several times for each cached function.
        let _in_span = if self.span.is_none() { None } else { Some(self.span.enter()) };
        let _in_frame = self.frame.entered();
        grow_stack(loader)
    }

    /// Calls the closure that creates the future of a loader.
    #[inline]
    pub(crate) fn begin<F>(mut self, loader: impl FnOnce() -> F) -> Loading<F> {
        Loading { future: Some(self.call(|| Box::pin(loader()))), frame: self, was_just_polled: false }
    }

    /// Creates the future and polls it, in one step. If it has to wait, pass it to [`go_on`](Self::go_on).
    #[inline]
    pub(super) fn poll_first<F: Future>(
        &mut self,
        loader: impl FnOnce() -> F,
        context: &mut Context<'_>,
    ) -> Result<F::Output, Pin<Box<F>>> {
        self.call(|| {
            let mut future = Box::pin(loader());
            if let Poll::Ready(output) = future.as_mut().poll(context) { Ok(output) } else { Err(future) }
        })
    }

    /// Poll the result at once. That poll does not reach the loader: one that yields would never let other
    /// tasks run.
    pub(super) fn go_on<F>(self, future: Pin<Box<F>>) -> Loading<F> {
        Loading { future: Some(future), frame: self, was_just_polled: true }
    }
}

/// The future of a loader. It is on the heap, because it cannot move after a poll, but its load may move to
/// another task.
pub(crate) struct Loading<F> {
    future: Option<Pin<Box<F>>>,
    pub(super) frame: LoaderFrame,
    was_just_polled: bool,
}

impl<F> Loading<F> {
    pub(super) fn span(&self) -> &Span {
        self.frame.span()
    }

    /// The bare future, for another frame.
    pub(super) fn into_future(mut self) -> Pin<Box<F>> {
        self.future.take().expect("it has not been polled")
    }
}

impl<F: Future> Future for Loading<F> {
    type Output = F::Output;

    #[inline]
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let Self { future, frame, was_just_polled } = self.get_mut();
        if std::mem::take(was_just_polled) {
            return Poll::Pending;
        }
        frame.call(|| {
            let running = future.as_mut().expect("a future must not be polled after it returned `Ready`");
            running.as_mut().poll(context).map(|output| (output, *future = None).0)
        })
    }
}

impl<F> Drop for Loading<F> {
    /// Dropping a recursion needs as many levels of stack as polling it.
    #[inline]
    fn drop(&mut self) {
        if let Some(future) = self.future.take() {
            self.frame.call(|| drop(future));
        }
    }
}

/// An async call whose waiters can see whether it is still polled. See `flights/progress.rs`.
pub(crate) struct Watched(Option<Arc<Progress>>);

thread_local! {
    /// That of an earlier call which nobody else has seen. It spares the next call an allocation.
    static SPARE: Cell<Option<Arc<Progress>>> = const { Cell::new(None) };
}

impl Watched {
    #[inline]
    pub(super) fn new() -> Self {
        Self(Some(SPARE.try_with(Cell::take).ok().flatten().unwrap_or_default()))
    }

    #[inline]
    fn progress(&self) -> &Arc<Progress> {
        self.0.as_ref().expect("it is taken only by `drop`")
    }

    pub(super) fn share(&self) -> Self {
        Self(self.0.clone())
    }

    #[inline]
    pub(super) fn show_in(&self, claim: &Claim) {
        claim.show_progress(self.progress());
    }

    #[inline]
    pub(super) fn poll<R>(
        &self,
        context: &mut Context<'_>,
        call: impl FnOnce(&mut Context<'_>) -> Poll<R>,
    ) -> Poll<R> {
        self.progress().poll(context, call)
    }
}

impl Drop for Watched {
    #[inline]
    fn drop(&mut self) {
        let Some(mut progress) = self.0.take() else { return };
        match Arc::get_mut(&mut progress) {
            Some(alone) => {
                *alone = Progress::default();
                let _ = SPARE.try_with(|spare| spare.set(Some(progress)));
            }
            None => progress.release(),
        }
    }
}
