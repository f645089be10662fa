//! The body of `#[invalidates]` and `#[cache_put]`. Its cached calls know what the write outdates.

use std::pin::Pin;
use std::task::{Context, Poll};

use super::CallSite;
use crate::engine::own_write::{Target, Writes};
use crate::invalidation::CacheInvalidation;
use crate::key::without_version;
use crate::sync::Arc;

/// What a write is going to invalidate.
#[derive(Debug)]
pub struct WriteTargets(Arc<[Target]>);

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
        Self(known.chain(late).chain(tags.iter().copied().map(Target::Tags)).collect())
    }

    /// Runs a blocking body.
    pub fn run<R>(self, body: impl FnOnce() -> R) -> R {
        Writes::of(&self.0).enter(body)
    }

    /// Wraps an async body.
    pub fn around<F: Future>(self, body: F) -> WriteBody<F> {
        WriteBody { targets: self, body: Box::pin(body) }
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
        Writes::of(&targets.0).enter(|| body.as_mut().poll(context))
    }
}
