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

impl Free {
    /// Low numbers come first, because the counters find their stripes fastest.
    fn take_lowest(&mut self) -> usize {
        if let Some(Reverse(number)) = self.returned.pop() {
            return number;
        }
        let number = self.next;
        self.next += 1;
        number
    }
}

static FREE: Mutex<Free> = Mutex::new(Free { returned: BinaryHeap::new(), next: NONE + 1 });

fn with_free<R>(work: impl FnOnce(&mut Free) -> R) -> R {
    work(&mut FREE.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Gives the number back when the thread exits. The lock of [`FREE`] orders this thread's updates of its
/// counters before those of the next thread with the number.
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
    static HELD: Held = Held(with_free(Free::take_lowest));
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

/// Gives this thread its number. An exiting thread that has already dropped `HELD` gets [`NONE`].
#[cold]
fn take() -> usize {
    let number = HELD.try_with(|held| held.0).unwrap_or(NONE);
    NUMBER.set(number);
    number
}
