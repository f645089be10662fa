//! Connects a cache to the tracking of [nested calls](crate::nested), whose rules are numbered there.

mod loading;
mod reading;
mod remote;
mod tracking;
mod writing;

use super::Engine;
use crate::nested::{Dependent, Ledger};
use crate::sync::Arc;

pub(crate) use reading::note_stale;
pub(crate) use tracking::noted_in;
pub use tracking::{tracked, tracked_sync, untracked, untracked_sync};

impl Engine {
    /// From the first call on, each change of the cache is recorded.
    #[inline]
    pub(crate) fn ledger(&self) -> &Arc<Ledger> {
        self.ledger.get().unwrap_or_else(|| self.open_ledger())
    }

    #[cold]
    fn open_ledger(&self) -> &Arc<Ledger> {
        // Created before `OnceLock` locks: the models cannot schedule a thread that waits for a lock of
        // `std`.
        let ledger = Ledger::new(Arc::clone(&self.config.clock), self.config.lease.as_ref());
        self.ledger.get_or_init(|| Arc::new(ledger))
    }
}

impl Dependent for Engine {
    fn check_again(&self) {
        self.validity.check_again();
        self.sweep.note_dead();
    }
}

impl Drop for Engine {
    /// Entries of other caches may keep the key version table alive.
    fn drop(&mut self) {
        if let Some(ledger) = self.ledger.get().filter(|_| !std::thread::panicking() && !self.has_bus()) {
            ledger.close();
        }
    }
}
