//! Notices at run time that a function calls itself, even through other functions.
//!
//! Each thread has a stack with one frame for each memoized function that is running on it. A body whose
//! function already has a frame is part of a recursion.

use std::cell::Cell;
use std::ptr;

use crate::site::Site;
use crate::storage::{RecursionId, is_any_lock_held};

/// Inside more *different* memoized functions than this, a call evicts as if it were not recursive. The stack
/// cannot be a `Vec`, whose destructor would make it unusable while the thread exits.
const MOST_FRAMES: usize = 64;

thread_local! {
    static STACK: Stack = const { Stack { frames: [const { Frame::unused() }; MOST_FRAMES], len: Cell::new(0) } };
}

/// A running body. Dropping the outermost one ends the recursion, even in a panic.
pub(crate) struct Level(RecursionId);

impl Level {
    /// `None` if the call cannot be tracked.
    #[inline]
    pub(crate) fn enter(site: &'static Site) -> Option<Self> {
        // Beginning or ending a recursion takes a lock that must come before those of shards.
        if is_any_lock_held() {
            return None;
        }
        STACK.with(|stack| match stack.find(site) {
            Some(frame) => Some(frame.descend(site)),
            None => stack.push(site),
        })
    }

    #[inline]
    pub(crate) fn recursion(&self) -> RecursionId {
        self.0
    }
}

impl Drop for Level {
    #[inline]
    fn drop(&mut self) {
        if self.0 == RecursionId::NONE {
            leave_outermost();
        }
    }
}

#[inline]
fn leave_outermost() {
    STACK.with(|stack| {
        let frame = stack.pop();
        if let Some(site) = frame.site.get() {
            site.end_outermost_call(frame.recursion.get(), frame.loads.get());
        }
    });
}

/// Whether the body of this function is running on this thread.
#[cold]
pub(crate) fn is_inside(site: &Site) -> bool {
    STACK.with(|stack| stack.find(site).is_some())
}

struct Stack {
    frames: [Frame; MOST_FRAMES],
    len: Cell<usize>,
}

impl Stack {
    #[inline]
    fn find(&self, site: &Site) -> Option<&Frame> {
        self.frames[..self.len.get()].iter().rfind(|frame| frame.is_of(site))
    }

    #[inline]
    fn push(&self, site: &'static Site) -> Option<Level> {
        let frame = self.frames.get(self.len.get())?;
        frame.site.set(Some(site));
        frame.recursion.set(None);
        frame.loads.set(1);
        self.len.set(self.len.get() + 1);
        Some(Level(RecursionId::NONE))
    }

    #[inline]
    fn pop(&self) -> &Frame {
        self.len.set(self.len.get() - 1);
        &self.frames[self.len.get()]
    }
}

/// The outermost call of a function.
struct Frame {
    site: Cell<Option<&'static Site>>,
    /// Assigned at the first inner call, so that a function that is not recursive takes no further lock.
    recursion: Cell<Option<RecursionId>>,
    loads: Cell<usize>,
}

impl Frame {
    /// All its bytes are zero. Otherwise each binary would contain a copy of the whole stack.
    const fn unused() -> Self {
        Self { site: Cell::new(None), recursion: Cell::new(None), loads: Cell::new(0) }
    }

    #[inline]
    fn is_of(&self, site: &Site) -> bool {
        self.site.get().is_some_and(|own| ptr::eq(own, site))
    }

    #[inline]
    fn descend(&self, site: &Site) -> Level {
        self.loads.set(self.loads.get().saturating_add(1));
        if let Some(recursion) = self.recursion.get() {
            return Level(recursion);
        }
        let recursion = site.begin_recursion();
        self.recursion.set(Some(recursion));
        Level(recursion)
    }
}
