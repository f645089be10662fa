//! The check for late waiters: callers that have joined a load more than one lease after its start.
//!
//! The second tier reports a tag only after its marker was read, which for the tags of a value is after the
//! load. So such a caller takes the outcome only when the tier has answered. One answer serves all of them.

use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::Tick;
use crate::engine::Claim;
use crate::engine::flights::TierCheck;
use crate::entry::Entry;
use crate::lease::SeenMarkers;

/// The answer that a load owes its late waiters. Its drop gives it to them, so no panic leaves them waiting.
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of a load")]
pub(crate) struct WaiterCheck {
    pub(crate) load: Arc<Claim>,
    pub(crate) record: Arc<Entry>,
    /// The markers before the load, if the tier has answered.
    pub(crate) seen: Option<SeenMarkers>,
    /// The tier has answered before the load, but reports no changes at all.
    pub(crate) has_no_reports: bool,
    /// The load itself changes the marker of its key.
    pub(crate) overwrites: bool,
    /// The outcome is a timeout, or an error that is not cached.
    pub(crate) may_be_outage: bool,
    pub(crate) answer: TierCheck,
}

impl WaiterCheck {
    /// Asks the tier if a waiter is late. Call it after the commit, when nobody can join any more. The leader
    /// asks, and not the waiters, because a bulk call would ask for one key after the other.
    pub(crate) fn start(self) {
        let Some(flight) = self.load.standing.known_flight() else { return };
        let last_arrival = Tick::from_raw(flight.last_arrival.load(Ordering::Relaxed));
        let engine = Arc::clone(&self.load.engine);
        if let Some(remote) = engine.remote()
            && engine.may_lack_reports(&self.record, last_arrival)
        {
            remote.check_for_waiters(self);
        }
    }
}

impl Drop for WaiterCheck {
    fn drop(&mut self) {
        let Some(flight) = self.load.standing.known_flight() else { return };
        let _ = flight.tier_check.set(self.answer);
        flight.wake();
    }
}
