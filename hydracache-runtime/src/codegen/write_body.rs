//! The body of `#[invalidates]` and `#[cache_put]`. Its cached calls know what the write outdates.

use std::pin::Pin;
use std::task::{Context, Poll};

use super::CallSite;
use crate::base::sync::Arc;
use crate::engine::{Frame, Target, Write};
use crate::invalidation::CacheInvalidation;
use crate::key::without_version;

/// What a write is going to invalidate.
#[derive(Debug)]
pub struct WriteTargets(Arc<Write>);

impl WriteTargets {
    /// Of targets that depend on the result, only their `functions` and the starts of `tags` are
    /// known.
    pub(super) fn new<'a>(
        known: impl Iterator<Item = &'a CacheInvalidation>,
        functions: &[&'static CallSite],
        tags: &[&'static str],
    ) -> Self {
        let keys = |start| Target::Keys(without_version(start).into());
        let known = known.flat_map(Target::all_of);
        let late = functions.iter().map(|site| keys(site.escaped_namespace()));
        Self(Write::begin(known.chain(late).chain(tags.iter().copied().map(Target::Tags))))
    }

    pub(super) fn write(&self) -> Arc<Write> {
        Arc::clone(&self.0)
    }

    /// Runs a blocking body.
    pub fn run<R>(self, body: impl FnOnce() -> R) -> R {
        Frame::current().for_write(&self.0).enter(body)
    }

    /// Wraps an async body.
    pub fn around<F: Future>(self, body: F) -> WriteBody<F> {
        WriteBody { targets: self, body: Box::pin(body) }
    }
}

impl Drop for WriteTargets {
    fn drop(&mut self) {
        self.0.finish();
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
        Frame::current().for_write(&targets.0).enter(|| body.as_mut().poll(context))
    }
}
