//! The waker of an async call, through which its waiters see whether it is still polled.

use std::cell::Cell;
use std::task::{Context, Poll};

use crate::base::sync::Arc;
use crate::engine::Claim;
use crate::engine::flights::Progress;

/// An async call whose waiters can see whether it is still polled. See `flights/progress.rs`.
pub(super) struct Watched(Option<Arc<Progress>>);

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
