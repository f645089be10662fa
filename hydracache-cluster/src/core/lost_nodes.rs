//! Rule 11: a node that goes without having left may take invalidations with it, so all caches are flushed.
//!
//! Each member works out from the log whether a flush is owed, so a new leader knows it too. The flush is an
//! ordinary entry.

use std::collections::VecDeque;
use std::time::Duration;

use super::invalidations::Invalidations;
use crate::fault_injection::{PlantedBug, planted};
use crate::registry::{Moved, Turnover};

/// The shortest time between two such flushes, so that a crash loop does not keep the caches empty.
const PAUSE: Duration = Duration::from_mins(1);

/// How many nodes are remembered after they have gone.
const REMEMBERED: usize = 256;

#[derive(Debug, Default)]
pub(super) struct LostNodes {
    /// Each with whether a node of another name has joined since.
    gone: VecDeque<(Turnover, bool)>,
    /// Set if a flush is owed: how many of the entries that are applied next come too early to be it.
    owed: Option<usize>,
    flushed_at: Option<Duration>,
    /// The term in which this member has proposed it.
    proposed_in: Option<u64>,
}

impl LostNodes {
    pub(super) fn record(&mut self, turnover: Turnover, after: usize) {
        let is_loss = match turnover.how {
            Moved::Joined => self.replaces_evicted(&turnover),
            Moved::TookOver => true,
            how @ (Moved::Left | Moved::Evicted) => {
                self.gone.truncate(REMEMBERED - 1);
                self.gone.push_front((turnover, false));
                how == Moved::Evicted
            }
        };
        if is_loss && !planted(PlantedBug::LostNodeKeepsValues) {
            self.owed = Some(after);
        }
    }

    /// A node that is cut off goes on writing after its eviction, until it is replaced. If the same process
    /// comes back, it delivers those invalidations itself.
    fn replaces_evicted(&mut self, new: &Turnover) -> bool {
        let namesake = self.gone.iter().position(|(old, _)| old.node_id == new.node_id);
        if let Some((old, _)) = namesake.and_then(|at| self.gone.remove(at)) {
            return old.how == Moved::Evicted && old.process != new.process;
        }
        let vacant =
            self.gone.iter_mut().find(|(old, has_successor)| old.how == Moved::Evicted && !has_successor);
        vacant.map(|(_, has_successor)| *has_successor = true).is_some()
    }

    /// Any flush after the loss will do.
    pub(super) fn applied(&mut self, entries: &[Invalidations], now: Duration) {
        let Some(too_early) = self.owed.take() else { return };
        if entries[too_early..].contains(&Invalidations::Everything) {
            (self.flushed_at, self.proposed_in) = (Some(now), None);
        } else {
            self.owed = Some(0);
            self.proposed_in.take_if(|_| entries.contains(&Invalidations::Everything));
        }
    }

    /// For the leader of `term`. `propose` returns whether it has appended a flush.
    pub(super) fn flush_if_due(&mut self, term: u64, now: Duration, propose: impl FnOnce() -> bool) {
        let is_due = self.owed.is_some() && self.flushed_at.is_none_or(|at| now >= at + PAUSE);
        if is_due && self.proposed_in != Some(term) && propose() {
            self.proposed_in = Some(term);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::Moved::{Evicted, Joined, Left, TookOver};
    use crate::registry::ProcessId;

    /// The seconds of the flushes. Each event has its second, its node and its process.
    fn flushes(events: &[(u64, Moved, &str, u128)]) -> Vec<u64> {
        let mut lost = LostNodes::default();
        let flushes_at = |second: &u64| {
            let (now, mut entries) = (Duration::from_secs(*second), Vec::new());
            for &(_, how, node, process) in events.iter().filter(|event| event.0 == *second) {
                lost.record(Turnover { node_id: node.to_owned(), process: ProcessId(process), how }, 0);
            }
            lost.flush_if_due(1, now, || {
                entries.push(Invalidations::Everything);
                true
            });
            lost.applied(&entries, now);
            !entries.is_empty()
        };
        (0..400).filter(flushes_at).collect()
    }

    #[test]
    fn a_crash_loop_causes_one_flush_a_minute_and_its_last_crash_is_covered() {
        let crashes: Vec<_> = (0..10).map(|crash| (10 * crash, TookOver, "a", crash.into())).collect();
        assert_eq!(flushes(&crashes), [0, 60, 120]);
    }

    #[test]
    fn the_successor_of_an_evicted_node_causes_a_flush_but_its_return_does_not() {
        let evicted = (0, Evicted, "a", 1);
        assert_eq!(flushes(&[evicted, (100, Joined, "a", 1)]), [0]);
        assert_eq!(flushes(&[evicted, (100, Joined, "a", 2)]), [0, 100]);
        assert_eq!(flushes(&[evicted, (100, Joined, "b", 2), (200, Joined, "c", 3)]), [0, 100]);
        assert_eq!(flushes(&[evicted, (100, Left, "b", 2), (101, Joined, "b", 3)]), [0]);
    }

    #[test]
    fn a_flush_just_before_the_loss_does_not_count() {
        let mut lost = LostNodes::default();
        lost.record(Turnover { node_id: "a".to_owned(), process: ProcessId(1), how: Evicted }, 1);
        lost.applied(&[Invalidations::Everything], Duration::ZERO);
        assert_eq!(lost.owed, Some(0));
    }
}
