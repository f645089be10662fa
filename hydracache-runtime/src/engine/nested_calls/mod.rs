//! Cached calls inside loaders: what the engine does when one load runs inside another.
//!
//! What an entry depends on is kept by the layer [`dependency`](crate::dependency), which knows no engine and
//! numbers the rules. This folder applies those rules to the reads, loads and writes of a cache.
//!
//! | file | contains |
//! |---|---|
//! | `loading.rs` | the loads of nested calls: what their loaders read, and what the loader around them learns of that |
//! | `reading.rs` | rule 2: what a call inside a loader tracks |
//! | `recursion.rs` | whether a load is a part of a recursion, and what that has kept for it |
//! | `states.rs` | the *states* of a recursion: the values that it has loaded |
//! | `tracking.rs` | how a loader leaves calls out of its dependencies, and how a loader or a write takes other tasks in |
//! | `writing.rs` | rule 1: a change of a cache reaches the entries that were made of it |
//! | `deadlock.rs` | whether a wait for another load would deadlock |
//! | `cycles.rs` | loads that need their own key without end |

pub(super) mod cycles;
pub(super) mod deadlock;
mod loading;
mod reading;
pub(super) mod recursion;
mod states;
mod tracking;
mod writing;

use std::sync::OnceLock;

use super::Engine;
use crate::base::sync::Arc;
use crate::dependency::KeyVersionTable;

pub(crate) use reading::track_stale;
pub(crate) use tracking::tracked_in;
pub use tracking::{tracked, tracked_sync, untracked, untracked_sync};

/// Exists if the cache has nested calls, or gets values from other processes.
#[derive(Default)]
pub(super) struct LazyVersionTable(OnceLock<Arc<KeyVersionTable>>);

/// Tracks what loaders read from one cache, and tells the entries that were made of it of each change.
#[derive(Clone, Copy)]
pub(crate) struct Tracker<'a> {
    pub(in crate::engine) engine: &'a Engine,
}

impl<'a> Tracker<'a> {
    /// The key version table, which the first call creates. From then on, each change of the cache is
    /// recorded there.
    #[inline]
    pub(crate) fn version_table(self) -> &'a Arc<KeyVersionTable> {
        self.engine.version_table.0.get().unwrap_or_else(|| self.open_version_table())
    }

    /// The key version table, without creating it. `None` until the cache needs one.
    #[inline]
    pub(crate) fn known_version_table(self) -> Option<&'a Arc<KeyVersionTable>> {
        self.engine.version_table.0.get()
    }

    #[cold]
    fn open_version_table(self) -> &'a Arc<KeyVersionTable> {
        // The table is created before `OnceLock` locks, because the models cannot schedule a thread that
        // waits for a lock of `std`.
        let version_table = KeyVersionTable::new(
            Arc::clone(&self.engine.config.clock),
            self.engine.config.sharing.lease.as_ref(),
            self.engine.leases.of_readers(),
            Arc::clone(&self.engine.hidings) as _,
            Arc::clone(&self.engine.validity.tags.log),
        );
        self.engine.version_table.0.get_or_init(|| Arc::new(version_table))
    }
}
