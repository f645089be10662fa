//! Cached calls inside loaders: what the engine does when one load runs inside another.
//!
//! What an entry depends on is kept by the layer [`dependency`](crate::dependency), which knows no engine and
//! numbers the rules. This folder applies those rules to the reads, loads and writes of a cache.
//!
//! | file | contains |
//! |---|---|
//! | `loading.rs` | the loads of nested calls: what their loaders read, and what the loader around them learns of that |
//! | `own_writes.rs` | loaders whose own writes keep their values out of the cache |
//! | `reading.rs` | rule 2: what a call inside a loader tracks |
//! | `short_lives.rs` | values that rarely last, because of a deadline or a cache that their loader reads |
//! | `states.rs` | the *states* of a recursion: the values that it has loaded |
//! | `tracking.rs` | how a loader leaves calls out of its dependencies, and how a loader or a write takes other tasks in |
//! | `writing.rs` | rule 1: a change of a cache reaches the entries that were made of it |
//! | `deadlock.rs` | whether a wait for another load would deadlock |
//! | `cycles.rs` | loads that need their own key without end |

pub(super) mod cycles;
pub(super) mod deadlock;
mod loading;
mod own_writes;
mod reading;
mod short_lives;
mod states;
mod tracking;
mod writing;

use super::Engine;
use crate::base::sync::Arc;
use crate::dependency::{Dependent, KeyVersionTable};

pub(crate) use reading::track_stale;
pub(crate) use tracking::tracked_in;
pub use tracking::{tracked, tracked_sync, untracked, untracked_sync};

impl Engine {
    /// The key version table, which the first call creates. From then on, each change of the cache is
    /// recorded there.
    #[inline]
    pub(crate) fn version_table(&self) -> &Arc<KeyVersionTable> {
        self.version_table.get().unwrap_or_else(|| self.open_version_table())
    }

    /// The key version table, without creating it. `None` until the cache needs one.
    pub(crate) fn known_version_table(&self) -> Option<&Arc<KeyVersionTable>> {
        self.version_table.get()
    }

    #[cold]
    fn open_version_table(&self) -> &Arc<KeyVersionTable> {
        // The table is created before `OnceLock` locks, because the models cannot schedule a thread that
        // waits for a lock of `std`.
        let version_table = KeyVersionTable::new(
            Arc::clone(&self.config.clock),
            self.config.sharing.lease.as_ref(),
            Arc::clone(&self.reader_leases),
            Arc::clone(&self.windows) as _,
            Arc::clone(&self.validity.tags.log),
        );
        self.version_table.get_or_init(|| Arc::new(version_table))
    }
}

impl Dependent for Engine {
    fn check_again(&self) {
        self.validity.check_again();
        self.sweep.record_dead();
    }
}

impl Drop for Engine {
    /// Invalidates the entries of other caches that were made of this one. Later invalidations could no
    /// longer reach them. Other processes get the targets that are still pending.
    fn drop(&mut self) {
        // A model that has failed must take no more locks.
        if cfg!(hydracache_shuttle) && std::thread::panicking() {
            return;
        }
        self.publish_delayed_at_end();
        if let Some(version_table) = self.version_table.get() {
            version_table.close(|| self.validity.next_seq());
        }
    }
}
