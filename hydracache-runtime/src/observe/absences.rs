//! [`Absences`]: remembers why keys are not in the cache, so that the next miss can name its reason.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::base::time::clock::{Tick, nanos};
use crate::event::MissReason;

/// The fewest slots: 32 KiB.
const MIN_SLOTS: usize = 1 << 12;

/// The most slots: 4 MiB.
const MAX_SLOTS: usize = 1 << 19;

/// The slots of a group. With one slot for each key, even a few keys would often displace each other.
const WAYS: usize = 4;

/// The unit of times in nanoseconds. With whole seconds, a key that is used each second would seem rarer.
const STEP: u64 = 10_000_000;

/// Times are stored in 28 bits, so they repeat after 31 days.
const TIME_BITS: u32 = 28;

/// A table of keys that left the cache, or whose last load stored nothing.
///
/// The hash of a key chooses a group of slots, which it shares with other keys. In a full group the latest
/// one wins. A forgotten key counts as never requested.
#[derive(Debug)]
pub(crate) struct Absences {
    /// A slot contains the upper half of the hash, the reason plus one, and the time. 0 is empty.
    slots: Box<[AtomicU64]>,
}

/// Why a key is not in the cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Absence {
    pub(crate) reason: MissReason,
    /// For a removed value the start of its load, otherwise the moment in which the key became absent.
    /// Rounded down to a [`STEP`].
    pub(crate) at: Tick,
}

impl Absence {
    /// Whether [`at`](Self::at) is this time, rounded down.
    #[cfg(feature = "insight")]
    pub(crate) fn is_at(self, time: Tick) -> bool {
        steps(self.at) == steps(time)
    }
}

impl Absences {
    /// A table for a cache of about this many entries.
    pub(crate) fn new(entries: u64) -> Self {
        let wanted = usize::try_from(entries.saturating_mul(2)).unwrap_or(MAX_SLOTS);
        let slots = wanted.clamp(MIN_SLOTS, MAX_SLOTS).next_power_of_two();
        Self { slots: (0..slots).map(|_| AtomicU64::new(0)).collect() }
    }

    /// Records why a key is absent: in the slot that the key has, or a free one, or that of another key.
    ///
    /// A slot is one word, so `Relaxed` is enough. Two threads that race lose at most the reason of a miss.
    pub(crate) fn record(&self, hash: u64, absence: Absence) {
        let time = steps(absence.at) % (1 << TIME_BITS);
        let reason = absence.reason as u64 + 1;
        let packed = hash >> 32 << 32 | reason << TIME_BITS | time;
        let group = self.group(hash);
        let own_or_free = match self.slot(hash) {
            Some(own) => Some(own),
            None => group.iter().find(|slot| slot.load(Ordering::Relaxed) == 0),
        };
        let displaced = &group[(hash >> 32) as usize % WAYS];
        own_or_free.unwrap_or(displaced).store(packed, Ordering::Relaxed);
    }

    /// Why the key is absent, if the table knows.
    pub(crate) fn get(&self, hash: u64, now: Tick) -> Option<Absence> {
        let slot = self.slot(hash)?.load(Ordering::Relaxed);
        // Another key may have taken the slot since it was found.
        if slot >> 32 != hash >> 32 {
            return None;
        }
        let reason = (slot >> TIME_BITS) as usize % 16;
        let reason = *MissReason::ALL.get(reason.checked_sub(1)?)?;
        let age = steps(now).wrapping_sub(slot) % (1 << TIME_BITS);
        Some(Absence { reason, at: Tick::at(Duration::from_nanos(steps(now).saturating_sub(age) * STEP)) })
    }

    /// Records that the key is in the cache again.
    pub(crate) fn clear(&self, hash: u64) {
        if let Some(slot) = self.slot(hash) {
            slot.store(0, Ordering::Relaxed);
        }
    }

    /// The slot that has this key. The lower half of the hash chooses the group, and the upper half tells the
    /// keys in it apart.
    fn slot(&self, hash: u64) -> Option<&AtomicU64> {
        self.group(hash).iter().find(|slot| slot.load(Ordering::Relaxed) >> 32 == hash >> 32)
    }

    fn group(&self, hash: u64) -> &[AtomicU64] {
        #[allow(clippy::cast_possible_truncation, reason = "the lowest bits are enough")]
        let at = hash as usize % self.slots.len() / WAYS * WAYS;
        &self.slots[at..at + WAYS]
    }
}

fn steps(time: Tick) -> u64 {
    nanos(time.on_clock()) / STEP
}

#[cfg(test)]
mod tests {
    use super::*;

    fn absence(reason: MissReason, seconds: u64) -> Absence {
        Absence { reason, at: Tick::at(Duration::from_secs(seconds)) }
    }

    #[test]
    fn a_key_has_its_latest_reason_until_it_is_stored_again() {
        let absences = Absences::new(10);
        let now = Tick::at(Duration::from_secs(100));
        let (hash, other) = (0x1234_5678_9abc_def0, 0x1234_0000_9abc_def0);
        assert_eq!(absences.get(hash, now), None);
        for reason in MissReason::ALL {
            absences.record(hash, absence(reason, 77));
            assert_eq!(absences.get(hash, now), Some(absence(reason, 77)));
        }
        assert_eq!(absences.get(other, now), None, "another key of the same slot");
        absences.record(other, absence(MissReason::Expired, 1));
        assert!(absences.get(hash, now).is_some() && absences.get(other, now).is_some());
        absences.clear(other);
        assert!(absences.get(hash, now).is_some());
        absences.clear(hash);
        assert_eq!(absences.get(hash, now), None);
    }

    #[test]
    fn a_time_is_right_in_a_process_that_has_run_for_months() {
        let absences = Absences::new(10);
        let expired = absence(MissReason::Expired, 100 * 86_400);
        absences.record(u64::MAX, expired);
        assert_eq!(absences.get(u64::MAX, expired.at.plus(nanos(Duration::from_hours(240)))), Some(expired));
    }

    #[test]
    fn the_size_is_limited() {
        assert_eq!(Absences::new(0).slots.len(), MIN_SLOTS);
        assert_eq!(Absences::new(10_000).slots.len(), 1 << 15);
        assert_eq!(Absences::new(u64::MAX).slots.len(), MAX_SLOTS);
    }
}
