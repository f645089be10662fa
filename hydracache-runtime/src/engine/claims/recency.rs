//! Whether a running load is recent enough for a call.

use super::Claim;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::engine::Slot;
use crate::entry::validity::{ReadStamp, Validity};

/// How recent a load is for one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Recency {
    /// It has seen every write of the key from before the call.
    Recent,
    /// It may have missed such a write, but a recursion may use its own outdated loads.
    OwnRecursion,
    Outdated,
}

/// Why the recency of a load is needed. That decides which facts are at hand.
#[derive(Clone, Copy)]
pub(super) enum Occasion<'a> {
    /// The call looks for loads to join. For `since`, see [`FlightRequest`](super::request::FlightRequest).
    Join { call: &'a Claim, slot: &'a Slot, validity: &'a Validity, since: u64 },
    /// The call watches the load already, but has not found it among those to join.
    KeepWatching { call: &'a Claim },
    /// The load has ended, and the line offers its outcome to a waiter that does not watch it.
    HandOver,
}

/// The oldest load, or the call itself, that has seen every write of the key from before that call. Later
/// writes do not change that.
#[derive(Debug, Clone, Copy)]
pub(super) struct Oldest(pub(super) ReadStamp);

impl Oldest {
    /// How recent `load` is for the call.
    #[inline]
    pub(super) fn recency_of(self, load: &Claim, occasion: Occasion<'_>) -> Recency {
        let is_recent = self.admits(load)
            || match occasion {
                // The tags of both are checked, because callers of one key may declare different tags.
                Occasion::Join { call, slot, validity, since } => {
                    slot.allows(load.standing.epoch(), load.id())
                        && load.read_stamp.stamp >= since
                        && validity.hold_since(&load.tags, load.read_stamp.stamp)
                        && validity.hold_since(&call.tags, load.read_stamp.stamp)
                }
                Occasion::KeepWatching { .. } => false,
                Occasion::HandOver => planted(PlantedBug::WaiterFollowsEarlierLoad),
            };
        if is_recent {
            Recency::Recent
        } else if let Occasion::Join { call, .. } | Occasion::KeepWatching { call } = occasion
            && call.recursion().includes(load)
        {
            Recency::OwnRecursion
        } else {
            Recency::Outdated
        }
    }

    /// Whether `load` has seen those writes too. A refresh that has waited has a new id, but an old stamp.
    fn admits(self, load: &Claim) -> bool {
        load.id() >= self.0.reading && load.read_stamp.stamp >= self.0.stamp
    }
}
