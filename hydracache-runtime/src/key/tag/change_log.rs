//! [`ChangeLog`]: the latest tags and keys of a cache that were changed.
//!
//! Any invalidation makes all entries check again. An entry with thousands of tags or dependencies would then
//! look at each of them. With the log it looks only at the changes since its last check.
//!
//! The log only ever spares a check. In any doubt the reader checks everything, as it would without it.

use foldhash::HashSet;
use once_cell::race::OnceBox;
use xxhash_rust::xxh3::xxh3_64;

use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{AtomicU64, Ordering};

/// How many changes are kept. Few in a model, so that they are overwritten.
const KEPT: usize = if cfg!(hydracache_shuttle) { 2 } else { 256 };

/// A slot has the lower half of its position, and below that the hash of the name.
const HASH_BITS: u32 = 32;

#[derive(Debug)]
pub(crate) struct ChangeLog {
    /// The position of the next change. It begins at 1.
    end: AtomicU64,
    slots: Box<[AtomicU64]>,
}

#[allow(clippy::cast_possible_truncation, reason = "a half is enough: a collision only costs a check")]
fn hash(name: &str) -> u32 {
    xxh3_64(name.as_bytes()) as u32
}

impl ChangeLog {
    pub(crate) fn new() -> Self {
        Self { end: AtomicU64::new(1), slots: (0..KEPT).map(|_| AtomicU64::new(0)).collect() }
    }

    /// Call it after a check can see the change, and before the checkpoint moves. A reader that has passed
    /// this position has then seen the change, and one that has the new checkpoint finds it here.
    pub(crate) fn add(&self, name: &str) {
        let position = self.end.fetch_add(1, Ordering::AcqRel);
        self.slot(position).store(position << HASH_BITS | u64::from(hash(name)), Ordering::Release);
    }

    /// As [`add`](Self::add), for a change of names that cannot be listed. It leaves a gap.
    pub(crate) fn add_unknown(&self) {
        self.end.fetch_add(1, Ordering::AcqRel);
    }

    /// The hash of the name at this position. `None` in a gap, and if it is overwritten or not written yet.
    #[allow(clippy::cast_possible_truncation, reason = "the hash is the lower half")]
    fn hash_at(&self, position: u64) -> Option<u32> {
        let slot = self.slot(position).load(Ordering::Acquire);
        let is_of_position = (slot ^ position << HASH_BITS) >> HASH_BITS == 0;
        (is_of_position || planted(PlantedBug::LogHasNoGaps)).then_some(slot as u32)
    }

    #[allow(clippy::cast_possible_truncation, reason = "only the lowest bits count")]
    fn slot(&self, position: u64) -> &AtomicU64 {
        &self.slots[position as usize % KEPT]
    }
}

/// What a fixed set of many names remembers of its checks.
#[derive(Debug, Default)]
pub(crate) struct CheckedNames {
    /// No change before this position of the log has broken one of them. 0 before the first check.
    until: AtomicU64,
    /// They are computed at the first check after a change, which many entries never have.
    hashes: OnceBox<HashSet<u32>>,
}

impl CheckedNames {
    /// Whether `all_hold`. That is asked only if one of the `names` may have changed since it last did.
    pub(crate) fn hold<'a, I: Iterator<Item = &'a str>>(
        &self,
        log: &ChangeLog,
        names: impl FnOnce() -> I,
        all_hold: impl FnOnce() -> bool,
    ) -> bool {
        let until = self.until.load(Ordering::Acquire);
        // The end is read before the check, which so sees all changes before it.
        let end = log.end.load(Ordering::Acquire);
        if until == end {
            return true;
        }
        let is_in_log = until != 0 && end - until <= KEPT as u64;
        let is_untouched = is_in_log && {
            let hashes = self.hashes(names);
            (until..end).all(|at| log.hash_at(at).is_some_and(|hash| !hashes.contains(&hash)))
        };
        let hold = is_untouched || all_hold();
        if hold {
            let end =
                if planted(PlantedBug::LogEndAfterCheck) { log.end.load(Ordering::Acquire) } else { end };
            self.until.fetch_max(end, Ordering::AcqRel);
        }
        hold
    }

    fn hashes<'a, I: Iterator<Item = &'a str>>(&self, names: impl FnOnce() -> I) -> &HashSet<u32> {
        self.hashes.get_or_init(|| Box::new(names().map(hash).collect()))
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    /// The number of full checks that one check takes.
    fn full_checks(checked: &CheckedNames, log: &ChangeLog, hold: bool) -> u32 {
        let count = Cell::new(0);
        let all_hold = || {
            count.set(count.get() + 1);
            hold
        };
        assert_eq!(checked.hold(log, || ["a", "b"].into_iter(), all_hold), hold);
        count.get()
    }

    #[test]
    fn only_a_change_that_may_concern_the_names_costs_a_full_check() {
        let log = ChangeLog::new();
        let checked = CheckedNames::default();
        assert_eq!(full_checks(&checked, &log, true), 1);
        for (unrelated, expected) in [(0, 0), (1, 0), (KEPT, 0), (KEPT + 1, 1)] {
            (0..unrelated).for_each(|_| log.add("other"));
            assert_eq!(full_checks(&checked, &log, true), expected, "{unrelated}");
        }
        log.add_unknown();
        assert_eq!(full_checks(&checked, &log, true), 1);
        log.add("b");
        log.add("other");
        assert_eq!([(); 2].map(|()| full_checks(&checked, &log, false)), [1, 1]);
    }
}
