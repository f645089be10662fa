//! Runs code of the user that the program itself may never call, such as the `Debug` of a value.

use std::sync::{Arc, Condvar, Mutex};
use std::time::Duration;

/// The stack of the thread, in bytes. Only the used part takes memory. No bound can stop a `Debug` that
/// descends before it writes, as in `{left:?} + {right:?}`.
const STACK: usize = 256 << 20;

pub(crate) enum NoAnswer {
    NoThread,
    TimedOut,
}

/// Runs `work` on a new thread, because it may take a lock that the caller holds. What it has captured is
/// dropped before the caller gets its answer.
pub(crate) fn run<T: Send + 'static>(
    name: &str,
    patience: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, NoAnswer> {
    // A channel would park the caller, and could swallow the wake-up of an executor that parks too.
    let answer = Arc::new((Mutex::new(None), Condvar::new()));
    let of_thread = Arc::clone(&answer);
    // The box lets all threads of the cache share the code of `spawn`.
    let work: Box<dyn FnOnce() + Send> = Box::new(move || {
        let result = work();
        let (slot, is_filled) = &*of_thread;
        if let Ok(mut slot) = slot.lock() {
            *slot = Some(result);
        }
        is_filled.notify_one();
    });
    if std::thread::Builder::new().name(name.into()).stack_size(STACK).spawn(work).is_err() {
        return Err(NoAnswer::NoThread);
    }
    let (slot, is_filled) = &*answer;
    if let Ok(slot) = slot.lock()
        && let Ok((mut slot, _)) = is_filled.wait_timeout_while(slot, patience, |slot| slot.is_none())
        && let Some(result) = slot.take()
    {
        return Ok(result);
    }
    Err(NoAnswer::TimedOut)
}
