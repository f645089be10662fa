//! The clock of the protocol.

use std::time::Duration;

/// The time since the start of the computer. It also counts while the computer sleeps, so that a lease does
/// not outlive a pause.
#[cfg(any(target_os = "android", target_os = "linux"))]
pub(super) fn now() -> Duration {
    use rustix::time::{ClockId, clock_gettime};

    Duration::try_from(clock_gettime(ClockId::Boottime)).expect("the computer has started in the past")
}

/// The time since the first call. On some of these systems it stands still while the computer sleeps. A node
/// may then answer with old values for up to three seconds after it wakes.
#[cfg(not(any(target_os = "android", target_os = "linux")))]
pub(super) fn now() -> Duration {
    use std::sync::LazyLock;
    use std::time::Instant;

    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed()
}
