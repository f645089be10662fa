//! A clock for tests that follows the time of tokio, also while that is paused.

use std::task::Waker;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{Instant, sleep_until};

use crate::base::time::clock::Clock;
use crate::base::time::timer::Alarm;

/// Later alarms are never set. A paused runtime would jump to one, as soon as all tasks wait.
const FAR_FUTURE: Duration = Duration::from_secs(100 * 365 * 24 * 60 * 60);

/// A [`Clock`] for tests that follows the time of a tokio runtime.
///
/// Under `#[tokio::test(start_paused = true)]`, expiry, hedges and timeouts then pass together with the
/// `sleep` and `timeout` of the test, and a test of an hour takes no time. A deadline that is a
/// `tokio::time::Instant` follows that time too, but one from `std` does not.
/// `#[hydracache::test(start_paused)]` gives this clock to the caches of annotated functions.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use std::time::Duration;
/// use hydracache::testing::TokioClock;
/// use hydracache::{CacheOptions, HydraCache};
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> hydracache_runtime::CacheResult<()> {
/// let cache = HydraCache::local().clock(TokioClock::new()).build();
/// cache.put("answer", 42_u8, CacheOptions::new().ttl(Duration::from_secs(3_600))).await?;
/// tokio::time::sleep(Duration::from_secs(3_600)).await;
/// assert_eq!(cache.get::<u8>("answer").await?, None);
/// # Ok(())
/// # }
/// ```
///
/// A paused runtime jumps ahead whenever all its tasks wait, even for a socket or another thread. So replace
/// a real source with one that sleeps.
#[derive(Debug, Clone)]
pub struct TokioClock {
    runtime: Handle,
    origin: Instant,
}

impl TokioClock {
    /// A clock at time zero that follows the current tokio runtime. That runtime needs its timers enabled.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    #[track_caller]
    pub fn new() -> Self {
        Self { runtime: Handle::current(), origin: Instant::now() }
    }
}

impl Default for TokioClock {
    /// See [`new`](Self::new).
    #[track_caller]
    fn default() -> Self {
        Self::new()
    }
}

impl Clock for TokioClock {
    fn now(&self) -> Duration {
        // Other threads, such as the one that removes expired entries, would see the real time.
        let _in_runtime = self.runtime.enter();
        self.origin.elapsed()
    }

    fn is_simulated(&self) -> bool {
        true
    }

    fn wake_at(&self, at: Duration, waker: Waker) -> Alarm {
        if at > FAR_FUTURE {
            return Alarm::new(|| {});
        }
        let at = self.origin + at;
        let task = self.runtime.spawn(async move {
            sleep_until(at).await;
            waker.wake();
        });
        Alarm::new(move || task.abort())
    }
}
