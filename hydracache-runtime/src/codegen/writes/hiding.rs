//! [`Hiding`]: the window of a write attribute, which opens just before the body.
//!
//! A write that waits for its announcement has done nothing yet. Hiding its targets for that round trip
//! would only cost loads.

use std::sync::OnceLock;

use crate::base::sync::Arc;
use crate::engine::Window;
use crate::invalidation::announced::Announced;

type Hide = Box<dyn FnOnce() -> Option<Window> + Send>;

#[derive(Debug)]
pub(in crate::codegen) enum Hiding {
    Now(#[expect(dead_code, reason = "it is only dropped")] Option<Window>),
    /// Set when the wait has ended.
    AfterWait(Arc<OnceLock<Option<Window>>>),
}

impl Default for Hiding {
    fn default() -> Self {
        Self::Now(None)
    }
}

impl Hiding {
    /// For a write that has done nothing yet.
    pub(super) fn begin(window: Option<Window>) -> Self {
        window.iter().for_each(Window::mark_beginning);
        Self::Now(window)
    }

    /// Calls `hide` when the second result has waited for `announced`.
    pub(super) fn after(announced: Announced, hide: Hide) -> (Self, BeforeBody) {
        let window = Arc::default();
        (Self::AfterWait(Arc::clone(&window)), BeforeBody { announced, hide, window })
    }

    /// Whether the body is still waiting, and so has not run.
    pub(super) fn is_before_body(&self) -> bool {
        matches!(self, Self::AfterWait(window) if window.get().is_none())
    }
}

/// What a write does before its body may run.
pub(super) struct BeforeBody {
    pub(super) announced: Announced,
    hide: Hide,
    window: Arc<OnceLock<Option<Window>>>,
}

impl BeforeBody {
    /// Call it when `announced` is ready.
    pub(super) fn finish(self) {
        self.window.get_or_init(self.hide).iter().for_each(Window::mark_beginning);
    }

    pub(super) fn finish_blocking(mut self) {
        std::mem::replace(&mut self.announced, Announced::new()).wait_blocking();
        self.finish();
    }
}
