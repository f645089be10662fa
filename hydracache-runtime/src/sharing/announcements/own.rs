//! [`OwnWrites`]: the open writes of this cache, and the tags that tell other processes of them.
//!
//! Tags are queued under the lock of the table. So a renewal never follows the close of its write.

use std::time::Duration;

use foldhash::HashMap;

use super::format::{Notice, OpenTarget};
use super::targets::{Targets, announceable};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::fork::process_id;
use crate::engine::{Delayed, Engine, Reach};
use crate::invalidation::CacheInvalidation;
use crate::lease::random_number;

/// Where the tags go. Returns the number of their last message, or `None` if nothing may be opened now.
pub(super) type Outlet<'a> = &'a dyn Fn(Vec<CacheInvalidation>) -> Option<u64>;

#[derive(Debug)]
pub(super) struct OwnWrites {
    lease: Duration,
    /// A tier stores all targets of a write in one record, and a bus carries each in a tag.
    is_on_tier: bool,
    first_id: u64,
    begun: u64,
    open: HashMap<u64, OwnWrite>,
    /// The id of the one announcement for all invalidations that wait for a timer.
    delayed: Option<u64>,
}

#[derive(Debug, Default)]
struct OwnWrite {
    targets: Targets,
    /// Its targets with `within`, which travel in the announcement of the delayed ones.
    lagging: Targets,
    /// The number of the last message with a new target. `None` until others can know of the write.
    message: Option<u64>,
}

impl OwnWrites {
    pub(super) fn new(lease: Duration, is_on_tier: bool) -> Self {
        Self {
            lease,
            is_on_tier,
            first_id: random_number(),
            begun: 0,
            open: HashMap::default(),
            delayed: None,
        }
    }

    /// The child of a `fork` inherits the table, and must not repeat the ids of its parent.
    fn first_id(&self) -> u64 {
        self.first_id.wrapping_add(u64::from(process_id()) << 40)
    }

    pub(super) fn is_own(&self, id: u64) -> bool {
        id.wrapping_sub(self.first_id()) < self.begun
    }

    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    pub(super) fn targets_of(&self, id: u64) -> Option<&[OpenTarget]> {
        Some(self.open.get(&id)?.targets.all())
    }

    pub(super) fn message_of(&self, id: u64) -> Option<u64> {
        self.open.get(&id)?.message
    }

    pub(super) fn begin(&mut self) -> u64 {
        let id = self.first_id().wrapping_add(self.begun);
        self.begun += 1;
        self.open.insert(id, OwnWrite::default());
        id
    }

    pub(super) fn add(&mut self, id: u64, what: CacheInvalidation, reach: Reach) {
        self.open.entry(id).or_default().targets.add(what, reach);
    }

    pub(super) fn add_lagging(&mut self, id: u64, what: CacheInvalidation) {
        self.open.entry(id).or_default().lagging.add_first_segment(&what);
        self.add_delayed(what, Delayed::Lagging);
    }

    pub(super) fn add_delayed(&mut self, what: CacheInvalidation, why: Delayed) {
        let id = self.delayed.unwrap_or_else(|| self.begin());
        self.delayed = Some(id);
        add_delayed(&mut self.open.entry(id).or_default().targets, what, why);
    }

    /// Sends the new targets of a write, and those of the delayed invalidations.
    pub(super) fn send(&mut self, id: Option<u64>, outlet: Outlet<'_>) {
        let ids = self.delayed.into_iter().chain(id);
        let tags: Vec<_> = ids.clone().flat_map(|id| self.opens(id, Targets::unsent)).collect();
        if !tags.is_empty()
            && let Some(message) = outlet(tags)
        {
            ids.for_each(|id| self.mark_sent(id, message));
        }
    }

    /// Sends all targets of all writes, because a process may have started since the last time.
    pub(super) fn renew(&mut self, outlet: Outlet<'_>) {
        let ids: Vec<_> = self.open.keys().copied().collect();
        let tags: Vec<_> = ids.iter().flat_map(|id| self.opens(*id, Targets::all)).collect();
        if !tags.is_empty()
            && let Some(message) = outlet(tags)
        {
            for id in ids {
                self.mark_sent(id, message);
            }
        }
    }

    /// Forgets a write. Returns the tag that closes it, unless nobody knows of the write.
    pub(super) fn close(&mut self, id: u64) -> Option<CacheInvalidation> {
        self.open.remove(&id)?.message.map(|_| Notice::Close { id }.write())
    }

    /// Replaces the announcement of the delayed invalidations if it names some that were sent since. Returns
    /// the id of the former one, which the caller must close.
    pub(super) fn replace_delayed(&mut self, engine: &Engine) -> Option<u64> {
        let former = self.delayed?;
        let mut targets = Targets::default();
        for target in self.open.values().flat_map(|write| write.lagging.all()) {
            targets.add_first_segment(&target.what);
        }
        for (what, why) in engine.delayer().few()? {
            add_delayed(&mut targets, announceable(engine, &what), why);
        }
        if self.targets_of(former)?.iter().all(|target| targets.all().contains(target)) {
            return None;
        }
        self.delayed = (!targets.all().is_empty()).then(|| self.begin());
        if let Some(id) = self.delayed {
            self.open.entry(id).or_default().targets = targets;
        }
        Some(former)
    }

    fn opens(&self, id: u64, part: fn(&Targets) -> &[OpenTarget]) -> Vec<CacheInvalidation> {
        let targets = self.open.get(&id).map_or_default(|write| part(&write.targets));
        if self.is_on_tier {
            return Vec::from_iter(targets.first().map(|_| Notice::without_target(id).write()));
        }
        let open =
            |target: &OpenTarget| Notice::Open { id, lease: self.lease, target: target.clone() }.write();
        targets.iter().map(open).collect()
    }

    fn mark_sent(&mut self, id: u64, message: u64) {
        if let Some(write) = self.open.get_mut(&id).filter(|write| !write.targets.unsent().is_empty()) {
            write.targets.mark_sent();
            write.message = Some(message);
        }
    }
}

fn add_delayed(targets: &mut Targets, what: CacheInvalidation, why: Delayed) {
    match why {
        Delayed::Repeat if planted(PlantedBug::WriteInDoubtIsClosed) => {}
        Delayed::Repeat => targets.add(what, Reach::Wide),
        Delayed::Lagging => targets.add_first_segment(&what),
    }
}
