//! The rule for problems that a passing incident can cause, such as a pause of the source. Such a problem
//! needs repeated evidence, and is withdrawn when its function is healthy again.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use super::{ProblemKind, Problems};
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::{Clock, Tick, nanos};

/// A problem is withdrawn after this time without a case, if a load has succeeded since the last one.
pub(crate) const QUIET: u64 = nanos(Duration::from_mins(3));

/// Cases that are further apart do not add up, if a load has succeeded between them.
const FORGOTTEN_AFTER: u64 = nanos(Duration::from_hours(1));

impl ProblemKind {
    /// How many cases make a problem. `None` if the kind does not depend on timing, and so stays listed.
    pub(crate) fn cases_needed(self, has_ever_loaded: impl FnOnce() -> bool) -> Option<u32> {
        match self {
            // Clients disconnect all the time.
            Self::LostLoad => Some(10),
            // A function without any successful load may never get to a second case.
            Self::WaitTimeout
            | Self::StoppedLoad
            | Self::ExpiresWhileLoading
            | Self::OversizedBatch
            | Self::Unverified => Some(if has_ever_loaded() { 2 } else { 1 }),
            // The detectors of the first three have seen a repetition: a second failure or timeout, or a
            // queue. For the others, one case proves that two releases run, but a deployment ends.
            Self::UnsharedError
            | Self::KeptFromTierByTimeout
            | Self::ExtraLoads
            | Self::TwoBodies
            | Self::NotDecoded => Some(1),
            _ => None,
        }
    }
}

/// The latest cases of one kind.
#[derive(Debug)]
struct Incident {
    kind: ProblemKind,
    cases: u32,
    counted_at: Tick,
    /// The time of the last case, even if that was not counted.
    seen_at: Tick,
    /// The longest time between two cases that were counted.
    gap: u64,
    /// A load has succeeded since the last case.
    has_recovered: bool,
    /// That of the cache in which the last case has happened.
    clock: Arc<dyn Clock>,
}

/// The incidents of a function, of the direct calls of a cache, or of the folder of a disk tier.
#[derive(Debug, Default)]
pub(crate) struct Incidents {
    /// No load has succeeded since the last case. This spares a healthy load the lock.
    is_any_open: AtomicBool,
    all: PlainMutex<Vec<Incident>>,
}

impl Incidents {
    /// Records the case of a call that `began` then, and ends now. From the `needed` case on, it calls `list`
    /// under the lock, so that a concurrent withdrawal cannot miss the problem.
    pub(crate) fn record<T>(
        &self,
        (kind, needed): (ProblemKind, u32),
        began: Tick,
        clock: &Arc<dyn Clock>,
        list: impl FnOnce() -> Option<T>,
    ) -> Option<T> {
        let now = Tick::of(&**clock);
        let mut all = self.all.lock();
        self.is_any_open.store(true, Relaxed);
        let known = all.iter().position(|incident| incident.kind == kind).map(|at| all.swap_remove(at));
        let (cases, counted_at, gap) = match known {
            // One pause delays all running calls, so calls that overlap count once.
            Some(known) if began < known.counted_at => (known.cases, known.counted_at, known.gap),
            Some(known) if !known.has_recovered || now < known.seen_at.plus(FORGOTTEN_AFTER) => {
                (known.cases.saturating_add(1), now, known.gap.max(now.nanos_since(known.seen_at)))
            }
            _ => (1, now, 0),
        };
        let clock = Arc::clone(clock);
        // A `get` of such a value is a miss, which no load follows.
        let has_recovered = kind == ProblemKind::NotDecoded;
        all.push(Incident { kind, cases, counted_at, seen_at: now, gap, has_recovered, clock });
        if cases >= needed { list() } else { None }
    }

    #[inline]
    pub(crate) fn is_any_open(&self) -> bool {
        self.is_any_open.load(Relaxed)
    }

    /// Records a successful load that `began` then.
    #[cold]
    pub(crate) fn recover(&self, began: Tick, problems: &Problems) {
        let mut all = self.all.lock();
        // Lost loads matter only while they keep the cache empty.
        all.retain(|incident| incident.kind != ProblemKind::LostLoad);
        problems.remove_kind(ProblemKind::LostLoad);
        for incident in all.iter_mut() {
            // The value of the load that has reported this stays out of the tier, for as long as it lives.
            let lasts = incident.kind == ProblemKind::KeptFromTierByTimeout && began <= incident.seen_at;
            incident.has_recovered |= !lasts;
        }
        self.is_any_open.store(all.iter().any(|incident| !incident.has_recovered), Relaxed);
    }

    /// Withdraws the problems that are over. Call it before they are read: a function with a long time to
    /// live may not load for hours.
    pub(crate) fn withdraw(&self, problems: &Problems) {
        for incident in self.all.lock().iter().filter(|incident| incident.has_recovered) {
            // A mistake that shows only every ten minutes must stay listed between its cases.
            let quiet = QUIET.max(incident.gap.min(FORGOTTEN_AFTER) * 2);
            if Tick::of(&*incident.clock) >= incident.seen_at.plus(quiet) {
                problems.remove_kind(incident.kind);
            }
        }
    }
}
