//! [`Places`]: how many loads may run behind a gate, and which call is next.

use std::collections::{BTreeMap, BTreeSet};
use std::task::Waker;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::time::clock::Tick;

/// The limit is counted in halves of a place. Whole places would close the gate before a slower source has
/// become usual.
const HALVES: u64 = 2;

/// Calls are known by their ids, which rise with time.
#[derive(Debug, Default)]
pub(super) struct Places {
    /// Includes the places of the `chosen` calls.
    taken: u64,
    /// In halves of a place. `None` until a load ends late.
    limit: Option<u64>,
    queue: BTreeMap<u64, Waker>,
    /// The waiters that were given a place, and have not fetched it yet.
    chosen: BTreeSet<u64>,
    is_turn_of_newest: bool,
    last_end: Option<Tick>,
    has_given_up: bool,
}

impl Places {
    pub(super) fn taken(&self) -> u64 {
        self.taken
    }

    pub(super) fn waiting(&self) -> usize {
        self.queue.len()
    }

    /// Gives the call a place, if it was chosen or one is free. In both cases it is not in the queue.
    pub(super) fn take(&mut self, call: u64) -> bool {
        if self.chosen.remove(&call) {
            return true;
        }
        let is_free = self.has_free_place();
        self.taken += u64::from(is_free);
        is_free
    }

    fn has_free_place(&self) -> bool {
        self.has_given_up || self.limit.is_none_or(|limit| self.taken * HALVES < limit)
    }

    /// Returns the former waker of the call, which must not be dropped under the lock.
    pub(super) fn enqueue(&mut self, call: u64, waker: Waker) -> Option<Waker> {
        self.queue.insert(call, waker)
    }

    /// Takes the call out of the queue, and frees a place that it has not fetched. Returns its waker.
    pub(super) fn dequeue(&mut self, call: u64) -> Option<Waker> {
        self.taken -= u64::from(self.chosen.remove(&call));
        self.queue.remove(&call)
    }

    /// Lets all calls pass if no load has ended in the last `stall` nanoseconds of a wait. That lasts until
    /// the gate is idle, because waiters that hold all connections would do so again as soon as it closed.
    pub(super) fn give_up_if_stalled(&mut self, stall: u64, waits_since: Tick, now: Tick) {
        let quiet_since = self.last_end.map_or(waits_since, |end| end.max(waits_since));
        self.has_given_up |= now.nanos_since(quiet_since) >= stall && !planted(PlantedBug::GateNeverGivesUp);
    }

    /// Adapts the limit to a load that has ended, and still has its place. At least `fewest` places remain.
    pub(super) fn record_end(&mut self, is_late: bool, now: Tick, fewest: u64) {
        self.last_end = Some(now);
        if is_late && !planted(PlantedBug::GateNeverCloses) {
            let used = self.limit.unwrap_or(u64::MAX).min(self.taken * HALVES);
            self.limit = Some((used - 1).max(fewest.saturating_mul(HALVES)));
        } else if let Some(limit) = &mut self.limit {
            *limit = limit.saturating_add(1);
        }
    }

    pub(super) fn free(&mut self) {
        self.taken -= 1;
    }

    /// Gives the free places to the oldest and the newest waiter in turn, and returns their wakers. The
    /// oldest alone would all be about to time out, and the newest alone would starve a reader that a write
    /// waits for.
    pub(super) fn hand_out(&mut self) -> Vec<Waker> {
        let mut wakers = Vec::new();
        while self.has_free_place()
            && let Some((call, waker)) = self.next_waiter()
        {
            self.is_turn_of_newest = !self.is_turn_of_newest;
            self.taken += 1;
            self.chosen.insert(call);
            wakers.push(waker);
        }
        // An idle gate forgets its limit. Nobody waits then, because the limit is at least one place.
        if self.taken == 0 {
            *self = Self::default();
        }
        wakers
    }

    fn next_waiter(&mut self) -> Option<(u64, Waker)> {
        if self.is_turn_of_newest { self.queue.pop_last() } else { self.queue.pop_first() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FEWEST: u64 = 2;

    fn at(nanos: u64) -> Tick {
        Tick::from_raw(1_000 + nanos)
    }

    fn end(places: &mut Places, is_late: bool) {
        places.record_end(is_late, at(0), FEWEST);
        places.free();
    }

    /// Takes all free places, and returns how many are taken then.
    fn fill(places: &mut Places) -> u64 {
        while places.take(0) {}
        places.taken()
    }

    /// Both of its places are taken.
    fn closed() -> Places {
        let mut places = Places::default();
        assert!(places.take(0));
        end(&mut places, true);
        assert_eq!(fill(&mut places), FEWEST);
        places
    }

    #[test]
    fn late_ends_remove_half_a_place_and_timely_ends_add_one() {
        let mut places = Places::default();
        assert!((0..6).all(|call| places.take(call)));
        let ends = [true; 10].into_iter().chain([false; 4]);
        let taken = ends.map(|is_late| {
            end(&mut places, is_late);
            fill(&mut places)
        });
        assert_eq!(taken.collect::<Vec<_>>(), [6, 5, 5, 4, 4, 3, 3, 2, 2, 2, 3, 3, 4, 4]);
    }

    #[test]
    fn the_oldest_and_the_newest_waiter_take_turns() {
        let mut places = closed();
        for call in 1..=4 {
            places.enqueue(call, Waker::noop().clone());
        }
        for call in [1, 4, 2, 3] {
            end(&mut places, true);
            assert_eq!(places.hand_out().len(), 1);
            assert!(!places.take(9) && places.take(call), "{call}");
        }
    }

    #[test]
    fn a_chosen_call_that_leaves_hands_its_place_on() {
        let mut places = closed();
        for call in 1..=2 {
            places.enqueue(call, Waker::noop().clone());
        }
        end(&mut places, true);
        places.hand_out();
        places.dequeue(1);
        assert_eq!(places.hand_out().len(), 1);
        assert!(places.take(2));
    }

    #[test]
    fn a_stall_counts_from_the_wait_or_the_last_end_and_opens_the_gate_until_it_is_idle() {
        let mut places = closed();
        places.give_up_if_stalled(100, at(50), at(149));
        places.record_end(true, at(140), FEWEST);
        places.give_up_if_stalled(100, at(50), at(239));
        assert!(!places.take(1));
        places.give_up_if_stalled(100, at(50), at(240));
        end(&mut places, true);
        assert!((1..=9).all(|call| places.take(call)));

        (0..10).for_each(|_| end(&mut places, true));
        places.hand_out();
        assert_eq!((places.limit, places.has_given_up), (None, false));
    }
}
