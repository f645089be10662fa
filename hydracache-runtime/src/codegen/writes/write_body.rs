//! The body of `#[invalidates]` and `#[cache_put]`. Cached calls inside it know what the write outdates.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

use super::hiding::BeforeBody;
use crate::audit::OpenWrite;
use crate::base::sync::{Arc, PlainMutex, block_on};
use crate::cache::pending_invalidation::PendingInvalidation;
use crate::codegen::{CallSite, Confirmations};
use crate::engine::{Frame, Target, Write};
use crate::functions::runtime::Runtime;
use crate::invalidation::CacheInvalidation;
use crate::key::without_version;

/// What a write is going to invalidate.
pub struct WriteTargets {
    write: Arc<Write>,
    /// Work that must end before the body runs. The lock keeps the future of a write `Sync`.
    first: Option<PlainMutex<BoxFuture<'static, ()>>>,
    /// The wait for the announcement, which runs meanwhile and ends last.
    before_body: Option<Box<PlainMutex<Option<BeforeBody>>>>,
}

impl std::fmt::Debug for WriteTargets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.write.fmt(f)
    }
}

impl WriteTargets {
    /// Of targets that depend on the result, only their `functions` and the starts of `tags` are
    /// known.
    pub(in crate::codegen) fn new<'a>(
        known: impl Iterator<Item = &'a CacheInvalidation>,
        functions: &[&'static CallSite],
        tags: &[&'static str],
    ) -> Self {
        let keys = |start| Target::Keys(without_version(start).into());
        let known = known.flat_map(Target::all_of);
        let late = functions.iter().map(|site| keys(site.escaped_namespace()));
        Self {
            write: Write::begin(known.chain(late).chain(tags.iter().copied().map(Target::Tags))),
            first: None,
            before_body: None,
        }
    }

    /// Collects the targets of one attribute.
    pub(super) fn of(
        known: &[PendingInvalidation],
        functions: &[&'static CallSite],
        tags: &[&'static str],
    ) -> Self {
        let targets = Self::new(known.iter().flat_map(PendingInvalidation::each), functions, tags);
        if known.iter().any(PendingInvalidation::lags) {
            targets.write.mark_lagging();
        }
        targets
    }

    pub(super) fn after_announcement(mut self, before_body: Option<BeforeBody>) -> Self {
        self.before_body = before_body.map(|it| Box::new(PlainMutex::new(Some(it))));
        self
    }

    fn take_before_body(&mut self) -> Option<BeforeBody> {
        self.before_body.take()?.get_mut().take()
    }

    /// Lets the body run only after `first` has ended.
    pub(in crate::codegen) fn after(mut self, first: Option<BoxFuture<'static, ()>>) -> Self {
        self.first = first.map(PlainMutex::new);
        self
    }

    fn block_on_first(&mut self) {
        if let Some(first) = self.first.take() {
            block_on(&mut *first.lock());
        }
        if let Some(before_body) = self.take_before_body() {
            before_body.finish_blocking();
        }
    }

    fn poll_first(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if let Some(first) = &mut self.first {
            ready!(first.lock().as_mut().poll(context));
            self.first = None;
        }
        if let Some(Some(waiting)) = self.before_body.as_deref_mut().map(PlainMutex::get_mut) {
            ready!(Pin::new(&mut waiting.announced).poll(context));
            self.take_before_body().into_iter().for_each(BeforeBody::finish);
        }
        Poll::Ready(())
    }

    pub(in crate::codegen) fn write(&self) -> Arc<Write> {
        Arc::clone(&self.write)
    }

    /// Keeps the audit from blaming a value that these targets will invalidate, in any cache.
    pub(super) fn show_to_audit(&self, open: &OpenWrite) {
        let caches = || Runtime::current().caches().map(|cache| Arc::downgrade(&cache.engine)).collect();
        open.add(|| (self.write(), caches()));
    }

    /// Call it before the body runs.
    pub fn confirmations(&self) -> Confirmations {
        Confirmations(self.write())
    }

    /// Runs a blocking body.
    pub fn run<R>(mut self, body: impl FnOnce() -> R) -> R {
        self.block_on_first();
        self.enter(body)
    }

    /// Runs a part of the body.
    pub(super) fn enter<R>(&self, body: impl FnOnce() -> R) -> R {
        Frame::current().for_write(&self.write).enter(body)
    }

    /// Wraps an async body.
    pub fn around<F: Future>(self, body: F) -> WriteBody<F> {
        WriteBody { targets: self, body: Box::pin(body) }
    }
}

impl Drop for WriteTargets {
    fn drop(&mut self) {
        self.write.finish();
    }
}

/// An async body.
#[derive(Debug)]
pub struct WriteBody<F> {
    targets: WriteTargets,
    body: Pin<Box<F>>,
}

impl<F: Future> Future for WriteBody<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let Self { targets, body } = self.get_mut();
        ready!(targets.poll_first(context));
        targets.enter(|| body.as_mut().poll(context))
    }
}
