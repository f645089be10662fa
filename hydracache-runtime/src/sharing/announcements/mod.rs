//! A write announces its targets before its body, so that the other processes know which writes are open.
//!
//! An open write changes nothing for readers. Its targets are invalidated if its writer falls silent, and
//! when somebody calls `catch_up`.
//!
//! 1. **Open.** Before its body, a write queues its id, a lease and its targets.
//! 2. **Wait.** The body starts when that is confirmed, or after `tier_timeout`. Once an open has taken that
//!    long, nobody waits until one is confirmed in time. A transaction waits only before its commit.
//! 3. **Renew.** Each second, all open writes are queued again.
//! 4. **Close** after the invalidations, usually in their message. Invalidations that wait for a timer, as
//!    the repeat of a write in doubt does, first move to one announcement for all of them.
//! 5. **Repair.** When the lease of a write expires, another process invalidates its targets, then closes it.
//! 6. **`catch_up`** invalidates the exact targets of the open writes in its own memory.
//!
//! An announcement never fails a write. If it cannot be sent, the write goes on without it.
//!
//! | file | contains |
//! |---|---|
//! | `format.rs` | how an announcement is written |
//! | `targets.rs` | what one announcement names |
//! | `own.rs` | the open writes of this cache |
//! | `sender.rs` | rules 1 to 4 |
//! | `heard.rs` | the open writes that a bus or a cluster has told of |
//! | `found.rs` | those that a `catch_up` has met |
//! | `repair.rs` | invalidates their targets |
//!
//! A second tier keeps the open writes itself, see `tier_protocol/write_list.rs`.

mod format;
mod found;
mod heard;
mod own;
mod repair;
mod sender;
mod targets;

use std::sync::Weak;
use std::time::Duration;

use event_listener::Event;

use self::found::FoundWrites;
use self::heard::HeardWrites;
use super::bus_worker::{Link, NoticeListener, with_engine};
use super::{Sharing, link};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::ids::next_id;
use crate::base::platform::Instant;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::{Clock, nanos};
use crate::base::time::sleep::{first_of, sleep, system_sleep};
use crate::engine::{Engine, Hiders, Initiator, Target, Write, Writes};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::lease::random_number;

pub(super) use format::{Notice, OpenTarget, read_targets};
pub(super) use repair::invalidate_here;
pub(super) use sender::{ListKeeper, Sender};

/// How often open writes are renewed, and checked for the end of their lease.
pub(super) const INTERVAL: Duration = Duration::from_secs(1);

/// The announcements of one cache: those that it makes, and those that it learns of.
#[derive(Debug)]
pub(super) struct Announcements {
    /// `None` with `announce_writes = false`.
    pub(super) sender: Option<Sender>,
    heard: PlainMutex<HeardWrites>,
    pub(super) found: FoundWrites,
    /// The targets in the last list of a second tier, if the cache is audited.
    pub(super) listed: PlainMutex<Vec<OpenTarget>>,
    /// Notified when there is a write to watch.
    activity: Arc<Event>,
}

/// Gives a cache its announcements. With a `timeout` for its waits, it announces its own writes too.
pub(crate) fn prepare(engine: &Engine, timeout: Option<Duration>, is_on_tier: bool) {
    let activity = Arc::new(Event::new());
    let sender = timeout.map(|timeout| Sender::new(engine, timeout, is_on_tier, Arc::clone(&activity)));
    let (heard, found, listed) = Default::default();
    let all = Announcements { sender, heard, found, listed, activity };
    let _ = Sharing::start(engine).announcements.set(Arc::new(all));
}

/// Starts the task that renews and expires writes. Call it when the cache has its link.
pub(crate) fn start(engine: &Arc<Engine>) {
    if let (Some(link), Some(all)) = (link(engine), Announcements::of(engine)) {
        link.spawn(Arc::clone(all).watch(Arc::downgrade(engine), Arc::clone(&engine.config().clock)));
    }
}

/// The writes that may have outdated a value of the second tier or of an owner: those that hide something
/// here, and those that a `catch_up` has met.
#[inline]
pub(crate) fn with_found_writes(engine: &Engine, hiders: Hiders) -> Hiders {
    if planted(PlantedBug::FoundWriteIsForgotten) {
        return hiders;
    }
    hiders.and(Announcements::of(engine).and_then(|all| all.found.as_write()))
}

/// Rule 6 for a cache with a bus. Call it when all earlier messages are applied.
pub(crate) fn invalidate_heard_writes(engine: &Engine) {
    let Some(all) = Announcements::of(engine).filter(|_| !planted(PlantedBug::CatchUpIgnoresOpenWrites))
    else {
        return;
    };
    // Under the lock of the table, so that a close also removes what is added here.
    let targets = all.found.add(all.heard.lock().iter());
    invalidate_here(engine, &targets);
}

/// Rule 6 for the node of a cluster. Returns `false` if it has flushed the cache, because without its lease
/// it may have missed an open.
pub(crate) fn catch_up_in_cluster(engine: &Engine) -> bool {
    let knows_all = engine.config().sharing.lease.as_ref().is_none_or(|lease| lease.is_current());
    if knows_all {
        invalidate_heard_writes(engine);
    } else if let Some(all) = Announcements::of(engine) {
        all.found.become_blind();
        all.activity.notify(1);
        engine.writer().flush(Initiator::Bus);
    }
    knows_all
}

/// Whether another process has announced a target that reaches an entry.
pub(crate) fn is_announced(engine: &Engine, key: &str, entry: &Entry) -> bool {
    let Some(all) = Announcements::of(engine) else { return false };
    let mut targets = all.listed.lock().clone();
    targets.extend(all.heard.lock().iter().flat_map(|(_, targets)| targets).cloned());
    let mut writes = Writes::NONE;
    writes.add(&Write::begin(targets.iter().flat_map(|target| Target::all_of(&target.what))));
    writes.reach_entry(key.into(), entry)
}

/// Rule 5. `is_silent` is `false` if the write may have closed unnoticed, so that nobody is blamed.
pub(super) fn repair(engine: &Engine, id: u64, targets: &[OpenTarget], is_silent: bool) {
    if !planted(PlantedBug::RepairOnlyCloses) {
        repair::invalidate_everywhere(engine, targets);
    }
    sender::send_close(engine, Notice::Close { id }.write());
    if is_silent {
        repair::report(engine, targets);
    }
}

impl Announcements {
    #[inline]
    pub(super) fn of(engine: &Engine) -> Option<&Arc<Self>> {
        Sharing::of(engine)?.announcements.get()
    }

    pub(super) fn is_own(&self, id: u64) -> bool {
        self.sender.as_ref().is_some_and(|sender| sender.is_own(id))
    }

    async fn watch(self: Arc<Self>, engine: Weak<Engine>, clock: Arc<dyn Clock>) {
        while engine.strong_count() > 0 {
            let activity = self.activity.listen();
            if self.is_idle() {
                activity.await;
            }
            // The processes look at different times, so that usually only one of them repairs a write.
            let mut pause = random_pause();
            while !self.is_idle() {
                // The clock of a test may jump ahead, or stand still.
                first_of(sleep(&clock, pause), system_sleep(pause)).await;
                with_engine(&engine, |engine| self.tick(engine));
                pause = INTERVAL;
            }
        }
    }

    fn is_idle(&self) -> bool {
        self.sender.as_ref().is_none_or(Sender::is_idle)
            && self.heard.lock().is_empty()
            && self.found.is_empty()
    }

    fn tick(&self, engine: &Engine) {
        if let Some(sender) = &self.sender {
            sender.renew(engine);
        }
        if let Some(link) = link(engine).filter(|_| !engine.has_second_tier()) {
            self.repair_silent_writes(engine, link);
            let expired = self.heard.lock().expire(engine.now());
            if !planted(PlantedBug::AnnouncementNeverExpires) {
                invalidate_here(engine, &expired.into_iter().map(|target| target.what).collect::<Vec<_>>());
            }
        }
    }

    /// A write counts as silent only when all messages up to the end of its lease were read. Otherwise each
    /// process that lags would make all others reload.
    fn repair_silent_writes(&self, engine: &Engine, link: &Link) {
        let since = next_id();
        if engine.config().sharing.lease.as_ref().is_some_and(|lease| !lease.is_current()) {
            return;
        }
        let read_until = link.progress().map_or_else(Instant::now, |progress| progress.confirmed());
        let mut heard = self.heard.lock();
        self.found.follow(since, heard.iter());
        let silent = heard.take_silent(read_until);
        drop(heard);
        for (id, write) in silent.into_iter().filter(|_| !planted(PlantedBug::AnnouncementNeverExpires)) {
            // A user who may only read would keep the repair in its queue for ever.
            if !link.is_refused() {
                repair(engine, id, &write.targets, !write.may_be_closed);
            } else if !write.may_be_closed {
                repair::report(engine, &write.targets);
            }
        }
    }
}

impl NoticeListener for Announcements {
    fn receive(&self, engine: &Engine, what: &CacheInvalidation) {
        match Notice::read(what) {
            Some(Notice::Open { id, lease, target }) if !self.is_own(id) => {
                self.heard.lock().open(id, target, engine.now(), lease);
                self.activity.notify(1);
            }
            Some(Notice::Close { id }) => {
                self.heard.lock().close(id);
                self.found.remove(id);
            }
            _ => {}
        }
    }

    /// A close may be among them. The table stays, because its writes may commit after the flush.
    fn record_lost_messages(&self) {
        self.heard.lock().record_lost_messages();
    }
}

/// Less than one [`INTERVAL`].
pub(super) fn random_pause() -> Duration {
    Duration::from_nanos(random_number() % nanos(INTERVAL))
}
