//! Small unique numbers for threads. The number of an exited thread is reused.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::{Mutex, PoisonError};

/// The number of a thread that has none yet, or that is exiting.
pub(super) const NONE: usize = 0;

/// Numbers of exited threads, and the next number that was never used.
struct Free {
    returned: BinaryHeap<Reverse<usize>>,
    next: usize,
}

static FREE: Mutex<Free> = Mutex::new(Free { returned: BinaryHeap::new(), next: NONE + 1 });

fn with_free<R>(work: impl FnOnce(&mut Free) -> R) -> R {
    work(&mut FREE.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Returns the number when the thread exits. The lock orders the thread's updates before those of the next
/// owner.
struct Held(usize);

impl Drop for Held {
    fn drop(&mut self) {
        // Later updates on this thread, from other destructors, go to the shared stripe.
        let _ = NUMBER.try_with(|number| number.set(NONE));
        with_free(|free| free.returned.push(Reverse(self.0)));
    }
}

thread_local! {
    static NUMBER: Cell<usize> = const { Cell::new(NONE) };
    static HELD: Held = Held(with_free(|free| {
        let lowest = free.returned.pop().map(|Reverse(number)| number);
        lowest.unwrap_or_else(|| {
            free.next += 1;
            free.next - 1
        })
    }));
}

/// The number of the current thread, if it already has one. Otherwise 0.
#[inline]
pub(super) fn known() -> usize {
    NUMBER.get()
}

/// The number of the current thread.
#[inline]
pub(super) fn of_this_thread() -> usize {
    match NUMBER.get() {
        NONE => take(),
        number => number,
    }
}

#[cold]
fn take() -> usize {
    let number = HELD.try_with(|held| held.0).unwrap_or(NONE);
    NUMBER.set(number);
    number
}
