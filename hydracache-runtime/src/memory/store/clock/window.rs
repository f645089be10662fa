//! The size of the window, which follows the workload.
//!
//! A key that returns soon after its eviction shows that its queue was too short. So that queue grows by the
//! weight of the entry, and the other one shrinks.

use super::evicted::Departure;
use super::slots::Queue;

/// The window has at least this part of the capacity.
const LEAST_PART: u64 = 12;

/// The clock keeps this part of its shard. If it evicted nothing, no key could make it grow again.
const CLOCK_PART: u64 = 16;

/// A key is near if its queue has evicted at most this part of the shard's entries since.
const NEAR_WINDOW_PART: usize = 8;
const NEAR_CLOCK_PART: usize = 4;

/// The window always grows for a key that it has missed by this many entries, or by a quarter of a small
/// shard.
const JUST_MISSED: usize = 16;

/// This many far keys count as a near one. Some programs read all their values again after the same delay.
const FAR_KEYS: u8 = 16;

/// More unknown keys in a row may be a scan. So may a quarter of a small shard.
const SCAN: usize = 8;

/// For this many insertions after an eviction, the store counts as full.
const STILL_FULL: u32 = 32;

pub(super) struct WindowSize {
    weight: u64,
    least: u64,
    /// What the window has given to the clock during scans, and may take back.
    lent: u64,
    /// Its weight when it last took something back.
    needed: u64,
    /// For each queue.
    far_keys: [u8; 2],
    last_return: u32,
    last_eviction: Option<u32>,
}

/// An evicted key that is stored again.
#[derive(Clone, Copy)]
pub(super) struct Return {
    pub(super) departure: Departure,
    /// Whether it was used later than the entry at the end of the clock. The keys of a long loop were not.
    pub(super) is_in_time: bool,
    pub(super) weight: u64,
}

impl WindowSize {
    pub(super) fn new(capacity: u64) -> Self {
        let least = capacity / LEAST_PART;
        Self {
            weight: least,
            least,
            lent: 0,
            needed: 0,
            far_keys: [0; 2],
            last_return: 0,
            last_eviction: None,
        }
    }

    pub(super) fn weight(&self) -> u64 {
        self.weight
    }

    /// Resizes the window of a shard with this many entries.
    pub(super) fn record_return(&mut self, key: Return, entries: usize, now: u32) {
        // A lone key may be mistaken for another one.
        if !self.is_scan(entries, now) {
            self.settle_loan(key);
        }
        self.last_return = now;
        if let Some(queue) = self.short_queue(key, entries) {
            self.set(match queue {
                Queue::Window => self.weight.saturating_add(key.weight),
                Queue::Clock => self.weight.saturating_sub(key.weight),
            });
        }
    }

    /// Lends the clock the room of an entry that moves there during a scan. Otherwise a large window would
    /// push the entry out. The window keeps half of the shard. For an entry that `is_hot` it goes down to a
    /// quarter, unless it has needed that room after an earlier loan.
    pub(super) fn give_way(&mut self, weight: u64, is_hot: bool, shard_weight: u64) {
        let (before, quarter, half) = (self.weight, shard_weight / 4, shard_weight / 2);
        let kept = if is_hot { self.needed.max(quarter).min(half) } else { half };
        if before > kept {
            self.set(before.saturating_sub(weight));
            self.lent = self.lent.saturating_add(before - self.weight);
        }
    }

    /// Leaves the clock its part of the room of a shard.
    #[inline]
    pub(super) fn prepare_eviction(&mut self, room: u64, now: u32) {
        self.last_eviction = Some(now);
        self.set(self.weight.min(room - room.div_ceil(CLOCK_PART)));
    }

    /// Whether unread entries may move to the clock while there is room. With mixed weights, a full store has
    /// some room after most evictions. Through that, a scan would replace the whole clock.
    pub(super) fn may_overflow(&self, entries: usize, now: u32) -> bool {
        !self.is_scan(entries, now) || self.last_eviction.is_none_or(|at| now.wrapping_sub(at) > STILL_FULL)
    }

    pub(super) fn is_scan(&self, entries: usize, now: u32) -> bool {
        now.wrapping_sub(self.last_return) as usize > SCAN.min(entries / 4)
    }

    /// A job that computes values ahead looks like a scan until it reads them. Each key that the window has
    /// lost then takes back its room. A key that the clock has lost shows that the clock needs the room.
    fn settle_loan(&mut self, key: Return) {
        match key.departure.queue {
            Queue::Clock => self.needed = self.needed.saturating_sub(key.weight),
            Queue::Window if self.lent == 0 => {}
            Queue::Window => {
                self.set(self.weight.saturating_add(key.weight));
                self.needed = self.weight;
            }
        }
        self.lent = self.lent.saturating_sub(key.weight);
    }

    /// The queue that must grow.
    fn short_queue(&mut self, key: Return, entries: usize) -> Option<Queue> {
        let Departure { queue, evictions_since } = key.departure;
        match queue {
            Queue::Window if evictions_since <= JUST_MISSED.min(entries / 4) => Some(queue),
            // Only the clock can keep a part of a loop.
            Queue::Window if !key.is_in_time => self.count_far_key(Queue::Clock),
            Queue::Window if evictions_since <= entries / NEAR_WINDOW_PART => Some(queue),
            Queue::Clock if evictions_since <= entries / NEAR_CLOCK_PART => Some(queue),
            _ if evictions_since < entries => self.count_far_key(queue),
            _ => None,
        }
    }

    /// Returns the queue if its far keys now count as a near one.
    fn count_far_key(&mut self, queue: Queue) -> Option<Queue> {
        let count = &mut self.far_keys[queue as usize];
        *count = (*count + 1) % FAR_KEYS;
        (*count == 0).then_some(queue)
    }

    fn set(&mut self, weight: u64) {
        self.weight = weight.max(self.least);
    }
}
