//! A write that is not `async`, but returns a future. It may write in its body or in that future, so it
//! invalidates after both.

use std::mem;
use std::panic::Location;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

use super::held_output::Hold;
use super::invalidates::Guard;
use super::published::{Confirmation, Published};
use super::write_body::WriteTargets;
use crate::base::sync::PlainMutex;
use crate::cache::pending_invalidation::PendingInvalidation;

/// The invalidation that follows the future of a write.
#[derive(Debug)]
#[must_use = "it acts only through `around`"]
pub struct AfterFuture {
    /// Whether the function returns a future that can be wrapped.
    pub(super) wraps: bool,
    /// Empty if the body has invalidated nothing, as with a false `when`.
    targets: Vec<PendingInvalidation>,
    only_after_ok: bool,
    /// Whether the function has an inner and an outer write attribute.
    neighbours: (bool, bool),
    place: &'static Location<'static>,
}

impl AfterFuture {
    /// Copies no target unless `wraps`.
    #[inline]
    #[track_caller]
    pub fn new(wraps: bool) -> Self {
        let place = Location::caller();
        Self { wraps, targets: Vec::new(), only_after_ok: false, neighbours: (false, false), place }
    }

    /// For `at = "after_ok"`.
    #[inline]
    pub fn only_after_ok(self) -> Self {
        Self { only_after_ok: true, ..self }
    }

    /// For a function with several write attributes.
    #[inline]
    pub fn stacked(self, has_inner: bool, has_outer: bool) -> Self {
        Self { neighbours: (has_inner, has_outer), ..self }
    }

    /// Wraps the future. `has_failed` tells an error from a value.
    pub fn around<F: Future, H: Hold<F::Output>>(
        self,
        future: F,
        _: H,
        has_failed: fn(&F::Output) -> bool,
    ) -> ReturnedFuture<F, H> {
        ReturnedFuture {
            future: Some(Box::pin(future)),
            progress: PlainMutex::new(Progress::NotPolled(self)),
            held: PlainMutex::new(None),
            has_failed,
        }
    }

    pub(super) fn keep(&mut self, targets: &[PendingInvalidation]) {
        if self.wraps {
            self.targets = targets.to_vec();
        }
    }

    /// Call it in the first poll: only there the frame has the stack of an outer attribute.
    fn begin(self) -> Writing {
        let (has_inner, has_outer) = self.neighbours;
        let guard = Guard::at(self.targets, self.place).stacked(has_inner, has_outer);
        Writing { targets: guard.targets(&[], &[]), guard, only_after_ok: self.only_after_ok }
    }
}

/// Acts like the future of an `async` write. If it is dropped before its first poll, it has written nothing,
/// and invalidates nothing.
///
/// It borrows only what `F` borrows, and has each auto trait that `F` has. For that it needs the two mutexes,
/// which are never locked.
#[allow(missing_debug_implementations, reason = "a future need not be `Debug`")]
pub struct ReturnedFuture<F: Future, H: Hold<F::Output>> {
    /// `None` once it has ended. As the first field, it is dropped before the guard invalidates.
    future: Option<Pin<Box<F>>>,
    progress: PlainMutex<Progress>,
    held: PlainMutex<Option<H::Held>>,
    has_failed: fn(&F::Output) -> bool,
}

// The future is boxed, and the output is never pinned.
impl<F: Future, H: Hold<F::Output>> Unpin for ReturnedFuture<F, H> {}

impl<F: Future, H: Hold<F::Output>> Future for ReturnedFuture<F, H> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.get_mut();
        let progress = this.progress.get_mut();
        if let Some(future) = &mut this.future {
            // The guard is on the stack during the poll, so that a panic drops it.
            let writing = progress.take_writing();
            let Poll::Ready(output) = writing.targets.enter(|| future.as_mut().poll(context)) else {
                *progress = Progress::Writing(writing);
                return Poll::Pending;
            };
            // The future may own a connection that the publication needs.
            this.future = None;
            let published = writing.end((this.has_failed)(&output));
            match H::hold(output) {
                Ok(held) => *this.held.get_mut() = Some(held),
                Err(output) => {
                    published.0.fire();
                    return Poll::Ready(output);
                }
            }
            progress.wait_for(published);
        }
        ready!(progress.poll_wait(context));
        let held = this.held.get_mut().take().expect("a future is not polled after it has completed");
        Poll::Ready(H::release(held))
    }
}

#[expect(clippy::large_enum_variant, reason = "each write passes through the largest variant")]
enum Progress {
    NotPolled(AfterFuture),
    Writing(Writing),
    Waiting(BoxFuture<'static, Confirmation>),
    Ended,
}

impl Progress {
    fn take_writing(&mut self) -> Writing {
        match mem::replace(self, Self::Ended) {
            Self::NotPolled(after) => after.begin(),
            Self::Writing(writing) => writing,
            Self::Waiting(_) | Self::Ended => {
                panic!("the future of a write was polled after it had panicked")
            }
        }
    }

    fn wait_for(&mut self, published: Published) {
        *self = Self::Waiting(Box::pin(published.wait()));
    }

    fn poll_wait(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if let Self::Waiting(wait) = self {
            ready!(wait.as_mut().poll(context));
            *self = Self::Ended;
        }
        Poll::Ready(())
    }
}

/// The write while its future runs.
struct Writing {
    targets: WriteTargets,
    guard: Guard,
    only_after_ok: bool,
}

impl Writing {
    fn end(self, has_failed: bool) -> Published {
        drop(self.targets);
        if !has_failed {
            self.guard.apply([])
        } else if self.only_after_ok {
            self.guard.skip()
        } else {
            self.guard.fail()
        }
    }
}
