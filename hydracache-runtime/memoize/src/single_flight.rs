//! The `single_flight` option: callers that miss the same key take turns, so the later ones hit.

use std::cell::Cell;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::storage::is_any_lock_held;

/// After this time a caller runs the body itself, because a thread pool can close a cycle of waits that is
/// invisible here. It is the same as for `#[cached]`.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

thread_local!(static TURNS_HELD: Cell<usize> = const { Cell::new(0) });

/// The keys of one function that are being computed.
#[derive(Debug)]
pub(crate) struct Flights {
    state: Mutex<State>,
    turn_ended: Condvar,
}

#[derive(Debug)]
struct State {
    /// Hashes are enough: if two keys collide, one only waits without need.
    running: Vec<u64>,
    waiting: usize,
}

impl Flights {
    pub(crate) const fn new() -> Self {
        Self { state: Mutex::new(State { running: Vec::new(), waiting: 0 }), turn_ended: Condvar::new() }
    }

    /// Waits until nobody else computes this key, or until the `timeout`.
    pub(crate) fn take_turn(&'static self, hash: u64, timeout: Duration) -> Turn {
        let mut state = self.lock();
        // A thread that others may be waiting for must not wait, or they could deadlock.
        let may_wait = TURNS_HELD.get() == 0 && !is_any_lock_held();
        // Checked before the wait, because that reads the clock, which panics in a browser.
        if may_wait && state.running.contains(&hash) {
            state.waiting += 1;
            let waited =
                self.turn_ended.wait_timeout_while(state, timeout, |state| state.running.contains(&hash));
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
            state.waiting -= 1;
        }
        state.running.push(hash);
        TURNS_HELD.set(TURNS_HELD.get() + 1);
        Turn { flights: self, hash }
    }

    #[cfg(test)]
    pub(crate) fn waiting(&self) -> usize {
        self.lock().waiting
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Makes other callers of a key wait until it is dropped.
#[derive(Debug)]
pub struct Turn {
    flights: &'static Flights,
    hash: u64,
}

impl Drop for Turn {
    fn drop(&mut self) {
        TURNS_HELD.set(TURNS_HELD.get() - 1);
        let mut state = self.flights.lock();
        if let Some(index) = state.running.iter().rposition(|&hash| hash == self.hash) {
            state.running.swap_remove(index);
        }
        // Notifying is a system call even if nobody waits.
        if state.waiting > 0 {
            self.flights.turn_ended.notify_all();
        }
    }
}
