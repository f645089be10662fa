//! How often a thread offers entries to its thread-local cache.
//!
//! A thread that reads many more keys than it has slots gains little from offers, but pays for each.
//! So while most offers fail, it offers only a part of its keys: half of them, then a quarter, and at least
//! one in 64.
//!
//! The hash of a key decides, because a key must be offered twice to get the slot of another one. So that
//! each key has its turn, the part changes after [`TURN`] calls.

use std::cell::Cell;

use crate::sync::thread_local;

/// An offer that gets a slot counts as much as this number of failed ones.
const GAIN: u16 = 8;

/// The balance of failed offers that halves the part of the keys.
const STEP: u16 = 16;

/// One in 2^6 keys is always offered.
const MAX_BALANCE: u16 = 6 * STEP;

/// The number of calls after which another part of the keys has its turn.
const TURN: u32 = 1 << 14;

#[derive(Debug, Clone, Copy)]
struct Pace {
    calls: u32,
    /// Failed offers minus those that got a slot.
    balance: u16,
    is_next_due: bool,
}

thread_local! {
    static PACE: Cell<Pace> = const { Cell::new(Pace { calls: 0, balance: 0, is_next_due: false }) };
}

/// Whether a call that asks the store for a key with this hash
/// [offers](crate::memory::Memory::offer_to_hot_cache) what it finds. Counts the call.
#[inline]
pub(crate) fn is_offer_due(hash: u64) -> bool {
    PACE.with(|pace| {
        let now = pace.get();
        pace.set(Pace { calls: now.calls.wrapping_add(1), is_next_due: false, ..now });
        let mask = (1 << (now.balance / STEP)) - 1;
        now.is_next_due || (hash ^ u64::from(now.calls / TURN)) & mask == 0
    })
}

/// Makes the offer of this call due: its key has a slot already, which only needs a newer entry.
#[cold]
#[inline(never)]
pub(super) fn make_offer_due() {
    PACE.with(|pace| pace.set(Pace { is_next_due: true, ..pace.get() }));
}

/// Records whether an offer got a slot.
pub(super) fn record_offer(accepted: bool) {
    PACE.with(|pace| {
        let now = pace.get();
        let balance = if accepted { now.balance.saturating_sub(GAIN) } else { now.balance + 1 };
        pace.set(Pace { balance: balance.min(MAX_BALANCE), ..now });
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn due(keys: std::ops::Range<u64>) -> Vec<u64> {
        keys.filter(|&key| is_offer_due(key)).collect()
    }

    #[test]
    fn a_thread_offers_fewer_keys_while_its_offers_fail() {
        assert_eq!(due(0..640).len(), 640);
        (0..STEP).for_each(|_| record_offer(false));
        assert_eq!(due(0..640).len(), 320);
        (0..1_000).for_each(|_| record_offer(false));
        let some = due(0..640);
        assert_eq!(some.len(), 10);
        assert_eq!(due(0..640), some, "a key must be offered twice");
        assert_eq!(due(0..u64::from(TURN)).len(), 256);
        assert_ne!(due(0..640), some, "others have their turn");
        make_offer_due();
        assert_eq!(due(1..3).len(), 1);
        (0..MAX_BALANCE / GAIN).for_each(|_| record_offer(true));
        assert_eq!(due(0..640).len(), 640);
    }
}
