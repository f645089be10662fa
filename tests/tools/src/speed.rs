//! Limits on speed. They need an idle machine, so only `cargo xtask soak speed` checks them.

use std::time::Duration;

/// After this time, a short step counts as hung on any machine.
const HUNG: Duration = Duration::from_secs(30);

/// Whether this run checks the limits.
pub fn is_checked() -> bool {
    std::env::var_os("HYDRACACHE_SPEED_LIMITS").is_some()
}

/// How long a step may take in this run.
pub fn limit(when_idle: Duration) -> Duration {
    if is_checked() { when_idle } else { when_idle + HUNG }
}
