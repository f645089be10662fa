//! Leases: until when a copy in memory may be used without asking the tier.
//!
//! A tier reports changed markers, but a report can be late or lost. So a copy is used only while a lease
//! lasts. The tier renews the lease with each proof that all reports up to some moment have arrived.
//! Each renewal also samples some markers, and an unreported change invalidates all copies.

use std::fmt;
use std::sync::Weak;
use std::time::Duration;

use super::ListLease;
use crate::base::sync::standby::Standby;
use crate::base::sync::{Arc, AtomicU64, Ordering, PlainMutex};
use crate::base::time::clock::{Clock, Tick, nanos};

type Report = dyn Fn(Option<&str>) + Send + Sync;

/// The copies in the memory of a cache, as its tier sees them.
///
/// The tier reports every change of a marker that it has returned together with a lease.
#[derive(Clone)]
pub struct NearCopies {
    clock: Arc<dyn Clock>,
    length: Duration,
    report: Arc<Report>,
    /// Empty if the tier has no cache, as in its own tests.
    flush_markers: Vec<String>,
    /// The ends of the leases that may still be in use.
    leases: Arc<PlainMutex<Vec<Weak<AtomicU64>>>>,
    standby: Weak<Standby>,
    pub(crate) list_lease: ListLease,
}

impl NearCopies {
    /// `report` invalidates what depends on a marker; `None` stands for everything.
    pub(crate) fn new(clock: Arc<dyn Clock>, length: Duration, report: Arc<Report>) -> Self {
        Self {
            clock,
            length,
            report,
            flush_markers: Vec::new(),
            leases: Arc::default(),
            standby: Weak::new(),
            list_lease: ListLease::default(),
        }
    }

    pub(crate) fn with_flush_markers(self, flush_markers: Vec<String>) -> Self {
        Self { flush_markers, ..self }
    }

    pub(crate) fn with_standby(self, standby: &Arc<Standby>) -> Self {
        Self { standby: Arc::downgrade(standby), ..self }
    }

    /// See [`Standby::afterwards`].
    #[cfg(feature = "disk")]
    pub(crate) fn after_standby(&self, start: impl FnOnce() + Send + 'static) {
        match self.standby.upgrade() {
            Some(standby) => standby.afterwards(start),
            None => start(),
        }
    }

    #[cfg(feature = "disk")]
    pub(crate) fn clock(&self) -> &Arc<dyn Clock> {
        &self.clock
    }

    /// The time on the clock of the cache.
    pub(crate) fn now(&self) -> Tick {
        Tick::of(&*self.clock)
    }

    pub(crate) fn end_standby(&self) {
        if let Some(standby) = self.standby.upgrade() {
            standby.end();
        }
    }

    /// A new lease. It is expired until it is renewed. Start a new one with each connection: changes between
    /// two connections are not reported.
    pub fn lease(&self) -> NearLease {
        let until = Arc::new(AtomicU64::new(0));
        let mut leases = self.leases.lock();
        leases.retain(|lease| lease.strong_count() > 0);
        leases.push(Arc::downgrade(&until));
        NearLease {
            until,
            clock: Arc::clone(&self.clock),
            length: self.length,
            list_lease: self.list_lease.clone(),
        }
    }

    /// Whether copies may be in use under another lease than this one.
    pub(crate) fn has_lease_besides(&self, lease: Option<&NearLease>) -> bool {
        let all: Vec<_> = self.leases.lock().iter().filter_map(Weak::upgrade).map(LeaseEnd).collect();
        let own = lease.map(NearLease::end);
        let now = Tick::of(&*self.clock);
        all.iter().any(|end| own.as_ref() != Some(end) && now < end.now())
    }

    /// How long a lease lasts after its renewal. Renew it several times in this period.
    pub fn lease_length(&self) -> Duration {
        self.length
    }

    /// Invalidates the copies that depend on this marker. When it returns, no read uses them any more.
    pub fn changed(&self, marker: &str) {
        (self.report)(Some(marker));
    }

    /// Invalidates all copies.
    pub fn all_changed(&self) {
        (self.report)(None);
    }

    /// The markers that a flush of the cache changes. A tier that has lost changes makes up for them with
    /// these.
    #[doc(hidden)]
    pub fn flush_markers(&self) -> &[String] {
        &self.flush_markers
    }
}

impl fmt::Debug for NearCopies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NearCopies").field("lease_length", &self.length).finish_non_exhaustive()
    }
}

/// Allows a cache to use copies in its memory without asking the tier. Clones are the same lease.
#[derive(Clone)]
pub struct NearLease {
    until: Arc<AtomicU64>,
    clock: Arc<dyn Clock>,
    length: Duration,
    list_lease: ListLease,
}

impl NearLease {
    /// Begins a renewal. Call it before you ask the server for a proof that it is connected.
    pub fn renewal(&self) -> Renewal {
        Renewal { until: Tick::of(&*self.clock).plus(nanos(self.length)), lease: self.clone() }
    }

    #[cfg(feature = "disk")]
    pub(crate) fn is_valid(&self) -> bool {
        Tick::of(&*self.clock).raw() < self.until.load(Ordering::Acquire)
    }

    /// The part that each entry in memory keeps.
    pub(crate) fn end(&self) -> LeaseEnd {
        LeaseEnd(Arc::clone(&self.until))
    }

    /// Whether both are the same lease.
    pub(crate) fn is(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.until, &other.until)
    }
}

impl fmt::Debug for NearLease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NearLease")
            .field("until", &self.until.load(Ordering::Relaxed))
            .finish_non_exhaustive()
    }
}

/// A renewal that is not confirmed yet. Dropping it changes nothing.
#[derive(Debug)]
#[must_use = "the lease is renewed by `confirm`"]
pub struct Renewal {
    lease: NearLease,
    until: Tick,
}

impl Renewal {
    /// Renews the lease. Call it when the server has answered and all changes that it reported before that
    /// answer were passed to [`NearCopies::changed`]. The lease counts from the start of the renewal.
    pub fn confirm(self) {
        // After a freeze, a copy may be the target of a write that nobody has repaired yet.
        if self.lease.list_lease.has_expired() {
            return;
        }
        // With `Release`, a hit that sees the later end also sees the invalidations that were reported
        // before. The maximum keeps a slow renewal from shortening the lease.
        self.lease.until.fetch_max(self.until.raw(), Ordering::Release);
    }
}

/// How long the copy of a value in memory may be used.
#[derive(Debug, Clone, Default)]
pub(crate) enum CopyUse {
    /// For the length of one lease, because the tier does not answer or reports no changes.
    #[default]
    Once,
    /// As long as the tier reports changes of all its markers.
    Leased(NearLease),
    /// Not until a lease begins: the tier answers, but does not report changes of all its markers yet.
    NotYet,
}

impl CopyUse {
    /// For a copy whose markers were read under this lease.
    pub(crate) fn under(lease: Option<NearLease>) -> Self {
        lease.map_or(Self::Once, Self::Leased)
    }

    /// For a copy with additional markers, which a second read has returned under the lease `other`.
    ///
    /// The use stays only if both reads had the same lease, or both had none. Otherwise no single lease
    /// covers all markers.
    pub(crate) fn and(self, other: Option<&NearLease>) -> Self {
        match (self, other) {
            (Self::Leased(lease), Some(other)) if lease.is(other) => Self::Leased(lease),
            (Self::Once, None) => Self::Once,
            _ => Self::NotYet,
        }
    }
}

/// The end of a lease, which moves with each renewal.
#[derive(Debug, Clone)]
pub(crate) struct LeaseEnd(Arc<AtomicU64>);

impl LeaseEnd {
    /// The end as it is now. It only moves forward.
    pub(crate) fn now(&self) -> Tick {
        Tick::from_raw(self.0.load(Ordering::Acquire))
    }
}

impl PartialEq for LeaseEnd {
    /// Whether both belong to the same lease.
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}
