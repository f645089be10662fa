//! A loader as the cache sees it, and the one place that calls it: in its frame, in its span, and with enough
//! stack.
//!
//! The cache never owns a loader. The future of the caller does, and lends it for each poll. So the cache is
//! compiled once, and that future is `Send` exactly if the loader is.
//!
//! The frame is used for single and bulk loads, refreshes, audit checks and bypassed calls, and for each part
//! of a loader: the closure, each poll of its future, and the drop of that future.

use std::task::{Context, Poll};

use tracing::Span;

use super::error_sharing::ErrorSlot;
use crate::engine::{Claim, Frame};
use crate::entry::Unfinished;
use crate::entry::content::AnyValue;
use crate::entry::validity::ReadStamp;
use crate::error::Error;
use crate::sync::Arc;
use crate::sync::stack::grow_stack;

/// The holder of the future of a loader.
pub(crate) trait Cancel {
    /// Drops the future, if there is one.
    fn cancel(&mut self);
}

/// The closure of a loader, and the future that it returns.
pub(crate) trait Body: Cancel {
    /// Creates the future, unless it exists. Does nothing for a blocking loader.
    fn start(&mut self);

    /// From now on each run uses a copy of the closure. Returns `false` if it cannot be copied.
    fn keep_copy(&mut self) -> bool;
}

/// A loader of one key, for the time of one poll. Its value and its error are lost after that poll, because
/// an error need not be `Send`.
pub(crate) trait Loader {
    fn body(&mut self) -> &mut dyn Body;

    /// Starts the loader if necessary, and polls it. When it is ready, it has a value or an error. `key` is
    /// for the message of that error.
    fn poll(&mut self, key: &str, context: &mut Context<'_>) -> Poll<()>;

    fn value(&self) -> Option<&AnyValue>;

    /// Moves the value into a new entry.
    fn take_value(&mut self) -> Option<Unfinished>;

    fn error(&mut self) -> &mut dyn ErrorSlot;
}

/// The same for a loader of many keys. A key is named by its position in the call.
pub(crate) trait BulkLoader {
    fn body(&mut self) -> &mut dyn Cancel;

    /// Creates the future that loads these keys. `first_key` is for the message of an error.
    fn start(&mut self, positions: &[usize], first_key: &str, bypasses: bool);

    /// When it is ready, the loader has rows (`true`) or an error.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<bool>;

    fn take_row(&mut self, position: usize) -> Option<Unfinished>;

    /// How many rows were not taken.
    fn count_rows(&self) -> usize;

    /// Stores the rows that were not taken. The source was read after `read_stamp`.
    fn store_rows(&mut self, read_stamp: ReadStamp, report: &dyn Fn(Error));

    fn error(&mut self) -> &mut dyn ErrorSlot;
}

/// Everything around one run of a loader.
pub(super) struct LoaderFrame {
    frame: Frame,
    span: Span,
}

impl LoaderFrame {
    /// For a loader without a claim, and so without a span.
    #[inline]
    pub(super) fn new(frame: Frame) -> Self {
        Self { frame, span: Span::none() }
    }

    /// For a call that bypasses the cache. The lag of the loader around it says nothing about its key.
    pub(super) fn bypassing() -> Self {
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
    pub(super) fn call<R>(&mut self, loader: impl FnOnce() -> R) -> R {
        let _in_span = if self.span.is_none() { None } else { Some(self.span.enter()) };
        let _in_frame = self.frame.entered();
        grow_stack(loader)
    }

    /// Dropping a recursion needs as many levels of stack as polling it.
    pub(super) fn cancel(&mut self, body: &mut dyn Cancel) {
        self.call(|| body.cancel());
    }
}
