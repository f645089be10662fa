//! A stack that grows with nested loads. Each level of a memoized recursion needs several kilobytes.
//!
//! Nested loads first use a quarter of what the thread has left, because an embedded interpreter such as V8
//! takes any other stack for an overflow. Then they move to a *segment*, a stack on the heap, and use it in
//! *portions*.
//!
//! A loader on a segment has at least the stack that the outermost loader had on its thread. So a usual
//! segment has that size and one portion. A large segment is half as large again, and that *room* serves
//! further portions. Otherwise each portion would map a whole large segment, and use up the addresses.
//!
//! Stacks grow downwards, so a deeper call has a lower address.
//!
//! With `ulimit -s unlimited`, each 512 MiB of recursion reserves 1.5 GiB of addresses.

use std::cell::Cell;

use super::thread_stack;

/// How much of the thread's own stack nested loads use before they ask for its size.
const ON_THREAD: usize = 32 << 10;

/// What a thread is assumed to have if the system does not say: the default of macOS, which is the least.
const ASSUMED_STACK: usize = 512 << 10;

/// How much of a stack segment nested loads take at a time.
const PORTION: usize = 2 << 20;

/// An endless recursion overflows the last stack instead of taking all memory.
const MAX_PORTIONS: usize = 512;

/// The portions that a cycle may take, unless its thread has more stack. With the claims of its levels, that
/// is less than 100 MB.
const PORTIONS_OF_CYCLE: usize = 24;

/// What a loader on a segment gets if the stack of its thread has no known limit.
const UNLIMITED_STACK: usize = 1 << 30;

/// About the smallest stack frame of a function that calls itself.
const SMALLEST_FRAME: usize = 32;

/// What the main thread of most systems has.
const USUAL_STACK: usize = 8 << 20;

/// Whether loads can move to another stack here. In a model they cannot, because its tasks are coroutines of
/// one thread.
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
    /// A load below this address needs a new portion.
    limit: usize,
    /// How many portions of segments are in use. 0 on the stack of the thread.
    portions: usize,
}

thread_local! {
    static NESTING: Cell<Option<Nesting>> = const { Cell::new(None) };
    /// The addresses of the current segment at which a further portion may begin.
    static ROOM: Cell<(usize, usize)> = const { Cell::new((0, 0)) };
    /// The most portions that were in use since the latest segment began.
    static DEEPEST: Cell<usize> = const { Cell::new(0) };
}

/// Puts back the room of the previous segment when it is dropped, also after a panic.
struct RestoreRoom((usize, usize));

impl Drop for RestoreRoom {
    fn drop(&mut self) {
        ROOM.set(self.0);
    }
}

/// Puts back the nesting of the enclosing loader when it is dropped, also after a panic.
struct Restore(Option<Nesting>);

impl Drop for Restore {
    #[inline]
    fn drop(&mut self) {
        NESTING.set(self.0);
    }
}

/// Where a loader runs.
enum Placement {
    /// On the current stack. The outermost loader gets a guard that ends the nesting.
    Here(Option<Restore>),
    /// The enclosing loaders have used up their part of the stack.
    BeyondLimit,
}

/// Runs a loader: on a new portion of a stack segment if the enclosing loaders have used up theirs.
///
/// Each cached function has many instances of this, so all that is not generic is in other functions.
#[inline]
pub(crate) fn grow_stack<R>(loader: impl FnOnce() -> R) -> R {
    if let Placement::Here(_restore) = place_loader() {
        return loader();
    }
    // The options turn the loader into a `dyn FnMut()`, which the function that is not generic can call.
    let mut loader = Some(loader);
    let mut result = None;
    nest_beyond_limit(&mut || {
        if let Some(loader) = loader.take() {
            result = Some(loader());
        }
    });
    result.expect("the loader has run")
}

/// How many portions of segments the loads around this call use.
#[inline]
pub(crate) fn portions() -> u16 {
    NESTING.get().map_or(0, |nesting| u16::try_from(nesting.portions).unwrap_or(u16::MAX))
}

/// Whether a cycle of this many levels would overflow the thread without the cache, has `taken` too many
/// portions, or is about to overflow the stack that nested loads have.
pub(crate) fn is_exhausted_by(levels: u32, taken: u16) -> bool {
    if cfg!(any(hydracache_shuttle, miri)) {
        return true;
    }
    let Some(Nesting { outermost, portions, .. }) = NESTING.get() else { return false };
    if !HAS_SEGMENTS {
        let used = outermost.saturating_sub(here());
        let allowed = thread_stack::below(outermost).map_or(8 * ON_THREAD, |all| all / 2);
        return used > allowed;
    }
    if portions == MAX_PORTIONS {
        return true;
    }
    if portions == 0 {
        // The loads still fit on the thread, so the recursion would also fit there without the cache.
        return false;
    }
    let of_thread = thread_stack::below(outermost).unwrap_or(USUAL_STACK);
    levels as usize > of_thread / SMALLEST_FRAME
        || usize::from(taken) > PORTIONS_OF_CYCLE.max(of_thread / PORTION)
}

/// Decides whether a loader runs on the current stack. For the outermost loader, it also begins the nesting.
#[inline]
fn place_loader() -> Placement {
    let Some(outer) = NESTING.get() else { return Placement::Here(Some(nest(here(), ON_THREAD, 0))) };
    let is_full = HAS_SEGMENTS && here() < outer.limit && outer.portions < MAX_PORTIONS;
    if is_full { Placement::BeyondLimit } else { Placement::Here(None) }
}

/// Runs `work` in the first of three places that has room: on the stack of the thread, in a further portion
/// of the current segment, or on a new segment.
#[cold]
fn nest_beyond_limit(work: &mut dyn FnMut()) {
    let Nesting { outermost, portions, .. } =
        NESTING.get().expect("the outermost loader stays on its thread");
    let limit = outermost.saturating_sub(thread_stack::below(outermost).unwrap_or(ASSUMED_STACK) / 4);
    if portions == 0 && (limit..outermost).contains(&here()) {
        // Only the first limit, `ON_THREAD`, was reached. The new one stays until the outermost loader ends.
        NESTING.set(Some(Nesting { outermost, limit, portions }));
        return work();
    }
    let mut in_next_portion = || {
        let _restore = nest(outermost, PORTION, portions + 1);
        work();
    };
    let (floor, top) = ROOM.get();
    if (floor..top).contains(&here()) {
        DEEPEST.set(DEEPEST.get().max(portions + 1));
        return in_next_portion();
    }
    // Memory that is never touched costs only addresses.
    let of_thread = thread_stack::below(outermost).unwrap_or(UNLIMITED_STACK).next_multiple_of(PORTION);
    let room = if of_thread > USUAL_STACK { of_thread / 2 } else { 0 };
    let size = of_thread + room + PORTION;
    on_new_segment(size, &mut |granted| {
        let top = here();
        // If the system has granted only a part of the size, the room shrinks in proportion.
        let room = if granted == 0 { 0 } else { room / size.div_ceil(granted) };
        let _restore = RestoreRoom(ROOM.replace((top.saturating_sub(room), top)));
        DEEPEST.set(portions + 1);
        in_next_portion();
        DEEPEST.get().saturating_sub(portions) * PORTION
    });
}

/// Lets nested loads use `budget` bytes of stack from here on, until the result is dropped.
#[inline]
fn nest(outermost: usize, budget: usize, portions: usize) -> Restore {
    Restore(NESTING.replace(Some(Nesting { outermost, limit: here().saturating_sub(budget), portions })))
}

/// About the address that the stack has reached.
#[inline]
pub(crate) fn here() -> usize {
    let marker = 0_u8;
    std::ptr::from_ref(&marker).addr()
}

/// Runs `work` on a segment of this size, or on the current stack if no segment can be had.
///
/// `work` gets the size that was granted, which is 0 without a segment. It returns how many bytes nested
/// loads have taken, which decides whether the segment is kept for the next call.
#[cold]
#[allow(unused_variables, reason = "some platforms have no segments")]
fn on_new_segment(size: usize, work: &mut dyn FnMut(usize) -> usize) {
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

        /// A segment keeps the memory that was touched, so one that was used further is given back.
        const MOST_USE_OF_SPARE: usize = 2 * PORTION;

        struct Segment {
            wanted: usize,
            granted: usize,
            stack: DefaultStack,
        }

        /// A system that refuses the size may still grant a part of it.
        fn new_segment(wanted: usize) -> Option<Segment> {
            let mut granted = wanted;
            while granted > PORTION {
                if let Ok(stack) = DefaultStack::new(granted) {
                    return Some(Segment { wanted, granted, stack });
                }
                granted /= 2;
            }
            None
        }

        thread_local!(static SPARE: RefCell<Vec<Segment>> = const { RefCell::new(Vec::new()) });

        let spare = SPARE.try_with(|spare| spare.borrow_mut().pop()).ok().flatten();
        // A spare segment that is too small is freed here, before a new one is mapped.
        let spare = spare.filter(|spare| spare.wanted >= size);
        if let Some(mut segment) = spare.or_else(|| new_segment(size)) {
            let granted = segment.granted;
            let used = corosensei::on_stack(&mut segment.stack, || work(granted));
            let _ = SPARE.try_with(|spare| {
                let mut spare = spare.borrow_mut();
                if spare.len() < SPARE_SEGMENTS && used <= MOST_USE_OF_SPARE {
                    spare.push(segment);
                }
            });
            return;
        }
    }
    work(0);
}
