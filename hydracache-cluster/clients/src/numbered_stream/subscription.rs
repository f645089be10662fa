//! Runs a [`Reader`], hands its messages to the cache, and records what the cache has applied.

use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use hydracache_runtime::bus_support::{CatchUp, MadeBefore};
use hydracache_runtime::{CacheInvalidationReceive, CacheInvalidationReceiver, ReadProgress};
use tokio::sync::{Notify, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use super::Source;
use super::reader::{Applied, Delivery, Reader};
use crate::background::Background;

/// The number of received messages that wait for the cache.
const QUEUE: usize = 256;

/// The pause after a failure. It doubles with each one in a row.
const FIRST_RETRY_DELAY: Duration = Duration::from_millis(100);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(1);

/// The cache's end of a [`Reader`]. Dropping it stops the reader.
pub(crate) struct Subscription {
    deliveries: mpsc::Receiver<Delivery>,
    task: JoinHandle<()>,
    pub(crate) progress: ReadProgress,
    /// Both belong to what `recv` has returned last.
    made_before: Option<MadeBefore>,
    handed_over: Option<Applied>,
    pub(crate) applied: watch::Sender<Applied>,
    /// See [`Reader::alarm`].
    #[cfg_attr(not(feature = "redis"), expect(dead_code, reason = "NATS has no `catch_up`"))]
    pub(crate) alarm: Arc<Notify>,
    pub(crate) catch_up: Option<Arc<dyn CatchUp>>,
}

/// Starts a task that reads the stream.
pub(crate) fn subscribe<S: Source>(source: Arc<S>, background: &Background) -> Subscription {
    let (sender, deliveries) = mpsc::channel(QUEUE);
    let progress = ReadProgress::new(source.max_lag());
    let place = source.seen().place();
    let reader = Reader::new(sender, place, progress.clone());
    Subscription {
        deliveries,
        progress,
        made_before: None,
        handed_over: None,
        applied: watch::Sender::new(Applied { place, losses: 0 }),
        alarm: Arc::clone(&reader.alarm),
        catch_up: None,
        task: background.spawn(keep_reading(source, reader)),
    }
}

async fn keep_reading<S: Source>(source: Arc<S>, mut reader: Reader) {
    let mut retry_delay = FIRST_RETRY_DELAY;
    loop {
        let began = Instant::now();
        let Err(problem) = source.read(&mut reader).await;
        tracing::debug!(problem, "the invalidations cannot be read; this will be retried");
        reader.progress.failed(&problem);
        reader.has_failed = true;
        if began.elapsed() > MAX_RETRY_DELAY {
            retry_delay = FIRST_RETRY_DELAY;
        }
        // An alarm ends the pause, because it shows that the server answers again.
        let _ = timeout(retry_delay.min(reader.progress.interval()), reader.alarm.notified()).await;
        retry_delay = (2 * retry_delay).min(MAX_RETRY_DELAY);
    }
}

#[async_trait]
impl CacheInvalidationReceiver for Subscription {
    async fn recv(&mut self) -> CacheInvalidationReceive {
        loop {
            // The cache asks again only when it has handled the previous delivery.
            if let Some(applied) = self.handed_over.take() {
                self.applied.send_replace(applied);
            }
            let Some(delivery) = self.deliveries.recv().await else {
                return CacheInvalidationReceive::Closed;
            };
            self.made_before = delivery.made_before;
            self.handed_over = Some(delivery.then);
            if let Some(what) = delivery.what {
                return what;
            }
        }
    }

    fn progress(&self) -> Option<ReadProgress> {
        Some(self.progress.clone())
    }

    fn continues_after_lag(&self) -> bool {
        true
    }

    fn last_made_before(&self) -> Option<MadeBefore> {
        self.made_before
    }

    fn catch_up_handle(&self) -> Option<Arc<dyn CatchUp>> {
        self.catch_up.clone()
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.task.abort();
    }
}
