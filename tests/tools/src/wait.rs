//! Waits for what no event announces. The time limit turns a hang into a failure with a message.

use std::time::{Duration, Instant};

/// Long enough for a busy machine, and for an emulator.
const HUNG: Duration = Duration::from_secs(60);

/// The pause grows with the wait, so a short wait ends soon and a long one leaves the cores to others.
fn pause(began: Instant) -> Duration {
    (began.elapsed() / 10).clamp(Duration::from_micros(10), Duration::from_millis(10))
}

/// Blocks this thread until a check holds.
#[track_caller]
pub fn until_blocking(what: &str, mut holds: impl FnMut() -> bool) {
    let began = Instant::now();
    while !holds() {
        assert!(began.elapsed() < HUNG, "not within a minute: {what}");
        std::thread::sleep(pause(began));
    }
}

/// Repeats a check until it holds.
#[cfg(feature = "tokio")]
pub async fn until(what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let began = Instant::now();
    while !within(what, holds()).await {
        assert!(began.elapsed() < HUNG, "not within a minute: {what}");
        tokio::time::sleep(pause(began)).await;
    }
}

/// Like [`until`], for a check that explains itself. A failure shows the place of the call.
#[cfg(feature = "tokio")]
#[track_caller]
pub fn eventually(holds: impl AsyncFnMut() -> bool) -> impl Future<Output = ()> {
    let place = std::panic::Location::caller().to_string();
    async move { until(&place, holds).await }
}

/// Waits for a future that must complete.
#[cfg(feature = "tokio")]
pub async fn within<F: Future>(what: &str, future: F) -> F::Output {
    let ended = tokio::time::timeout(HUNG, future).await;
    ended.unwrap_or_else(|_| panic!("not within a minute: {what}"))
}
