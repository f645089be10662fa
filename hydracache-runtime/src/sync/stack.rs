//! A stack that grows with nested loads. Each level of a memoized recursion needs several kilobytes.

use std::cell::Cell;

/// How much of the thread's own stack nested loads use. Nobody knows how much of it is left.
const ON_THREAD: usize = 192 << 10;

/// How much of each stack segment they use. The innermost loader has as much again, like a new thread.
const ON_FURTHER: usize = 2 << 20;

/// An endless recursion overflows the last stack instead of taking all memory.
const MAX_FURTHER: usize = 512;

#[derive(Clone, Copy)]
struct Nesting {
    /// A load below this address needs a new segment.
    limit: usize,
    further: usize,
}

thread_local! {
    static NESTING: Cell<Option<Nesting>> = const { Cell::new(None) };
}

struct Restore(Option<Nesting>);

impl Drop for Restore {
    fn drop(&mut self) {
        NESTING.set(self.0);
    }
}

/// Runs a loader: on a new stack segment if the enclosing loaders have used their share of this one.
pub(crate) fn with_room<R>(loader: impl FnOnce() -> R) -> R {
    let (mut loader, mut result) = (Some(loader), None);
    run(&mut || result = loader.take().map(|loader| loader()));
    result.expect("the loader has run")
}

fn run(loader: &mut dyn FnMut()) {
    match NESTING.get() {
        // The tasks of a model are coroutines of one thread.
        _ if cfg!(any(hydracache_shuttle, miri)) => loader(),
        None => nested(ON_THREAD, 0, loader),
        Some(Nesting { limit, further }) if here() < limit && further < MAX_FURTHER => {
            on_further_stack(&mut || nested(ON_FURTHER, further + 1, loader));
        }
        Some(_) => loader(),
    }
}

fn nested(room: usize, further: usize, loader: &mut dyn FnMut()) {
    let _restore = Restore(NESTING.replace(Some(Nesting { limit: here().saturating_sub(room), further })));
    loader();
}

fn here() -> usize {
    let marker = 0_u8;
    std::ptr::from_ref(&marker).addr()
}

#[cold]
fn on_further_stack(work: &mut dyn FnMut()) {
    #[cfg(any(
        all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")),
        target_os = "macos",
        all(windows, target_arch = "x86_64")
    ))]
    if let Ok(stack) = corosensei::stack::DefaultStack::new(2 * ON_FURTHER) {
        return corosensei::on_stack(stack, work);
    }
    work();
}
