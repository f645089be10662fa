//! The time for which the computer was suspended. Monotonic clocks stand still then, but values grow old.
//!
//! The clock that continues is too slow for a hit. So the sweeper compares the two at each of its ticks.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use boot_time::Instant as BootTime;

use crate::base::platform::{EventLoop, IN_BROWSER, Instant};

static SECONDS: AtomicU64 = AtomicU64::new(0);

/// The first readings of the clock that stands still and of the one that continues.
///
/// [`measure`] reads the two in the opposite order. So a pause of the thread between two readings can only
/// shorten the result, and never looks like a suspension.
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
    let rounded = (suspended + Duration::from_millis(500)).as_secs();
    // A measurement may be too short, and the clock of a cache must never go backwards.
    SECONDS.fetch_max(rounded, Ordering::Relaxed);
}
