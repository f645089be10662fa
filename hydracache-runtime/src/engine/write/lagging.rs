//! Targets with `within`: they become pending after their write, and are invalidated together.
//!
//! They leave at the multiples of their period in wall time. So all replicas send at the same moments, and a
//! list is loaded once for all of them. The clock of the cache measures the wait until then.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Wake, Waker};
use std::time::SystemTime;

use foldhash::HashSet;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::platform::{IN_BROWSER, wall_clock};
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::{Tick, nanos};
use crate::base::time::timer::Alarm;
use crate::engine::cleanup::sweeper;
use crate::engine::{Engine, Target, Write, Writes};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;

/// With more pending targets in one cache, all are sent early.
const MAX_PENDING: usize = 10_000;

/// The pending targets of one cache.
#[derive(Debug, Default)]
pub(super) struct LaggingTargets {
    /// Spares the sweeper the lock.
    has_any: AtomicBool,
    state: PlainMutex<State>,
}

#[derive(Debug, Default)]
struct State {
    batches: BTreeMap<Period, Batch>,
    /// The number of targets in all batches.
    count: usize,
}

/// One period of one length.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Period {
    /// In nanoseconds.
    length: u64,
    number: u64,
    /// The batch is for writes in doubt, which may commit until then.
    is_repeat: bool,
}

#[derive(Debug, Default)]
struct Batch {
    due: Tick,
    targets: HashSet<CacheInvalidation>,
    alarm: Option<Alarm>,
}

/// The targets that [`LaggingTargets::take_all`] returns.
#[derive(Default)]
pub(super) struct Taken {
    pub(super) pending: Vec<CacheInvalidation>,
    pub(super) repeats: Vec<CacheInvalidation>,
}

impl LaggingTargets {
    /// Makes a target pending until the end of a period of `within` nanoseconds: the current one, or with a
    /// `delay`, the one that runs that much later. Returns whether too many are pending.
    pub(super) fn add(&self, engine: &Engine, what: CacheInvalidation, within: u64, delay: u64) -> bool {
        let now = engine.now();
        let time = if engine.config.system_clock.is_some() { unix_time() } else { nanos(now.on_clock()) };
        let period =
            Period { length: within, number: time.saturating_add(delay) / within, is_repeat: delay != 0 };
        let due = now.plus((period.number + 1).saturating_mul(within).saturating_sub(time));
        let mut state = self.state.lock();
        let batch = state.batches.entry(period).or_default();
        let is_new = batch.targets.is_empty();
        batch.due =
            if planted(PlantedBug::LaterWritePostpones) { now.plus(within) } else { batch.due.min(due) };
        state.count += usize::from(batch.targets.insert(what));
        self.has_any.store(true, Ordering::Release);
        let is_full = state.count > MAX_PENDING;
        // The clock of a test may wake at once.
        drop(state);
        if is_new {
            let waker = Waker::from(Arc::new(AtEndOfPeriod(Weak::clone(&engine.this))));
            let alarm = engine.config.clock.wake_at(due.on_clock(), waker);
            if let Some(batch) = self.state.lock().batches.get_mut(&period) {
                batch.alarm.get_or_insert(alarm);
            }
        }
        is_full
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        !self.has_any.load(Ordering::Acquire)
    }

    /// Removes the targets whose period has ended, and returns each once.
    pub(super) fn take_due(&self, now: Tick) -> Vec<CacheInvalidation> {
        let due = self.take(|batch| batch.due <= now).into_iter().flat_map(|(_, batch)| batch.targets);
        Vec::from_iter(due.collect::<HashSet<_>>())
    }

    pub(super) fn take_all(&self) -> Taken {
        let mut taken = Taken::default();
        for (period, batch) in self.take(|_| true) {
            if period.is_repeat { &mut taken.repeats } else { &mut taken.pending }.extend(batch.targets);
        }
        taken
    }

    /// The caller drops the alarms, because that runs code of the clock.
    fn take(&self, is_wanted: impl Fn(&Batch) -> bool) -> Vec<(Period, Batch)> {
        let mut state = self.state.lock();
        let taken: Vec<_> = state.batches.extract_if(.., |_, batch| is_wanted(batch)).collect();
        state.count -= taken.iter().map(|(_, batch)| batch.targets.len()).sum::<usize>();
        self.has_any.store(state.count > 0, Ordering::Release);
        taken
    }

    pub(super) fn some(&self, at_most: usize) -> Vec<CacheInvalidation> {
        self.state.lock().batches.values().flat_map(|batch| &batch.targets).take(at_most).cloned().collect()
    }

    /// Whether a pending target is going to invalidate an entry.
    pub(super) fn reach(&self, key: &str, entry: &Entry) -> bool {
        let mut writes = Writes::NONE;
        writes.add(&Write::begin(self.some(usize::MAX).iter().flat_map(Target::all_of)));
        writes.reach_entry(key.into(), entry)
    }
}

fn unix_time() -> u64 {
    nanos(wall_clock().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default())
}

struct AtEndOfPeriod(Weak<Engine>);

impl Wake for AtEndOfPeriod {
    fn wake(self: Arc<Self>) {
        let Some(engine) = self.0.upgrade() else { return };
        // The timer thread must not wait for a disk. With the clock of a test, the targets are invalidated
        // when the clock has advanced.
        if engine.config.system_clock.is_some() && !IN_BROWSER {
            sweeper::wake();
        } else {
            engine.delayer().send_due();
        }
    }
}
