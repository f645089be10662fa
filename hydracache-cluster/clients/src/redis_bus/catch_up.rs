//! `catch_up`: asks for the number of the last message, and waits until the cache has applied it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use hydracache_runtime::ReadProgress;
use hydracache_runtime::bus_support::CatchUp;
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::task::unconstrained;

use super::entries::{NEARBY, end_in};
use super::{PlantedBug, READ_TIMEOUT, Shared};
use crate::background::Background;
use crate::numbered_stream::{Applied, Place, Subscription};
use crate::redis_server::Link;
use crate::time_limit::within;

/// For how many requests the stream counts as busy after the cache was far behind.
const BUSY_REQUESTS: u32 = 100;

/// The longest round trip that is worth risking to save a command. A longer one could make calls time out.
const QUICK: Duration = Duration::from_millis(10);

/// The answer to one request.
#[derive(Debug, Clone, Copy)]
struct Goal {
    /// How far the cache had come before the request.
    from: Applied,
    /// The number of the last message. `None` if the stream no longer contains the place of the cache. Its
    /// numbers then say nothing about what the cache has applied.
    end: Option<u64>,
}

/// The callers' side.
#[derive(Debug)]
struct Calls {
    waiting: mpsc::UnboundedSender<oneshot::Sender<Goal>>,
    applied: watch::Receiver<Applied>,
    progress: ReadProgress,
}

/// The task that sends the requests, one at a time.
struct Requests {
    shared: Arc<Shared>,
    applied: watch::Receiver<Applied>,
    alarm: Arc<Notify>,
    link: Option<Arc<Link>>,
    /// How many further requests assume that the cache is far behind. Looking nearby first would cost those a
    /// second round trip.
    busy_for: u32,
    /// The last request took at most [`QUICK`].
    was_quick: bool,
}

/// Starts the task for one subscription. It ends when the result is dropped.
pub(super) fn start(
    shared: Arc<Shared>,
    subscription: &Subscription,
    background: &Background,
) -> Arc<dyn CatchUp> {
    let (waiting, calls) = mpsc::unbounded_channel();
    let applied = subscription.applied.subscribe();
    let alarm = Arc::clone(&subscription.alarm);
    let requests =
        Requests { shared, applied: applied.clone(), alarm, link: None, busy_for: 0, was_quick: false };
    background.spawn(requests.answer(calls));
    Arc::new(Calls { waiting, applied, progress: subscription.progress.clone() })
}

#[async_trait]
impl CatchUp for Calls {
    async fn wait(&self) -> bool {
        // A blocking call in a task that has used up its budget would find these channels pending forever.
        unconstrained(self.reach_end()).await.is_some()
    }
}

impl Calls {
    /// `None` if the request has failed, the stream cannot be created, or the subscription has ended.
    async fn reach_end(&self) -> Option<()> {
        let mut applied = self.applied.clone();
        loop {
            // Without a message, a lost stream looks like a new one. Each cache publishes one when it starts.
            if applied.borrow().place.hash.is_none() && self.progress.refusal().is_some() {
                return None;
            }
            applied.wait_for(|now| now.place.hash.is_some()).await.ok()?;
            let (call, answer) = oneshot::channel();
            self.waiting.send(call).ok()?;
            let Goal { from, end } = answer.await.ok()?;
            let Some(end) = end else {
                // The reader reports the loss, so that all calls share one flush.
                applied.wait_for(|now| *now != from).await.ok()?;
                continue;
            };
            let now =
                *applied.wait_for(|now| now.losses != from.losses || now.place.number >= end).await.ok()?;
            // After a loss the call asks again, because the flush may have come before the call began.
            if now.losses == from.losses {
                return Some(());
            }
        }
    }
}

impl Requests {
    async fn answer(mut self, mut calls: mpsc::UnboundedReceiver<oneshot::Sender<Goal>>) {
        let mut sharing = Vec::new();
        // The calls are taken before the request is sent, so none gets an answer from before it began.
        while calls.recv_many(&mut sharing, usize::MAX).await > 0 {
            let from = *self.applied.borrow();
            let began = Instant::now();
            let answer = self.end(from.place).await;
            self.was_quick = began.elapsed() <= QUICK;
            let end = match answer {
                Ok(end) => end,
                Err(problem) => {
                    tracing::debug!(
                        problem,
                        "the last invalidation is unknown, so the cache cannot catch up"
                    );
                    sharing.clear();
                    continue;
                }
            };
            let is_far_behind = end.is_some_and(|end| end.saturating_sub(from.place.number) >= NEARBY / 2);
            self.busy_for = if is_far_behind { BUSY_REQUESTS } else { self.busy_for.saturating_sub(1) };
            // The reader would notice the loss only when its read has blocked for a second.
            if end.is_none() && *self.applied.borrow() == from {
                self.alarm.notify_waiters();
            }
            let end = if self.shared.bug == Some(PlantedBug::HastyCatchUp) { Some(0) } else { end };
            for call in sharing.drain(..) {
                // The caller may have given up.
                let _ = call.send(Goal { from, end });
            }
        }
    }

    /// See [`Goal::end`].
    async fn end(&mut self, from: Place) -> Result<Option<u64>, String> {
        self.borrow_link(from).await;
        // The connection may have closed since the last request, or may lead to a former primary.
        if let Some(link) = self.link.take()
            && let Ok(end) = within(READ_TIMEOUT, self.end_over(&link, from)).await
            && (end.is_some() || Some(link.identity().data) == from.stream)
        {
            self.link = Some(link);
            return Ok(end);
        }
        let link = Arc::new(self.shared.connect().await?);
        let end = within(READ_TIMEOUT, self.end_over(&link, from)).await?;
        self.link = Some(link);
        Ok(end)
    }

    /// Prefers the connection that publishes: it is open already, and never idle for long. The connection of
    /// the reader is blocked.
    async fn borrow_link(&mut self, from: Place) {
        if self.link.is_none() {
            self.link.clone_from(&*self.shared.connection.lock().await);
        } else if let Ok(publishing) = self.shared.connection.try_lock()
            && let Some(link) = &*publishing
            && !link.is_broken()
            && Some(link.identity().data) == from.stream
        {
            self.link = Some(Arc::clone(link));
        }
    }

    async fn end_over(&self, link: &Link, from: Place) -> Result<Option<u64>, String> {
        // The reader may have found that the same server has a new identity.
        if Some(link.identity().data) != from.stream {
            link.identify().await?;
        }
        if self.was_quick
            && self.busy_for == 0
            && let Some(end) = self.shared.nearby_end(link, from).await?
        {
            return Ok(Some(end));
        }
        match self.shared.ask_at(link, from, self.shared.newest_up_to("+", 1)).await? {
            Some(newest) => Ok(Some(end_in(newest)?.number)),
            None => Ok(None),
        }
    }
}
