//! The clock of the protocol.

use std::time::Duration;

/// The time since a fixed moment.
pub(super) fn now() -> Duration {
    cfg_select! {
        // The time since the start of the computer. It also counts while the computer sleeps, so that a lease
        // does not outlive a pause.
        any(target_os = "android", target_os = "linux") => {
            use rustix::time::{ClockId, clock_gettime};

            let since_start = clock_gettime(ClockId::Boottime);
            Duration::try_from(since_start).expect("the computer has started in the past")
        }
        // The time since the first call. On some of these systems it stands still while the computer sleeps.
        // A node may then answer with old values for up to three seconds after it wakes.
        _ => {
            use std::sync::LazyLock;
            use std::time::Instant;

            static START: LazyLock<Instant> = LazyLock::new(Instant::now);
            START.elapsed()
        }
    }
}
