//! The limit on detached loads of a cache: loads that have no caller any more.

use super::Engine;
use crate::base::sync::{Arc, Ordering};

/// A permit for one detached load, as from a semaphore. Dropping it releases the permit.
pub(crate) struct DetachedPlace(Arc<Engine>);

impl Engine {
    /// `None` if no permit is left.
    pub(crate) fn detached_place(self: &Arc<Self>) -> Option<DetachedPlace> {
        // Increment first, so that two callers cannot both get the last permit.
        let before = self.flights.detached.0.fetch_add(1, Ordering::Relaxed);
        let place = DetachedPlace(Arc::clone(self));
        (before < self.config.max_detached_loads).then_some(place)
    }
}

impl Drop for DetachedPlace {
    fn drop(&mut self) {
        self.0.flights.detached.0.fetch_sub(1, Ordering::Relaxed);
    }
}
