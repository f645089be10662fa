//! [`Hiding`]: the window of a write attribute, which is not open while the write waits for its announcement.
//!
//! A write that waits has done nothing yet. Hiding its targets for that round trip would only cost loads.
//! That assumes that a macro between two attributes writes nothing itself.

use std::sync::{OnceLock, Weak};

use crate::base::sync::{Arc, PlainMutex};
use crate::engine::Window;
use crate::invalidation::announced::Announced;

type Hide = Box<dyn Fn() -> Option<Window> + Send>;

#[derive(Debug)]
pub(in crate::codegen) enum Hiding {
    Now(#[expect(dead_code, reason = "it is only dropped")] Option<Window>),
    /// Set when the wait has ended.
    AfterWait(Arc<OnceLock<Option<Window>>>),
    /// An outer attribute cannot know whether an inner one will wait, so that one closes it meanwhile.
    AroundWait(#[expect(dead_code, reason = "it is only dropped")] Arc<PlainMutex<Option<Window>>>),
}

/// What follows the announcement of one attribute.
pub(super) enum Wait {
    Nothing,
    /// An inner attribute may wait. It takes this list.
    OfInner(OuterWindows),
    For(Announced, Vec<OuterWindow>),
}

pub(super) type OuterWindows = Arc<PlainMutex<Vec<OuterWindow>>>;

pub(super) struct OuterWindow {
    window: Weak<PlainMutex<Option<Window>>>,
    hide: Hide,
}

impl Default for Hiding {
    fn default() -> Self {
        Self::Now(None)
    }
}

impl Hiding {
    /// Hides the targets of a write that has done nothing yet. The two closures open the same window, but the
    /// result of `later` owns what it needs.
    #[inline]
    pub(super) fn begin(
        wait: Wait,
        now: impl FnOnce() -> Option<Window>,
        later: impl FnOnce() -> Hide,
    ) -> (Self, Option<BeforeBody>) {
        match wait {
            Wait::Nothing => (Self::Now(begun(now())), None),
            Wait::OfInner(outer) => {
                let window = Arc::new(PlainMutex::new(begun(now())));
                outer.lock().push(OuterWindow { window: Arc::downgrade(&window), hide: later() });
                (Self::AroundWait(window), None)
            }
            Wait::For(announced, outer) => {
                let (window, closed) = (Arc::default(), outer.into_iter().map(Closed::new).collect());
                let hiding = Self::AfterWait(Arc::clone(&window));
                (hiding, Some(BeforeBody { announced, hide: later(), window, _outer: closed }))
            }
        }
    }

    /// Whether the body is still waiting, and so has not run.
    pub(super) fn is_before_body(&self) -> bool {
        matches!(self, Self::AfterWait(window) if window.get().is_none())
    }
}

fn begun(window: Option<Window>) -> Option<Window> {
    window.inspect(Window::mark_beginning)
}

/// An outer window that opens again when this is dropped. That includes a cancelled wait, because a macro
/// between two attributes may then run the inner one again.
struct Closed(OuterWindow);

impl Closed {
    fn new(outer: OuterWindow) -> Self {
        drop(outer.window.upgrade().and_then(|window| window.lock().take()));
        Self(outer)
    }
}

impl Drop for Closed {
    fn drop(&mut self) {
        if let Some(window) = self.0.window.upgrade() {
            let opened = begun((self.0.hide)());
            *window.lock() = opened;
        }
    }
}

/// What a write does before its body may run.
pub(super) struct BeforeBody {
    pub(super) announced: Announced,
    hide: Hide,
    window: Arc<OnceLock<Option<Window>>>,
    _outer: Vec<Closed>,
}

impl BeforeBody {
    /// Call it when `announced` is ready.
    pub(super) fn finish(self) {
        self.window.get_or_init(|| begun((self.hide)()));
    }

    pub(super) fn finish_blocking(mut self) {
        std::mem::replace(&mut self.announced, Announced::new()).wait_blocking();
        self.finish();
    }
}
