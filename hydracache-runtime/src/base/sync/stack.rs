//! A stack that grows with nested loads. Each level of a memoized recursion needs several kilobytes.
//!
//! Nested loads first use a quarter of what the thread has left, because an embedded interpreter such as V8
//! takes any other stack for an overflow. A loader on a segment has at least the stack that the outermost
//! loader had on its thread.

use std::cell::Cell;

use super::thread_stack;

/// How much of the thread's own stack nested loads use before they ask for its size.
const ON_THREAD: usize = 32 << 10;

/// What a thread is assumed to have if the system does not say: the default of macOS, which is the least.
const ASSUMED_STACK: usize = 512 << 10;

/// How much of each stack segment they use.
const ON_SEGMENT: usize = 2 << 20;

/// An endless recursion overflows the last stack instead of taking all memory.
const MAX_SEGMENTS: usize = 512;

/// About the smallest stack frame of a function that calls itself.
const SMALLEST_FRAME: usize = 32;

/// What the main thread of most systems has.
const USUAL_STACK: usize = 8 << 20;

/// The tasks of a model are coroutines of one thread.
const HAS_SEGMENTS: bool = cfg!(all(
    not(any(hydracache_shuttle, miri)),
    any(
        all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")),
        target_os = "macos",
        all(windows, target_arch = "x86_64")
    )
));

#[derive(Clone, Copy)]
struct Nesting {
    /// The address of the outermost loader, on the stack of the thread.
    outermost: usize,
    /// A load below this address needs a new segment.
    limit: usize,
    segments: usize,
}

thread_local! {
    static NESTING: Cell<Option<Nesting>> = const { Cell::new(None) };
}

struct Restore(Option<Nesting>);

impl Drop for Restore {
    #[inline]
    fn drop(&mut self) {
        NESTING.set(self.0);
    }
}

/// Runs a loader: on a new stack segment if the enclosing loaders have used their share of this one.
///
/// Each cached function has many instances of this, so all that is not generic is in other functions.
#[inline]
pub(crate) fn grow_stack<R>(loader: impl FnOnce() -> R) -> R {
    if let Some(_restore) = stay_on_segment() {
        return loader();
    }
    let (mut loader, mut result) = (Some(loader), None);
    nest_beyond_limit(&mut || {
        if let Some(loader) = loader.take() {
            result = Some(loader());
        }
    });
    result.expect("the loader has run")
}

/// Whether a recursion of this many levels would overflow the thread without the cache, or is about to
/// overflow the stack that nested loads have.
pub(crate) fn is_exhausted_by(levels: u32) -> bool {
    if cfg!(any(hydracache_shuttle, miri)) {
        return true;
    }
    let Some(Nesting { outermost, segments, .. }) = NESTING.get() else { return false };
    if !HAS_SEGMENTS {
        let used = outermost.saturating_sub(here());
        return thread_stack::below(outermost).map_or(used > 8 * ON_THREAD, |all| used > all / 2);
    }
    let survived = || thread_stack::below(outermost).unwrap_or(USUAL_STACK) / SMALLEST_FRAME;
    segments == MAX_SEGMENTS || (segments > 0 && levels as usize > survived())
}

/// `None` if the loader needs a new segment.
#[inline]
#[allow(clippy::option_option, reason = "only the outermost loader has something to restore")]
fn stay_on_segment() -> Option<Option<Restore>> {
    let Some(outer) = NESTING.get() else { return Some(Some(nest(here(), ON_THREAD, 0))) };
    let is_full = HAS_SEGMENTS && here() < outer.limit && outer.segments < MAX_SEGMENTS;
    (!is_full).then_some(None)
}

#[cold]
fn nest_beyond_limit(work: &mut dyn FnMut()) {
    let Nesting { outermost, segments, .. } =
        NESTING.get().expect("the outermost loader stays on its thread");
    let limit = outermost.saturating_sub(thread_stack::below(outermost).unwrap_or(ASSUMED_STACK) / 4);
    if segments == 0 && (limit..outermost).contains(&here()) {
        NESTING.set(Some(Nesting { outermost, limit, segments }));
        return work();
    }
    // Memory that is never touched costs only addresses.
    let of_thread = thread_stack::below(outermost).unwrap_or(1 << 30);
    on_new_segment(of_thread.next_multiple_of(ON_SEGMENT) + ON_SEGMENT, &mut || {
        let _restore = nest(outermost, ON_SEGMENT, segments + 1);
        work();
    });
}

#[inline]
fn nest(outermost: usize, budget: usize, segments: usize) -> Restore {
    Restore(NESTING.replace(Some(Nesting { outermost, limit: here().saturating_sub(budget), segments })))
}

#[inline]
fn here() -> usize {
    let marker = 0_u8;
    std::ptr::from_ref(&marker).addr()
}

#[cold]
#[allow(unused_variables, reason = "some platforms have no segments")]
fn on_new_segment(size: usize, work: &mut dyn FnMut()) {
    #[cfg(any(
        all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")),
        target_os = "macos",
        all(windows, target_arch = "x86_64")
    ))]
    {
        use std::cell::RefCell;

        use corosensei::stack::DefaultStack;

        /// A deep async recursion needs its segments for each poll, and a new one costs page faults.
        const SPARE_SEGMENTS: usize = 2;
        thread_local!(static SPARE: RefCell<Vec<(usize, DefaultStack)>> = const { RefCell::new(Vec::new()) });

        let spare = SPARE.try_with(|spare| spare.borrow_mut().pop()).ok().flatten();
        // A system that refuses the size may still grant a part of it.
        let sizes = std::iter::successors(Some(size), |size| Some(size / 2));
        let new =
            || sizes.take_while(|size| *size > ON_SEGMENT).find_map(|size| DefaultStack::new(size).ok());
        if let Some((size, mut stack)) =
            spare.filter(|(has, _)| *has >= size).or_else(|| Some((size, new()?)))
        {
            corosensei::on_stack(&mut stack, work);
            let _ = SPARE.try_with(|spare| {
                let mut spare = spare.borrow_mut();
                if spare.len() < SPARE_SEGMENTS {
                    spare.push((size, stack));
                }
            });
            return;
        }
    }
    work();
}
