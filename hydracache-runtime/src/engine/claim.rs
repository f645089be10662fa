//! A claim: one run of a loader.
//!
//! Most loads stay alone. So a claim gets a [`Flight`] only when a second caller wants its key.

use std::any::TypeId;
use std::fmt;
use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;

use once_cell::race::OnceBox;

use super::{Engine, EntrySettings};
use crate::entry::Entry;
use crate::entry::load_policy::LoadPolicy;
use crate::event::{Count, Counters, Obstacle};
use crate::flights::{Dismissal, Flight};
use crate::key::StoreKey;
use crate::memory::Noted;
use crate::nested::{Reads, Recursions};
use crate::sync::{Arc, AtomicBool, Ordering, PlainMutex};
use crate::tag::Cells;
use crate::time::clock::Tick;
use crate::validity::ReadStamp;

/// A key that a call must load.
#[derive(Debug)]
pub(crate) struct Missing {
    pub(crate) engine: Arc<Engine>,
    /// Those of the function that loads. `None` for a load without one.
    pub(crate) counters: Option<Arc<Counters>>,
    pub(crate) key: StoreKey,
    /// The version of the key before a look-up that found nothing. While it lasts, the store is not asked
    /// again.
    pub(crate) absent_since: Option<Noted>,
}

/// One run of a loader. A call that missed creates it, but it begins only if that call becomes the leader.
pub(crate) struct Claim {
    /// This and the next three are those of [`Missing`].
    pub(crate) engine: Arc<Engine>,
    pub(crate) counters: Option<Arc<Counters>>,
    pub(crate) key: StoreKey,
    pub(super) absent_since: Option<Noted>,
    /// The namespace and the tags that are known before the value.
    pub(crate) cells: Cells,
    pub(crate) settings: EntrySettings,
    pub(crate) policy: LoadPolicy,
    pub(super) type_id: TypeId,
    /// Asks the owner of the key before it loads.
    pub(super) asks_owner: bool,
    /// Taken before the loader runs.
    pub(crate) read_stamp: ReadStamp,
    /// The epoch of the key at the start. See [`Flights`](crate::flights::Flights).
    pub(super) epoch: u64,
    /// Other loads of the key were running when this one began. Its waiters take their value if they end
    /// first.
    pub(crate) has_rivals: bool,
    /// Started because another load of the key takes too long.
    pub(crate) is_hedge: bool,
    /// Its loader got a value that may not be committed. See `own_write.rs`.
    pub(super) is_tentative: std::sync::atomic::AtomicBool,
    /// Created under the lock of the key.
    pub(super) flight: OnceBox<Flight>,
    /// Set when the load no longer has a caller.
    pub(super) dismissal: OnceLock<Arc<Dismissal>>,
    /// In a bulk load of several keys: the id of its first claim. Otherwise [`SINGLE`].
    pub(super) bulk_load: AtomicU64,
    /// The loader waits for a connection. See [`queue`](super::queue).
    pub(super) is_queued: AtomicBool,
    /// The loads that the loader waits for. See [`deadlock`](super::deadlock).
    pub(super) waits_for: PlainMutex<Vec<Arc<Claim>>>,
    /// This and the next exist only for nested calls.
    pub(super) reads: OnceLock<Arc<Reads>>,
    pub(super) recursions: OnceBox<Recursions<Arc<Entry>>>,
}

/// The value of [`Claim::bulk_load`] for a load of a single key.
const SINGLE: u64 = u64::MAX;

impl Claim {
    /// A claim for values of type `T`. It takes the read stamp.
    #[inline]
    pub(crate) fn new<T: 'static>(
        missing: Missing,
        cells: Cells,
        settings: EntrySettings,
        policy: &LoadPolicy,
        asks_owner: bool,
    ) -> Arc<Self> {
        let Missing { engine, counters, key, absent_since } = missing;
        Arc::new(Self {
            read_stamp: engine.read_stamp(),
            engine,
            counters,
            key,
            absent_since,
            cells,
            settings,
            policy: *policy,
            type_id: TypeId::of::<T>(),
            asks_owner,
            epoch: 0,
            has_rivals: false,
            is_hedge: false,
            is_tentative: false.into(),
            flight: OnceBox::new(),
            dismissal: OnceLock::new(),
            bulk_load: AtomicU64::new(SINGLE),
            is_queued: AtomicBool::new(false),
            waits_for: PlainMutex::default(),
            reads: OnceLock::new(),
            recursions: OnceBox::new(),
        })
    }

    /// Unique in this process. Later loads have higher numbers.
    pub(crate) fn id(&self) -> u64 {
        self.read_stamp.reading
    }

    /// When the load timeout expires. [`Tick::NEVER`] without one.
    pub(crate) fn deadline(&self) -> Tick {
        match self.policy.load_timeout {
            0 => Tick::NEVER,
            timeout => self.read_stamp.at.plus(timeout),
        }
    }

    #[inline]
    pub(crate) fn count(&self, count: Count) {
        self.engine.count(self.counters.as_ref(), count);
    }

    /// Whether nothing was stored since the look-up found nothing. Call it under the lock of the key.
    #[inline]
    pub(super) fn is_still_absent(&self) -> bool {
        self.absent_since.is_some_and(|noted| self.engine.memory.is_unchanged(noted))
    }

    /// The flight, for a caller that has joined the load.
    pub(crate) fn flight(&self) -> &Flight {
        self.flight.get_or_init(|| Box::new(Flight::new()))
    }

    /// Makes the waiters look at the load again. Call it after the news can be seen.
    pub(super) fn wake_waiters(&self) {
        // Pairs with the fence in `Flight::result_or_wait`.
        std::sync::atomic::fence(Ordering::SeqCst);
        if let Some(flight) = self.flight.get() {
            flight.wake();
        }
    }

    /// The id of the loader that serves the claim: in a bulk load of several keys that of its first claim.
    pub(super) fn loader(&self) -> u64 {
        match self.bulk_load.load(Ordering::Relaxed) {
            SINGLE => self.id(),
            first => first,
        }
    }

    pub(super) fn is_in_bulk_load(&self) -> bool {
        self.bulk_load.load(Ordering::Relaxed) != SINGLE
    }
}

impl fmt::Debug for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Claim")
            .field("key", &self.key.as_str())
            .field("read_stamp", &self.read_stamp)
            .finish_non_exhaustive()
    }
}

impl Claim {
    /// See [`Engine::report_obstacle`].
    pub(crate) fn report_obstacle(&self, obstacle: Obstacle, why: &dyn std::fmt::Display) {
        self.engine.report_obstacle(self.counters.as_ref(), self.cells.namespace_name(), obstacle, why);
    }
}
