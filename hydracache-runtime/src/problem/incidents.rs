//! The rule for problems that a passing incident can cause, such as a pause of the source. Such a problem
//! needs repeated evidence, and is withdrawn when its function is healthy again.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

use super::{ProblemKind, Problems};
use crate::base::sync::PlainMutex;
use crate::base::time::clock::{Tick, nanos};

/// A function has recovered when a load succeeds that began this long after the last case. Earlier loads
/// prove nothing: a call that has timed out, for example, goes on to load its value.
pub(crate) const QUIET: u64 = nanos(Duration::from_mins(3));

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
            // Their detectors have seen a repetition: a second failure or timeout, or a queue.
            Self::UnsharedError | Self::KeptFromTierByTimeout | Self::ExtraLoads => Some(1),
            // One case proves that two releases run, but a deployment ends.
            Self::TwoBodies | Self::NotDecoded => Some(1),
            _ => None,
        }
    }
}

/// The cases of one kind since the function was last healthy.
#[derive(Debug)]
struct Incident {
    kind: ProblemKind,
    cases: u32,
    counted_at: Tick,
    /// The time of the last case, even if that was not counted.
    seen_at: Tick,
}

/// The open incidents of a function, or of the direct calls of a cache.
#[derive(Debug, Default)]
pub(crate) struct Incidents {
    /// Spares a healthy load the lock.
    is_any_open: AtomicBool,
    open: PlainMutex<Vec<Incident>>,
}

impl Incidents {
    /// Records the case of a call that ran from `began` until `now`. From the `needed` case on, it calls
    /// `list` under the lock, so that a concurrent recovery cannot miss the problem.
    pub(crate) fn record<T>(
        &self,
        (kind, needed): (ProblemKind, u32),
        (began, now): (Tick, Tick),
        list: impl FnOnce() -> Option<T>,
    ) -> Option<T> {
        let mut open = self.open.lock();
        self.is_any_open.store(true, Relaxed);
        let at = open.iter().position(|incident| incident.kind == kind).unwrap_or(open.len());
        if at == open.len() {
            open.push(Incident { kind, cases: 0, counted_at: began, seen_at: now });
        }
        let incident = &mut open[at];
        incident.seen_at = now;
        // One pause delays all running calls, so calls that overlap count once.
        if began >= incident.counted_at {
            incident.cases = incident.cases.saturating_add(1);
            incident.counted_at = now;
        }
        if incident.cases >= needed { list() } else { None }
    }

    #[inline]
    pub(crate) fn is_any_open(&self) -> bool {
        self.is_any_open.load(Relaxed)
    }

    /// Ends the incidents that a successful load disproves, and withdraws their problems.
    #[cold]
    pub(crate) fn recover(&self, load_began: Tick, problems: &Problems) {
        let mut open = self.open.lock();
        open.retain(|incident| {
            // Lost loads matter only while they keep the cache empty.
            let is_over =
                incident.kind == ProblemKind::LostLoad || load_began >= incident.seen_at.plus(QUIET);
            if is_over {
                problems.remove_kind(incident.kind);
            }
            !is_over
        });
        self.is_any_open.store(!open.is_empty(), Relaxed);
    }
}
