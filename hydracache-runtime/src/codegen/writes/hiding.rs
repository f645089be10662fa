//! [`OwnHiding`]: the hiding of a write attribute, which is not open while the write waits for its
//! announcement.
//!
//! A write that waits has done nothing yet. Hiding its targets for that round trip would only cost loads.
//! That assumes that a macro between two attributes writes nothing itself.

use std::sync::{OnceLock, Weak};

use crate::base::sync::{Arc, PlainMutex};
use crate::engine::Hiding;
use crate::invalidation::announced::Announced;

type Hide = Box<dyn Fn() -> Option<Hiding> + Send>;

#[derive(Debug)]
pub(in crate::codegen) enum OwnHiding {
    Now(#[expect(dead_code, reason = "it is only dropped")] Option<Hiding>),
    /// Set when the wait has ended.
    AfterWait(Arc<OnceLock<Option<Hiding>>>),
    /// An outer attribute cannot know whether an inner one will wait, so that one closes it meanwhile.
    AroundWait(#[expect(dead_code, reason = "it is only dropped")] Arc<PlainMutex<Option<Hiding>>>),
}

/// What follows the announcement of one attribute.
pub(super) enum Wait {
    Nothing,
    /// An inner attribute may wait. It takes this list.
    OfInner(OuterHidings),
    For(Announced, Vec<OuterHiding>),
}

pub(super) type OuterHidings = Arc<PlainMutex<Vec<OuterHiding>>>;

pub(super) struct OuterHiding {
    hiding: Weak<PlainMutex<Option<Hiding>>>,
    hide: Hide,
}

impl Default for OwnHiding {
    fn default() -> Self {
        Self::Now(None)
    }
}

impl OwnHiding {
    /// Hides the targets of a write that has done nothing yet. The two closures open the same hiding, but the
    /// result of `later` owns what it needs.
    #[inline]
    pub(super) fn begin(
        wait: Wait,
        now: impl FnOnce() -> Option<Hiding>,
        later: impl FnOnce() -> Hide,
    ) -> (Self, Option<BeforeBody>) {
        match wait {
            Wait::Nothing => (Self::Now(begun(now())), None),
            Wait::OfInner(outer) => {
                let hiding = Arc::new(PlainMutex::new(begun(now())));
                outer.lock().push(OuterHiding { hiding: Arc::downgrade(&hiding), hide: later() });
                (Self::AroundWait(hiding), None)
            }
            Wait::For(announced, outer) => {
                let hiding = Arc::default();
                let closed = outer.into_iter().map(Closed::new).collect();
                let own = Self::AfterWait(Arc::clone(&hiding));
                (own, Some(BeforeBody { announced, hide: later(), hiding, _outer: closed }))
            }
        }
    }

    /// Whether the body is still waiting, and so has not run.
    pub(super) fn is_before_body(&self) -> bool {
        matches!(self, Self::AfterWait(hiding) if hiding.get().is_none())
    }
}

fn begun(hiding: Option<Hiding>) -> Option<Hiding> {
    hiding.inspect(Hiding::mark_beginning)
}

/// An outer hiding that opens again when this is dropped. That includes a cancelled wait, because a macro
/// between two attributes may then run the inner one again.
struct Closed(OuterHiding);

impl Closed {
    fn new(outer: OuterHiding) -> Self {
        drop(outer.hiding.upgrade().and_then(|hiding| hiding.lock().take()));
        Self(outer)
    }
}

impl Drop for Closed {
    fn drop(&mut self) {
        if let Some(hiding) = self.0.hiding.upgrade() {
            let opened = begun((self.0.hide)());
            *hiding.lock() = opened;
        }
    }
}

/// What a write does before its body may run.
pub(super) struct BeforeBody {
    pub(super) announced: Announced,
    hide: Hide,
    hiding: Arc<OnceLock<Option<Hiding>>>,
    _outer: Vec<Closed>,
}

impl BeforeBody {
    /// Call it when `announced` is ready.
    pub(super) fn finish(self) {
        self.hiding.get_or_init(|| begun((self.hide)()));
    }

    pub(super) fn finish_blocking(mut self) {
        std::mem::replace(&mut self.announced, Announced::new()).wait_blocking();
        self.finish();
    }
}
