//! The size of the intake, which follows the workload.
//!
//! A key that returns soon after its eviction shows that its queue was too short. So that queue grows by the
//! weight of the entry, and the other one shrinks. Such a key is *near*. A key that returns later is *far*,
//! and counts much less.
//!
//! During a scan no keys return. The intake then *lends* room to the clock, and takes it back if its own keys
//! return afterwards.
//!
//! It shrinks to between a quarter and a half of the store then. A job's first pass looks like a scan too, so
//! a job that fills over half of the store computes some values again, where LRU would not.

use super::evicted::Departure;
use super::slots::Queue;

/// The intake has at least this part of the capacity.
const LEAST_PART: u64 = 12;

/// The clock keeps this part of its shard. If it evicted nothing, no key could make it grow again.
const CLOCK_PART: u64 = 16;

/// A key is near if its queue has evicted at most this part of the shard's entries since.
const NEAR_INTAKE_PART: usize = 8;
const NEAR_CLOCK_PART: usize = 4;

/// The intake always grows for a key that it has missed by this many entries, or by a quarter of a small
/// shard.
const JUST_MISSED: usize = 16;

/// This many far keys count as a near one. Some programs read all their values again after the same delay.
const FAR_KEYS: u8 = 16;

/// More new keys in a row than this may be a scan. In a small shard, a quarter of its entries is enough.
const SCAN: usize = 8;

/// For this many insertions after an eviction, the store counts as full.
const STILL_FULL: u32 = 32;

pub(super) struct IntakeSize {
    weight: u64,
    least: u64,
    /// What the intake has given to the clock during scans, and may take back.
    lent: u64,
    /// The room that the intake has proved to need: its weight when it last took back a part of a loan. Each
    /// key that the clock has lost and that returns lowers this by its weight.
    needed: u64,
    /// How many far keys have spoken for each queue since it last grew for them.
    far_keys: [u8; 2],
    /// When an evicted key last returned.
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

impl IntakeSize {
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

    /// Resizes the intake for a key that has returned. `entries` is the number of entries in the shard.
    pub(super) fn record_return(&mut self, key: Return, entries: usize, now: u32) {
        // A lone key in a scan may only share its print with an evicted one, so it settles no loan.
        if !self.is_scan(entries, now) {
            self.settle_loan(key);
        }
        self.last_return = now;
        if let Some(too_short) = self.short_queue(key, entries) {
            let weight = match too_short {
                Queue::Intake => self.weight.saturating_add(key.weight),
                Queue::Clock => self.weight.saturating_sub(key.weight),
            };
            self.set(weight);
        }
    }

    /// Lends the clock the room of an entry that moves there during a scan. Otherwise a large intake would
    /// push the entry out. The intake keeps half of the shard. For an entry that `is_hot` it goes down to a
    /// quarter, unless it has needed that room after an earlier loan.
    pub(super) fn give_way(&mut self, weight: u64, is_hot: bool, shard_weight: u64) {
        let before = self.weight;
        let quarter = shard_weight / 4;
        let half = shard_weight / 2;
        let kept = if is_hot { self.needed.max(quarter).min(half) } else { half };
        if before > kept {
            self.set(before.saturating_sub(weight));
            self.lent = self.lent.saturating_add(before - self.weight);
        }
    }

    /// Notes the time of an eviction, and shrinks the intake so that the clock keeps its part of `room`, see
    /// [`CLOCK_PART`].
    #[inline]
    pub(super) fn prepare_eviction(&mut self, room: u64, now: u32) {
        self.last_eviction = Some(now);
        self.set(self.weight.min(room - room.div_ceil(CLOCK_PART)));
    }

    /// Whether unread entries may move to the clock while there is room. With mixed weights, a full store has
    /// some room after most evictions. Through that, a scan would replace the whole clock.
    pub(super) fn may_overflow(&self, entries: usize, now: u32) -> bool {
        if !self.is_scan(entries, now) {
            return true;
        }
        self.last_eviction.is_none_or(|at| now.wrapping_sub(at) > STILL_FULL)
    }

    /// Whether so many new keys came without a returning one that they may be a scan.
    pub(super) fn is_scan(&self, entries: usize, now: u32) -> bool {
        now.wrapping_sub(self.last_return) as usize > SCAN.min(entries / 4)
    }

    /// Settles a part of the loan for a key that has returned.
    ///
    /// A job that computes values ahead looks like a scan until it reads them. Each key that the intake has
    /// lost then takes back its room. A key that the clock has lost shows that the clock needs the room.
    fn settle_loan(&mut self, key: Return) {
        match key.departure.queue {
            Queue::Clock => self.needed = self.needed.saturating_sub(key.weight),
            Queue::Intake if self.lent == 0 => {}
            Queue::Intake => {
                self.set(self.weight.saturating_add(key.weight));
                self.needed = self.weight;
            }
        }
        self.lent = self.lent.saturating_sub(key.weight);
    }

    /// The queue that this key shows to be too short, if any.
    fn short_queue(&mut self, key: Return, entries: usize) -> Option<Queue> {
        let Departure { queue, evictions_since } = key.departure;
        match queue {
            Queue::Intake if evictions_since <= JUST_MISSED.min(entries / 4) => Some(queue),
            // The key belongs to a long loop, and only the clock can keep a part of a loop.
            Queue::Intake if !key.is_in_time => self.count_far_key(Queue::Clock),
            Queue::Intake if evictions_since <= entries / NEAR_INTAKE_PART => Some(queue),
            Queue::Clock if evictions_since <= entries / NEAR_CLOCK_PART => Some(queue),
            _ if evictions_since < entries => self.count_far_key(queue),
            _ => None,
        }
    }

    /// Counts a far key for a queue. Returns the queue each time that its far keys add up to a near one.
    fn count_far_key(&mut self, queue: Queue) -> Option<Queue> {
        let count = &mut self.far_keys[queue as usize];
        *count = (*count + 1) % FAR_KEYS;
        if *count == 0 { Some(queue) } else { None }
    }

    fn set(&mut self, weight: u64) {
        self.weight = weight.max(self.least);
    }
}
