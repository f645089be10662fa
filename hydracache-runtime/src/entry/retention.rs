//! Which values thread-local caches may retain. An idle thread holds them even after their removal.
//!
//! Small values are bounded by the number of slots. Large ones share a budget, which they return when they
//! are dropped.
//!
//! Only `Serialize` knows the size of a value. It is user code, and may take a lock that the caller of a hit
//! holds. So a hit only asks for the size, and a thread of its own measures it. Until then, hits go to the
//! store.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::thread;

use arrayvec::ArrayVec;

use super::Entry;
use crate::sync::PlainMutex;

pub(super) const NOT_MEASURED: u8 = 0;
const REFUSED: u8 = 1;
const ADMITTED: u8 = 2;

/// The largest value that needs no part of the budget, in bytes.
const SMALL: usize = 4 << 10;

/// The size of a value that cannot be measured.
const UNKNOWN: usize = 256 << 10;

/// The bytes that remain for the large values of all caches.
static BUDGET: AtomicUsize = AtomicUsize::new(16 << 20);

/// The entries that wait to be measured. If it is full, a later hit asks again.
static WAITING: PlainMutex<ArrayVec<Weak<Entry>, 4_096>> = PlainMutex::new(ArrayVec::new_const());

/// Held while values are measured.
static MEASURING: PlainMutex<()> = PlainMutex::new(());

/// A part of the budget.
#[derive(Debug)]
pub(super) struct Loan(usize);

impl Drop for Loan {
    fn drop(&mut self) {
        BUDGET.fetch_add(self.0, Ordering::Relaxed);
    }
}

/// Whether a thread may retain a value of this size. `false` until it is measured.
pub(crate) fn may_retain(entry: &Arc<Entry>) -> bool {
    let state = entry.retention.load(Ordering::Relaxed);
    if state == NOT_MEASURED
        && let Some(mut waiting) = WAITING.try_lock()
        && waiting.try_push(Arc::downgrade(entry)).is_ok()
    {
        entry.retention.store(REFUSED, Ordering::Relaxed);
    }
    state == ADMITTED
}

/// Starts a thread for the waiting values, unless the last one still runs.
pub(crate) fn measure_in_background() {
    if WAITING.try_lock().is_some_and(|waiting| !waiting.is_empty()) && MEASURING.try_lock().is_some() {
        // Without a thread the values stay out of thread-local caches.
        let _ = thread::Builder::new().name("hydracache-sizes".into()).spawn(measure_values);
    }
}

/// Measures the values that wait to enter thread-local caches.
pub fn measure_values() {
    let _alone = MEASURING.lock();
    let waiting: Vec<_> = WAITING.lock().drain(..).collect();
    for entry in waiting.iter().filter_map(Weak::upgrade) {
        // A value that panics stays out.
        let _ = catch_unwind(AssertUnwindSafe(move || measure(&entry)));
    }
}

fn measure(entry: &Entry) {
    let size = entry.stored.weigh().unwrap_or(UNKNOWN);
    if size > SMALL {
        if BUDGET.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(size)).is_err() {
            return;
        }
        drop(entry.rare.get_or_init(Box::default).loan.set(Loan(size)));
    }
    entry.retention.store(ADMITTED, Ordering::Relaxed);
}
