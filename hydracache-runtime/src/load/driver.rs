//! All of a call of one key that knows its types: it owns the loader, and lends it to a [`Run`].
//!
//! This code is compiled for each cached function, and `cargo xtask build-time` limits its size. So it has
//! no closures and few calls of generic functions, and it decides nothing.

#![allow(
    clippy::question_mark,
    clippy::manual_map,
    clippy::redundant_pattern_matching,
    reason = "a combinator is one more generic function"
)]

use std::pin::Pin;
use std::task::{Context, Poll};

use super::background::Lender;
use super::refresh::Refresh;
use super::{Answer, Run};
use crate::base::platform::MaybeSend;
use crate::engine::interfaces::loader::ErrorSlot;
use crate::engine::interfaces::loader::{Body, Cancel, Loader};
use crate::entry::Unfinished;
use crate::entry::cached::Origin;
use crate::entry::content::AnyValue;
use crate::entry::type_info::value_as;
use crate::entry::value::{MemoryValue, ValueFormat};
use crate::key::Key;
use crate::load::error_sharing::{ErrorCloner, Slot};

/// The types of a call. Its loader returns `O`, which is a value `T` or an error `E`. Its caller gets `Out`.
pub(crate) struct Returns<O, T, E, Out> {
    /// Takes the result of the loader apart. The key is for the message of an error.
    pub(crate) split: fn(Key<'_>, O) -> Result<T, E>,
    /// Builds what the caller gets.
    pub(crate) join: fn(Result<T, E>, Origin) -> Out,
    pub(crate) format: ValueFormat<T>,
    pub(crate) errors: ErrorCloner<E>,
    /// Learns the source and age of the result.
    pub(crate) report: Option<fn(Origin)>,
}

/// The future of an async call.
///
/// The struct has no bounds. With them, the compiler cannot prove that a future around it is `Send` if the
/// error is a `Box<dyn Error>`.
pub(crate) struct Driver<L, F, O, T, E, Out> {
    run: Run,
    body: Awaited<L, F>,
    returns: Returns<O, T, E, Out>,
    /// What the drop of an [adoptable](super::Execution::Adoptable) run does.
    leave: Option<fn(&mut Self)>,
}

impl<L: FnOnce() -> F, F: Future, T: MemoryValue, E, Out> Driver<L, F, F::Output, T, E, Out> {
    #[inline]
    pub(crate) fn in_place(run: Run, closure: Closure<L>, returns: Returns<F::Output, T, E, Out>) -> Self {
        Self { run, body: Awaited { closure, future: Running(None) }, returns, leave: None }
    }
}

impl<L, F, T: MemoryValue, E: 'static, Out: 'static> Driver<L, F, F::Output, T, E, Out>
where
    L: FnOnce() -> F,
    F: Future + MaybeSend + 'static,
{
    #[inline]
    pub(crate) fn adoptable(run: Run, closure: Closure<L>, returns: Returns<F::Output, T, E, Out>) -> Self {
        Self { run, body: Awaited { closure, future: Running(None) }, returns, leave: Some(Self::leave) }
    }

    /// Gives the loader to a refresh. The run must be a hit, which does not need it.
    pub(crate) fn refresh(&mut self, refresh: Box<Refresh>) {
        self.body.refresh(refresh, &self.returns);
    }

    /// Moves the future of an unfinished load to the background, or cancels it if the run does not allow
    /// that.
    fn leave(&mut self) {
        if let Some(orphan) = self.run.leave(&mut self.body.future) {
            orphan.spawn(self.body.future.detach(&self.returns));
        }
    }
}

impl<L, F, O, T, E, Out> Unpin for Driver<L, F, O, T, E, Out> {}

impl<L: FnOnce() -> F, F: Future<Output = O>, O, T: MemoryValue, E, Out> Future
    for Driver<L, F, O, T, E, Out>
{
    type Output = Out;

    #[inline]
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Out> {
        let this = self.get_mut();
        this.returns.poll(&mut this.run, &mut this.body, context)
    }
}

impl<L, F, O, T, E, Out> Drop for Driver<L, F, O, T, E, Out> {
    #[inline]
    fn drop(&mut self) {
        match self.leave {
            Some(leave) => leave(self),
            None => self.run.cancel(&mut self.body.future),
        }
    }
}

/// These methods do not know the loader, so functions with the same return type share them.
impl<O, T: MemoryValue, E, Out> Returns<O, T, E, Out> {
    fn poll(&self, run: &mut Run, body: &mut dyn Source<O>, context: &mut Context<'_>) -> Poll<Out> {
        let mut loader = self.lend(body);
        match &run.poll(&mut loader, context) {
            Poll::Ready(answer) => Poll::Ready(self.finish(answer, &mut loader)),
            Poll::Pending => Poll::Pending,
        }
    }

    /// Runs a blocking call.
    pub(crate) fn block(&self, run: &mut Run, body: &mut dyn Source<O>) -> Out {
        let mut loader = self.lend(body);
        self.finish(&run.block(&mut loader), &mut loader)
    }

    /// Wraps the body as a [`Loader`] without type parameters, which holds its value or error for one poll.
    #[inline]
    fn lend<'a>(&'a self, body: &'a mut dyn Source<O>) -> Lent<'a, O, T, E> {
        Lent { error: Slot::new(&self.errors), body, split: self.split, format: &self.format, value: None }
    }

    /// Turns the answer of the run into what the caller gets.
    #[inline]
    fn finish(&self, answer: &Answer, loader: &mut Lent<'_, O, T, E>) -> Out {
        let origin = origin_of(answer, self.report);
        (self.join)(result_of(answer, &mut loader.value, &mut loader.error), origin)
    }
}

/// The value or the error of an answer. A cached value is cloned from its entry. A call that has bypassed the
/// cache has no entry, and takes `uncached`, the value that its loader has returned.
#[inline]
pub(crate) fn result_of<T: MemoryValue, E>(
    answer: &Answer,
    uncached: &mut Option<T>,
    error: &mut Slot<'_, E>,
) -> Result<T, E> {
    match answer {
        Ok(loaded) => Ok(match loaded.value() {
            Some(value) => value_as::<T>(value).clone(),
            None => uncached.take().expect(ONCE),
        }),
        Err(failure) => Err(error.take(failure)),
    }
}

/// The source and age of an answer, which `report` learns too. A failure counts as loaded.
#[inline]
fn origin_of(answer: &Answer, report: Option<fn(Origin)>) -> Origin {
    let origin = answer.as_ref().map_or(Origin::LOADED, |loaded| loaded.origin);
    if let Some(report) = report {
        report(origin);
    }
    origin
}

const ONCE: &str = "a loader runs once, and its value is taken once";

/// A loader during one poll.
struct Lent<'a, O, T, E> {
    body: &'a mut dyn Source<O>,
    split: fn(Key<'_>, O) -> Result<T, E>,
    format: &'a ValueFormat<T>,
    value: Option<T>,
    error: Slot<'a, E>,
}

impl<O, T: MemoryValue, E> Loader for Lent<'_, O, T, E> {
    fn body(&mut self) -> &mut dyn Body {
        self.body
    }

    fn poll(&mut self, key: Key<'_>, context: &mut Context<'_>) -> Poll<()> {
        let Poll::Ready(output) = self.body.poll(context) else { return Poll::Pending };
        match (self.split)(key, output) {
            Ok(value) => self.value = Some(value),
            Err(error) => self.error.error = Some(error),
        }
        Poll::Ready(())
    }

    fn value(&self) -> Option<&AnyValue> {
        let Some(value) = &self.value else { return None };
        Some(value)
    }

    fn take_value(&mut self) -> Option<Unfinished> {
        match self.value.take() {
            Some(value) => Some(self.format.enter(value)),
            None => None,
        }
    }

    fn error(&mut self) -> &mut dyn ErrorSlot {
        &mut self.error
    }
}

/// A body that returns `O`.
pub(crate) trait Source<O>: Body {
    /// Starts the body if necessary. Its future is dropped when it returns or panics.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<O>;
}

/// The closure of a loader. As a [`Body`] it is a blocking one.
pub(crate) struct Closure<L> {
    loader: Option<L>,
    /// Copies the closure, if it can be copied.
    copy: Option<fn(&L) -> L>,
    /// Set to `copy` by [`Body::keep_copy`]. From then on each run uses a copy, so the loader can run again.
    kept: Option<fn(&L) -> L>,
}

impl<L> Closure<L> {
    #[inline]
    pub(crate) fn new(loader: L, copy: Option<fn(&L) -> L>) -> Self {
        Self { loader: Some(loader), copy, kept: None }
    }

    /// The closure for the next run: a copy if the loader must be kept, and otherwise the loader itself.
    #[inline]
    fn next(&mut self) -> L {
        if let Some(copy) = self.kept
            && let Some(loader) = &self.loader
        {
            return copy(loader);
        }
        self.loader.take().expect(ONCE)
    }
}

impl<L> Cancel for Closure<L> {
    fn cancel(&mut self) {}
}

impl<L> Body for Closure<L> {
    fn start(&mut self) {}

    fn keep_copy(&mut self) -> bool {
        self.kept = self.copy;
        self.kept.is_some()
    }
}

impl<L: FnOnce() -> O, O> Source<O> for Closure<L> {
    fn poll(&mut self, _: &mut Context<'_>) -> Poll<O> {
        Poll::Ready(self.next()())
    }
}

/// The future of a loader. It is on the heap, because it cannot move after a poll, but its load may move to
/// another task.
struct Running<F>(Option<Pin<Box<F>>>);

impl<F> Cancel for Running<F> {
    fn cancel(&mut self) {
        drop(self.0.take());
    }
}

impl<F> Body for Running<F> {
    fn start(&mut self) {}

    fn keep_copy(&mut self) -> bool {
        false
    }
}

impl<F: Future> Source<F::Output> for Running<F> {
    #[inline]
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<F::Output> {
        // The future is in a local, so that it is dropped as soon as it returns or panics.
        let mut future = self.0.take().expect(ONCE);
        let polled = future.as_mut().poll(context);
        if let Poll::Pending = polled {
            self.0 = Some(future);
        }
        polled
    }
}

impl<F: Future + MaybeSend + 'static> Running<F> {
    /// Takes the future for the background. The closure stays with the caller, because it may borrow.
    fn detach<T: MemoryValue, E: 'static, Out: 'static>(
        &mut self,
        returns: &Returns<F::Output, T, E, Out>,
    ) -> Box<dyn Lender> {
        Box::new(Owned { body: Self(self.0.take()), returns: Returns { ..*returns } })
    }
}

/// An async loader.
pub(crate) struct Awaited<L, F> {
    closure: Closure<L>,
    future: Running<F>,
}

impl<L, F> Cancel for Awaited<L, F> {
    fn cancel(&mut self) {
        self.future.cancel();
    }
}

impl<L: FnOnce() -> F, F> Body for Awaited<L, F> {
    #[inline]
    fn start(&mut self) {
        if let None = self.future.0 {
            self.future.0 = Some(Box::pin(self.closure.next()()));
        }
    }

    fn keep_copy(&mut self) -> bool {
        self.closure.keep_copy()
    }
}

impl<L: FnOnce() -> F, F: Future> Source<F::Output> for Awaited<L, F> {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<F::Output> {
        self.start();
        self.future.poll(context)
    }
}

impl<L: FnOnce() -> F, F: Future + MaybeSend + 'static> Awaited<L, F> {
    #[inline]
    pub(crate) fn new(loader: L) -> Self {
        Self { closure: Closure::new(loader, None), future: Running(None) }
    }

    /// Runs a refresh in the tokio runtime of the caller.
    pub(crate) fn refresh<T: MemoryValue, E: 'static, Out: 'static>(
        &mut self,
        refresh: Box<Refresh>,
        returns: &Returns<F::Output, T, E, Out>,
    ) {
        if let Some(orphan) = refresh.begin(self) {
            orphan.spawn(self.future.detach(returns));
        }
    }
}

/// Runs a refresh on a thread that may block.
pub(crate) fn refresh_blocking<L: FnOnce() -> O + Send + 'static, O: 'static, T: MemoryValue, E: 'static>(
    refresh: Box<Refresh>,
    loader: L,
    returns: Returns<O, T, E, O>,
) {
    refresh.spawn_blocking(Box::new(Owned { body: Closure::new(loader, None), returns }));
}

/// A loader in the background.
struct Owned<B, O, T, E, Out> {
    body: B,
    returns: Returns<O, T, E, Out>,
}

impl<B: Source<O> + MaybeSend, O, T: MemoryValue, E, Out> Lender for Owned<B, O, T, E, Out> {
    fn lend(&mut self, work: &mut dyn FnMut(&mut dyn Loader)) {
        work(&mut self.returns.lend(&mut self.body));
    }
}
