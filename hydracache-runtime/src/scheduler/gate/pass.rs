//! [`Pass`]: the place of a running load.

use super::Gate;
use crate::base::sync::Arc;
use crate::base::time::clock::{Clock, Tick};

/// Dropping it ends the load for the gate. Do not drop it under a lock, because that wakes a waiter.
pub(crate) struct Pass {
    pub(super) gate: Arc<Gate>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) late_at: Tick,
    pub(super) fewest_places: u64,
}

impl Drop for Pass {
    fn drop(&mut self) {
        let now = Tick::of(&*self.clock);
        self.gate.change(|places| {
            places.record_end(now > self.late_at, now, self.fewest_places);
            places.free();
        });
    }
}
