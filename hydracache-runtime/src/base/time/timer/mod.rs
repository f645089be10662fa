//! The timer thread: one thread per process that wakes tasks at a given time.
//!
//! The crate works without an async runtime, so it cannot use the timer of one. The thread starts with the
//! first alarm and exits after ten seconds without alarms.

mod relay;

use std::collections::BTreeMap;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::time::Duration;

use crate::base::platform::{EventLoop, Instant};
use crate::base::sync::fork::PerProcess;
use crate::base::sync::start_thread;

/// How long the thread stays alive without alarms.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// A scheduled wake-up of a [`Clock`](crate::Clock). Dropping it cancels the wake-up.
#[must_use = "dropping an alarm cancels it"]
pub struct Alarm(Option<Box<dyn FnOnce() + Send + Sync>>);

impl Alarm {
    /// An alarm that calls `cancel` when it is dropped.
    pub fn new(cancel: impl FnOnce() + Send + Sync + 'static) -> Self {
        Self(Some(Box::new(cancel)))
    }

    /// Wakes `waker` after `delay`, measured by the operating system's clock.
    pub fn after(delay: Duration, waker: Waker) -> Self {
        match EventLoop::current() {
            Some(event_loop) => Self::new(event_loop.alarm(delay, || waker.wake())),
            None => wake_after(delay, relay::for_timer_thread(waker)),
        }
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        if let Some(cancel) = self.0.take() {
            cancel();
        }
    }
}

impl fmt::Debug for Alarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Alarm").finish_non_exhaustive()
    }
}

/// The scheduled wake-ups, ordered by time. The second part of the key makes it unique.
#[derive(Debug, Default)]
struct Alarms {
    due: BTreeMap<(Instant, u64), Waker>,
    last_id: u64,
    running: bool,
    /// When the thread wakes by itself. `None` while it is awake: before it sleeps, it looks for the earliest
    /// alarm.
    sleeps_until: Option<Instant>,
}

impl Alarms {
    /// Removes the alarms whose time has come, and returns their wakers.
    fn take_due(&mut self, now: Instant) -> Vec<Waker> {
        let mut wakers = Vec::new();
        while let Some(first) = self.due.first_entry() {
            let (at, _) = *first.key();
            if at > now {
                break;
            }
            wakers.push(first.remove());
        }
        wakers
    }
}

#[derive(Debug, Default)]
struct Timer {
    alarms: Mutex<Alarms>,
    new_earliest: Condvar,
}

static TIMER: PerProcess<Timer> = PerProcess::new();

fn lock() -> MutexGuard<'static, Alarms> {
    TIMER.get().alarms.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Wakes `waker` after `delay`. Never, if the clock cannot count that far.
pub(crate) fn wake_after(delay: Duration, waker: Waker) -> Alarm {
    let Some(at) = Instant::now().checked_add(delay) else { return Alarm::new(|| {}) };
    let mut alarms = lock();
    alarms.last_id += 1;
    let key = (at, alarms.last_id);
    alarms.due.insert(key, waker);
    if !alarms.running {
        // After a failure, the next alarm tries again.
        match start_thread("hydracache-timer", run) {
            Ok(()) => alarms.running = true,
            Err(error) => {
                tracing::warn!(%error, "the timer thread could not be started, so timeouts will not fire");
            }
        }
    } else if alarms.sleeps_until.is_some_and(|until| at < until) {
        TIMER.get().new_earliest.notify_one();
    }
    drop(alarms);
    Alarm::new(move || {
        let waker = lock().due.remove(&key);
        // Dropping a waker runs code of its executor, which must not happen under the lock.
        drop(waker);
    })
}

/// Wakes all tasks. A waker runs code of its executor, so a panic in one must not affect the others.
pub(crate) fn wake_all(wakers: impl IntoIterator<Item = Waker>) {
    for waker in wakers {
        if catch_unwind(AssertUnwindSafe(|| waker.wake())).is_err() {
            tracing::error!("a waker panicked; the other tasks are woken all the same");
        }
    }
}

/// The timer thread: wakes what is due, and sleeps until the next alarm.
fn run() {
    let mut alarms = lock();
    loop {
        let now = Instant::now();
        let due = alarms.take_due(now);
        if !due.is_empty() {
            // A waker runs code of its executor, which may set or cancel an alarm.
            drop(alarms);
            wake_all(due);
            alarms = lock();
            continue;
        }
        let until_next = alarms.due.first_key_value().map(|((at, _), _)| at.saturating_duration_since(now));
        let pause = until_next.unwrap_or(IDLE_TIMEOUT);
        alarms.sleeps_until = Some(now + pause);
        let (locked_again, waited) =
            TIMER.get().new_earliest.wait_timeout(alarms, pause).unwrap_or_else(PoisonError::into_inner);
        alarms = locked_again;
        alarms.sleeps_until = None;
        let was_idle = until_next.is_none() && waited.timed_out();
        // An alarm for after the pause sends no notification, so the list is checked again.
        if was_idle && alarms.due.is_empty() {
            alarms.running = false;
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropping_an_alarm_cancels_it() {
        let alarm = wake_after(Duration::from_secs(3_600), Waker::noop().clone());
        let ours = |alarms: &Alarms| {
            alarms.due.keys().filter(|(at, _)| *at > Instant::now() + Duration::from_secs(1_800)).count()
        };
        assert_eq!(ours(&lock()), 1);
        drop(alarm);
        assert_eq!(ours(&lock()), 0);
    }
}
