//! The time for which the computer was suspended. Monotonic clocks stand still then, but values grow old.
//!
//! The clock that continues is too slow for a hit. So the sweeper compares the two at each of its ticks.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use boot_time::Instant as BootTime;

use crate::base::platform::{EventLoop, IN_BROWSER, Instant};

static SECONDS: AtomicU64 = AtomicU64::new(0);

/// The clocks are read in this order here and in the opposite one later, so that a pause of the thread is no
/// suspension.
static ORIGINS: LazyLock<(Instant, BootTime)> = LazyLock::new(|| (Instant::now(), BootTime::now()));

/// The time of all suspensions so far, rounded to seconds.
#[inline]
pub(super) fn seconds() -> u64 {
    if let Some(event_loop) = EventLoop::current() {
        return event_loop.seconds_suspended();
    }
    SECONDS.load(Ordering::Relaxed)
}

/// Brings [`seconds`] up to date.
pub(crate) fn measure() {
    if IN_BROWSER {
        return;
    }
    let (awake, all) = *ORIGINS;
    let suspended = all.elapsed().saturating_sub(awake.elapsed());
    SECONDS.fetch_max((suspended + Duration::from_millis(500)).as_secs(), Ordering::Relaxed);
}
