//! Sleeps and timeouts that need no async runtime.

use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::{Context, Poll};
use std::time::Duration;

use super::clock::{Clock, SystemClock, Tick, nanos};
use super::timer::Alarm;
use crate::base::sync::Arc;

/// Completes when the clock reaches the given time.
pub(crate) struct Sleep {
    clock: Arc<dyn Clock>,
    until: Duration,
    alarm: Option<Alarm>,
}

impl Sleep {
    pub(crate) fn until(clock: Arc<dyn Clock>, tick: Tick) -> Self {
        Self { clock, until: tick.on_clock(), alarm: None }
    }

    /// Moves the end of the sleep to `tick`, and polls it. [`Tick::NEVER`] cancels the alarm and sets no new
    /// one.
    pub(crate) fn poll_until(&mut self, tick: Tick, context: &mut Context<'_>) -> Poll<()> {
        if tick == Tick::NEVER {
            self.alarm = None;
            return Poll::Pending;
        }
        self.until = tick.on_clock();
        Pin::new(self).poll(context)
    }

    pub(crate) fn ends_before(&self, tick: Tick) -> bool {
        self.until < tick.on_clock()
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let this = &mut *self;
        if this.clock.now() >= this.until {
            this.alarm = None;
            return Poll::Ready(());
        }
        // Set again on each poll: the previous alarm may have fired before the clock reached the time.
        this.alarm = Some(this.clock.wake_at(this.until, context.waker().clone()));
        Poll::Pending
    }
}

/// Sleeps by the clock of the cache.
pub(crate) fn sleep(clock: &Arc<dyn Clock>, duration: Duration) -> Sleep {
    Sleep::until(Arc::clone(clock), Tick::of(&**clock).plus(nanos(duration)))
}

/// Sleeps by the system clock. Used where the clock of the cache may stand still: it may be a test clock, or
/// the cache may have been dropped.
pub(crate) fn system_sleep(duration: Duration) -> Sleep {
    sleep(&(Arc::new(SystemClock::new()) as Arc<dyn Clock>), duration)
}

/// Sleeps by the clock of the cache if that is simulated, and otherwise like [`system_sleep`].
pub(crate) async fn running_sleep(clock: &Arc<dyn Clock>, duration: Duration) {
    /// A paused clock of tokio stands still while a blocking task runs, which may wait for this sleep.
    const STANDSTILL: Duration = Duration::from_secs(5);
    if clock.is_simulated() {
        first_of(sleep(clock, duration), system_sleep(duration.saturating_add(STANDSTILL))).await;
    } else {
        system_sleep(duration).await;
    }
}

/// The output of `first`, or `None` if `limit` completes first.
pub(crate) async fn first_of<F: Future>(first: F, limit: impl Future<Output = ()>) -> Option<F::Output> {
    let (mut first, mut limit) = (pin!(first), pin!(limit));
    poll_fn(|context| match first.as_mut().poll(context) {
        Poll::Ready(output) => Poll::Ready(Some(output)),
        Poll::Pending => limit.as_mut().poll(context).map(|()| None),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::sync::block_on;
    use crate::base::time::clock::SystemClock;
    use crate::entry::load_policy::nanos;

    #[test]
    fn a_sleep_does_not_end_early() {
        let clock = Arc::new(SystemClock::new());
        for wait in [30, 1, 10].map(Duration::from_millis) {
            let until = Tick::of(&*clock).plus(nanos(wait));
            block_on(Sleep::until(Arc::clone(&clock) as Arc<dyn Clock>, until));
            assert!(Tick::of(&*clock) >= until);
        }
    }
}
