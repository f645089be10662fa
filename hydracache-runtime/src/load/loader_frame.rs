//! The one place that calls a loader: in its frame, in its span, and with enough stack.
//!
//! Single and bulk loads, refreshes, audit checks and bypassed calls all come here, for each part of a
//! loader: the closure, each poll of its future, and the drop of that future.

use tracing::Span;
use tracing::level_filters::LevelFilter;

use crate::base::sync::Arc;
use crate::base::sync::stack::grow_stack;
use crate::engine::interfaces::loader::Cancel;
use crate::engine::{Claim, Frame};

/// Everything around one run of a loader.
pub(crate) struct LoaderFrame {
    frame: Frame,
    /// Only if a subscriber wants it.
    span: Option<Box<Span>>,
}

impl LoaderFrame {
    /// For a loader without a claim, and so without a span.
    #[inline]
    pub(crate) fn new(frame: Frame) -> Self {
        Self { frame, span: None }
    }

    /// For a call that bypasses the cache. The lag of the loader around it says nothing about its key.
    pub(super) fn bypassing() -> Self {
        Self::new(Frame::current().choosing(None))
    }

    /// The frame for the loader of `claim`. A load that asks other processes first passes `false` for
    /// `has_span`, and opens its span only when it is certain that the loader runs.
    #[allow(clippy::inline_always, reason = "each miss calls it")]
    #[inline(always)]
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
        // With the feature `log` of tracing, even a disabled span has a cost.
        if LevelFilter::current() >= LevelFilter::INFO {
            self.ask_for_span(claim);
        }
    }

    #[inline(never)]
    fn ask_for_span(&mut self, claim: &Claim) {
        let span = tracing::info_span!(
            "cache.load",
            cache.name = claim.engine.config().name,
            cache.namespace = crate::base::error::unescaped(claim.tags.namespace_name()),
            otel.status_code = tracing::field::Empty,
        );
        if !span.is_disabled() {
            self.span = Some(Box::new(span));
        }
    }

    pub(super) fn span(&self) -> Option<&Span> {
        self.span.as_deref()
    }

    /// Runs one part of a loader: in the span, in the frame, and on more stack if little is left.
    #[inline]
    pub(crate) fn call<R>(&mut self, loader: impl FnOnce() -> R) -> R {
        let _in_span = self.span.as_deref().map(Span::enter);
        let _in_frame = self.frame.entered();
        grow_stack(loader)
    }

    /// Drops the future of the loader in the same way, because dropping a recursion needs as many levels of
    /// stack as polling it.
    pub(crate) fn cancel(&mut self, body: &mut dyn Cancel) {
        self.call(|| body.cancel());
    }
}
