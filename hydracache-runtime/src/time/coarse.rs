//! A monotonic clock that is cheap to read, because the kernel only updates it with its timer tick: every 1
//! to 10 ms.

use std::time::Duration;

use rustix::time::{ClockId, Timespec, clock_gettime};

/// How far readings are ahead of the kernel's coarse clock.
///
/// A tick can be late, for example while the host of a virtual machine is busy. The kernel repairs that after
/// a few ticks.
const MARGIN: Duration = Duration::from_millis(50);

/// Reads `CLOCK_MONOTONIC_COARSE`, which takes a third of the time of `Instant::now`.
#[derive(Debug, Clone)]
pub(super) struct CoarseClock {
    /// When the clock was created, minus the margin.
    origin: Duration,
}

impl CoarseClock {
    /// A clock whose origin is now.
    pub(super) fn new(suspended: u64) -> Self {
        Self { origin: of(clock_gettime(ClockId::Monotonic), suspended).saturating_sub(MARGIN) }
    }

    /// The time since the origin, and up to 50 ms more.
    #[inline]
    pub(super) fn now(&self) -> Duration {
        of(clock_gettime(ClockId::MonotonicCoarse), super::suspend::seconds()).saturating_sub(self.origin)
    }
}

/// The kernel returns neither negative times nor more than a billion nanoseconds.
#[inline]
fn of(time: Timespec, suspended: u64) -> Duration {
    let nanos = u32::try_from(time.tv_nsec).ok().filter(|nanos| *nanos < 1_000_000_000).unwrap_or(0);
    Duration::new(time.tv_sec.cast_unsigned().wrapping_add(suspended), nanos)
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn a_reading_is_never_earlier_than_the_exact_time() {
        let clock = CoarseClock::new(0);
        let origin = Instant::now();
        let mut exact = Duration::ZERO;
        while exact < Duration::from_millis(50) {
            exact = origin.elapsed();
            let coarse = clock.now();
            assert!(coarse >= exact, "{coarse:?} is earlier than {exact:?}");
        }
    }
}
