//! The monotonic clocks of Linux, read as plain numbers.

use rustix::time::{ClockId, clock_gettime};

/// How far coarse readings are ahead of the kernel's coarse clock, in nanoseconds.
///
/// The kernel updates that clock with its timer tick: every 1 to 10 ms. A tick can be late, for example while
/// the host of a virtual machine is busy. The kernel repairs that after a few ticks.
const MARGIN: u64 = 50_000_000;

#[derive(Debug, Clone)]
pub(super) struct Origin(u64);

impl Origin {
    pub(super) fn now() -> Self {
        Self(read(ClockId::Monotonic))
    }

    /// The nanoseconds since the origin.
    #[inline]
    pub(super) fn elapsed(&self) -> u64 {
        read(ClockId::Monotonic).saturating_sub(self.0)
    }

    /// The nanoseconds since the origin, or up to 50 ms more. It takes a third of the time of `elapsed`.
    #[inline]
    pub(super) fn coarse_elapsed(&self) -> u64 {
        (read(ClockId::MonotonicCoarse) + MARGIN).saturating_sub(self.0)
    }
}

/// The time of a clock in nanoseconds. These clocks count from the start of the kernel, so they are never
/// negative.
#[inline]
fn read(clock: ClockId) -> u64 {
    let time = clock_gettime(clock);
    time.tv_sec.cast_unsigned() * 1_000_000_000 + u64::try_from(time.tv_nsec).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coarse_reading_is_never_earlier_than_the_exact_time() {
        let (origin, mut exact) = (Origin::now(), 0);
        while exact < MARGIN {
            exact = origin.elapsed();
            let coarse = origin.coarse_elapsed();
            assert!(coarse >= exact, "{coarse} is earlier than {exact}");
        }
    }
}
