//! [`Sender`]: opens, renews and closes the writes of one cache.

use std::cell::Cell;
use std::time::Duration;

use event_listener::Event;

use super::format::write_targets;
use super::own::{Outlet, OwnWrites};
use super::targets::announceable;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
use crate::engine::{Announcer, Delayed, Engine, Reach, enable_announcements};
use crate::invalidation::{CacheInvalidation, Ticket};
use crate::sharing::{link, list_keeper};

/// How much longer a lease is than the `abandoned_write_timeout`. The last renewal may be a second old when
/// its writer dies, and the commit may land that timeout later.
const MARGIN: Duration = Duration::from_secs(2);

/// A second tier, which keeps the open writes itself.
pub(in crate::sharing) trait ListKeeper {
    /// Whether it is called on the thread of the write.
    fn is_local(&self) -> bool;

    /// Applies a message on this thread. Returns `false` if that must be queued instead.
    fn change_now(&self, message: &CacheInvalidation) -> bool;

    /// Whether its last call has failed.
    fn has_failed(&self) -> bool;
}

#[derive(Debug)]
pub(in crate::sharing) struct Sender {
    own: PlainMutex<OwnWrites>,
    pub(in crate::sharing) lease: Duration,
    /// How long a write waits for the confirmation of its open.
    timeout: Duration,
    activity: Arc<Event>,
}

impl Sender {
    pub(super) fn new(engine: &Engine, timeout: Duration, is_on_tier: bool, activity: Arc<Event>) -> Self {
        enable_announcements();
        let margin = if planted(PlantedBug::LeaseEndsBeforeCommit) { Duration::ZERO } else { MARGIN };
        let lease = Duration::from_nanos(engine.config().abandoned_write_timeout).saturating_add(margin);
        Self { own: PlainMutex::new(OwnWrites::new(lease, is_on_tier)), lease, timeout, activity }
    }

    pub(super) fn is_own(&self, id: u64) -> bool {
        self.own.lock().is_own(id)
    }

    pub(super) fn is_idle(&self) -> bool {
        self.own.lock().is_empty()
    }

    /// The targets of an open write, as a second tier stores them. `None` if it has closed.
    pub(in crate::sharing) fn stored_targets(&self, id: u64) -> Option<Vec<u8>> {
        self.own.lock().targets_of(id).map(write_targets)
    }

    pub(in crate::sharing) fn is_open(&self, id: u64) -> bool {
        self.own.lock().targets_of(id).is_some()
    }

    pub(super) fn renew(&self, engine: &Engine) {
        engine.delayer().review();
        if !planted(PlantedBug::AnnouncementIsNotRenewed) {
            self.sending(engine, OwnWrites::renew);
        }
    }

    /// Lets `work` send opens. They are queued under the lock of the table. A local tier gets them on this
    /// thread instead, after the lock is released, because it reads the table itself.
    fn sending<R>(&self, engine: &Engine, work: impl FnOnce(&mut OwnWrites, Outlet<'_>) -> R) -> R {
        let local_tier = list_keeper(engine).filter(|tier| tier.is_local());
        let for_local_tier = Cell::new(None);
        let result = work(&mut self.own.lock(), &|tags| {
            if local_tier.is_none() {
                return link(engine)?.queue_opens(CacheInvalidation::Batch(tags));
            }
            for_local_tier.set(Some(CacheInvalidation::Batch(tags)));
            Some(0)
        });
        if let Some((tier, opens)) = local_tier.zip(for_local_tier.take()) {
            // In standby, no thread would renew them.
            engine.config().standby.end();
            tier.change_now(&opens);
        }
        result
    }
}

/// Sends the close of a write, after all that is queued.
pub(super) fn send_close(engine: &Engine, close: CacheInvalidation) {
    let Some(link) = link(engine) else { return };
    let is_sent = list_keeper(engine).is_some_and(|tier| !link.has_unpublished() && tier.change_now(&close));
    if !is_sent {
        link.queue_close(close);
    }
}

impl Announcer for Sender {
    fn begin(&self) -> u64 {
        let id = self.own.lock().begin();
        self.activity.notify(1);
        id
    }

    fn add(&self, engine: &Engine, id: u64, what: &CacheInvalidation, reach: Reach) {
        let what = announceable(engine, what);
        self.own.lock().add(id, what, reach);
    }

    fn add_lagging(&self, engine: &Engine, id: u64, what: &CacheInvalidation) {
        let what = announceable(engine, what);
        self.own.lock().add_lagging(id, what);
    }

    fn add_delayed(&self, engine: &Engine, what: &CacheInvalidation, why: Delayed) {
        let what = announceable(engine, what);
        self.own.lock().add_delayed(what, why);
        self.activity.notify(1);
    }

    fn send(&self, engine: &Engine, id: Option<u64>) {
        self.sending(engine, |own, outlet| own.send(id, outlet));
    }

    fn confirmation(&self, engine: &Engine, id: u64) -> Option<(Ticket, Duration)> {
        let message = self.own.lock().message_of(id)?;
        if list_keeper(engine).is_some_and(ListKeeper::has_failed)
            || planted(PlantedBug::BodyBeforeAnnouncement)
        {
            return None;
        }
        Some((link(engine)?.ticket_of_open(message, self.timeout)?, self.timeout))
    }

    fn closing(&self, engine: &Engine, id: u64) -> Option<CacheInvalidation> {
        // A write in doubt has just moved its targets to the delayed ones, which must be known first.
        self.sending(engine, |own, outlet| {
            own.send(None, outlet);
            own.close(id)
        })
    }

    fn close(&self, engine: &Engine, id: u64) {
        if let Some(close) = self.closing(engine, id) {
            send_close(engine, close);
        }
    }

    fn review_delayed(&self, engine: &Engine) {
        let former = self.own.lock().replace_delayed(engine);
        if let Some(former) = former {
            self.close(engine, former);
        }
    }
}
