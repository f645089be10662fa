//! Publishes local invalidations in the order in which they were applied.
//!
//! A message that could not be published is retried until the bus accepts it. Callers that await it learn of
//! the first failure.
//!
//! The rate of messages is limited. In a burst more invalidations wait, and the queue puts them into batches.
//! So receivers get few messages, and do not fall behind the messages that the bus keeps.

use std::sync::Weak;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::guard::{catch_panics, double, with_engine};
use super::{FIRST_RETRY_DELAY, SHUTDOWN_TIMEOUT, STALL_TIMEOUT};
use crate::base::error::Error;
use crate::base::secrets::masked;
use crate::base::sync::Arc;
use crate::base::time::clock::Clock;
use crate::base::time::sleep::{first_of, sleep, system_sleep};
use crate::engine::Engine;
use crate::event::Count;
use crate::invalidation::CacheInvalidationMessage;
use crate::sharing::bus::{CacheInvalidationBus, PublishQueue};

/// How often a cache publishes its position, so that receivers notice the loss of its last message.
const POSITION_INTERVAL: Duration = Duration::from_secs(5);

/// The longest pause between two attempts. Until one succeeds, writes are not confirmed, other processes keep
/// old values, and a second tier is not read.
const MAX_PUBLISH_DELAY: Duration = Duration::from_millis(250);

/// How long announcements for which nobody waits are held back. Usually an invalidation or another open
/// follows, which would otherwise wait for their round trip.
const LINGER: Duration = Duration::from_millis(1);

pub(super) struct Publisher {
    pub(super) engine: Weak<Engine>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) bus: Arc<dyn CacheInvalidationBus>,
    pub(super) queue: Arc<PublishQueue>,
    /// The last call of the bus has failed, if only for a position.
    pub(super) is_refused: Arc<AtomicBool>,
}

impl Publisher {
    /// Publishes until the queue is closed and empty.
    pub(super) async fn run(&self) {
        // Makes this publisher known, so that receivers notice if the first invalidation is lost.
        self.publish_position().await;
        let mut retry_delay = FIRST_RETRY_DELAY;
        let mut pace = Pace::default();
        loop {
            let interval = sleep(&self.clock, POSITION_INTERVAL);
            match first_of(self.queue.wait_for_work(), interval).await {
                // Nothing was queued for a whole interval.
                None => {
                    self.publish_position().await;
                    continue;
                }
                // The queue is closed and empty.
                Some(false) => return,
                Some(true) => {}
            }
            if let Some(pause) = pace.next(Instant::now()) {
                system_sleep(pause).await;
            }
            if !self.queue.is_urgent() {
                first_of(self.queue.wait_until_urgent(), system_sleep(LINGER)).await;
            }
            // The head is taken after the pause, because until then it can absorb more invalidations.
            let Some(message) = self.queue.head() else { continue };
            let sequence = message.sequence();
            let count = message.invalidation().count();
            let puts = self.queue.puts_in(&message);
            let published = self.publish(message).await;
            self.queue.end_attempt();
            match published {
                Ok(()) => {
                    self.count(Count::BusPublished, count.saturating_sub(puts));
                    self.count(Count::PutPublished, puts);
                    self.queue.confirm(sequence);
                    retry_delay = FIRST_RETRY_DELAY;
                }
                Err(error) => {
                    self.count(Count::BusPublishFailure, 1);
                    tracing::debug!(error = %masked(&error), sequence, "an invalidation could not be published and will be retried");
                    self.queue.failed(sequence, &error);
                    retry_delay = self.pause_after_failure(retry_delay).await;
                }
            }
        }
    }

    /// Waits before the next attempt. Returns the delay for the failure after that.
    async fn pause_after_failure(&self, retry_delay: Duration) -> Duration {
        if self.engine.strong_count() == 0 {
            // The queue of a dropped cache is closed, so the wait below would end at once.
            system_sleep(retry_delay).await;
        } else {
            let closed = first_of(self.queue.wait_until_closed(), sleep(&self.clock, retry_delay)).await;
            if closed.is_some() {
                // The cache was dropped during the delay, so its remaining messages are retried at once.
                return FIRST_RETRY_DELAY;
            }
        }
        double(retry_delay).min(MAX_PUBLISH_DELAY)
    }

    /// Returns when the cache was dropped and the bus has accepted nothing for [`SHUTDOWN_TIMEOUT`].
    pub(super) async fn give_up_after_close(&self) {
        self.queue.wait_until_closed().await;
        loop {
            let remaining = self.queue.len();
            system_sleep(SHUTDOWN_TIMEOUT).await;
            if self.queue.len() == remaining {
                return;
            }
        }
    }

    /// Publishes the number of the last accepted message. After a failure, the next interval tries again.
    async fn publish_position(&self) {
        if let Err(error) = self.publish(self.queue.position()).await {
            tracing::debug!(error = %masked(&error), "the position could not be published and will be retried");
            // Writes have waited for this call. The attempt stays open, so that its time counts towards their
            // limit.
            if self.queue.has_invalidations() {
                return;
            }
        }
        self.queue.end_attempt();
    }

    /// Calls the bus, and begins an attempt that the caller must end. A call that hangs is cancelled, because
    /// the next one may get another connection.
    async fn publish(&self, message: CacheInvalidationMessage) -> Result<(), Error> {
        self.queue.begin_attempt();
        let published =
            first_of(catch_panics(|| self.bus.publish(message)), system_sleep(2 * STALL_TIMEOUT)).await;
        self.is_refused.store(!matches!(published, Some(Ok(Ok(())))), Ordering::Relaxed);
        match published {
            Some(Ok(answer)) => answer,
            Some(Err(panicked)) => Err(panicked),
            None => Err(PublishQueue::stalled(2 * STALL_TIMEOUT)),
        }
    }

    fn count(&self, count: Count, by: u64) {
        with_engine(&self.engine, |engine| engine.tally.count_by(count, by));
    }
}

/// Ends each wait at the timeout of the bus, if the bus has one.
pub(super) async fn limit_waits(queue: Arc<PublishQueue>) {
    while let Some(pause) = queue.fail_overdue() {
        system_sleep(pause).await;
    }
}

/// Limits the rate of messages to one in [`INTERVAL`], after a burst of [`BURST`].
#[derive(Debug, Default)]
struct Pace {
    /// When the rate would allow the next message without a burst.
    due: Option<Instant>,
}

const INTERVAL: Duration = Duration::from_micros(100);
const BURST: u32 = 256;

impl Pace {
    /// Counts a message. Returns how long to wait before it is published.
    fn next(&mut self, now: Instant) -> Option<Duration> {
        let due = self.due.map_or(now, |due| due.max(now));
        self.due = Some(due + INTERVAL);
        // A burst may run ahead of the rate by this many intervals.
        let pause = (due - now).saturating_sub(BURST * INTERVAL);
        if pause.is_zero() { None } else { Some(pause) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_published_at_once_and_then_one_message_in_each_interval() {
        let (mut pace, mut now) = (Pace::default(), Instant::now());
        for _ in 0..=BURST {
            assert_eq!(pace.next(now), None);
        }
        assert_eq!(pace.next(now), Some(INTERVAL));
        assert_eq!(pace.next(now), Some(2 * INTERVAL));
        now += (BURST + 10) * INTERVAL;
        for _ in 0..BURST {
            assert_eq!(pace.next(now), None, "after a quiet time another burst may follow");
        }
    }
}
