//! A stack that grows with nested loads. Each level of a memoized recursion needs several kilobytes.

use std::cell::Cell;

/// How much of the thread's own stack nested loads use. Nobody knows how much of it is left.
const ON_THREAD: usize = 192 << 10;

/// How much of each stack segment they use. The innermost loader has as much again, like a new thread.
const ON_SEGMENT: usize = 2 << 20;

/// An endless recursion overflows the last stack instead of taking all memory.
const MAX_SEGMENTS: usize = 512;

#[derive(Clone, Copy)]
struct Nesting {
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
    nest_on_new_segment(&mut || {
        if let Some(loader) = loader.take() {
            result = Some(loader());
        }
    });
    result.expect("the loader has run")
}

/// `None` if the loader needs a new segment.
#[inline]
#[allow(clippy::option_option, reason = "only the outermost loader has something to restore")]
fn stay_on_segment() -> Option<Option<Restore>> {
    let Some(outer) = NESTING.get() else { return Some(Some(nest(ON_THREAD, 0))) };
    // The tasks of a model are coroutines of one thread.
    let is_full =
        !cfg!(any(hydracache_shuttle, miri)) && here() < outer.limit && outer.segments < MAX_SEGMENTS;
    (!is_full).then_some(None)
}

#[cold]
fn nest_on_new_segment(work: &mut dyn FnMut()) {
    let segments = NESTING.get().map_or(0, |outer| outer.segments);
    on_new_segment(&mut || {
        let _restore = nest(ON_SEGMENT, segments + 1);
        work();
    });
}

#[inline]
fn nest(budget: usize, segments: usize) -> Restore {
    Restore(NESTING.replace(Some(Nesting { limit: here().saturating_sub(budget), segments })))
}

#[inline]
fn here() -> usize {
    let marker = 0_u8;
    std::ptr::from_ref(&marker).addr()
}

#[cold]
fn on_new_segment(work: &mut dyn FnMut()) {
    #[cfg(any(
        all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")),
        target_os = "macos",
        all(windows, target_arch = "x86_64")
    ))]
    {
        use corosensei::stack::DefaultStack;

        /// A deep async recursion needs its segments for each poll, and a new one costs page faults.
        const SPARE_SEGMENTS: usize = 2;
        thread_local!(static SPARE: std::cell::RefCell<Vec<DefaultStack>> = const { std::cell::RefCell::new(Vec::new()) });

        let spare = SPARE.try_with(|spare| spare.borrow_mut().pop()).ok().flatten();
        if let Some(mut stack) = spare.or_else(|| DefaultStack::new(2 * ON_SEGMENT).ok()) {
            corosensei::on_stack(&mut stack, work);
            let _ = SPARE.try_with(|spare| {
                let mut spare = spare.borrow_mut();
                if spare.len() < SPARE_SEGMENTS {
                    spare.push(stack);
                }
            });
            return;
        }
    }
    work();
}
