//! A clock for tests that only moves when the test advances it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::time::Duration;

use crate::base::time::clock::Clock;
use crate::base::time::timer::Alarm;
use crate::base::time::timer::wake_all;

/// A [`Clock`] for tests that stands still until [`advance`](Self::advance) is called. Clones share the same
/// time.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// use std::time::Duration;
/// use hydracache::testing::ManualClock;
/// use hydracache::{CacheOptions, HydraCache};
///
/// let clock = ManualClock::new();
/// let cache = HydraCache::local().clock(clock.clone()).build();
/// cache.put("answer", 42_u8, CacheOptions::new().ttl(Duration::from_secs(10))).await?;
/// clock.advance(Duration::from_secs(10));
/// assert_eq!(cache.get::<u8>("answer").await?, None);
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone, Default)]
pub struct ManualClock {
    state: Arc<Mutex<State>>,
}

#[derive(Debug, Default)]
struct State {
    now: Duration,
    /// The scheduled wake-ups, ordered by time. The second part of the key makes it unique.
    alarms: BTreeMap<(Duration, u64), Waker>,
    last_id: u64,
}

impl ManualClock {
    /// A clock at time zero.
    pub fn new() -> Self {
        Self::default()
    }

    /// Advances the clock and wakes all tasks whose time has come.
    pub fn advance(&self, by: Duration) {
        let mut state = self.state();
        state.now = state.now.saturating_add(by);
        let end = (state.now, u64::MAX);
        let later = state.alarms.split_off(&end);
        let due = std::mem::replace(&mut state.alarms, later);
        // Waking runs code of executors, which must not happen under the lock.
        drop(state);
        wake_all(due.into_values());
    }

    /// The number of scheduled wake-ups, for example of load timeouts.
    pub fn alarms(&self) -> usize {
        self.state().alarms.len()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Clock for ManualClock {
    fn now(&self) -> Duration {
        self.state().now
    }

    fn wake_at(&self, at: Duration, waker: Waker) -> Alarm {
        let mut state = self.state();
        if at <= state.now {
            drop(state);
            waker.wake();
            return Alarm::new(|| {});
        }
        state.last_id += 1;
        let key = (at, state.last_id);
        state.alarms.insert(key, waker);
        let clock = self.clone();
        Alarm::new(move || {
            let waker = clock.state().alarms.remove(&key);
            // Dropping a waker runs code of its executor, which must not happen under the lock.
            drop(waker);
        })
    }
}
