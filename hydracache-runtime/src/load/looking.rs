//! What a load has found in the second tier so far. See `leader/found.rs`.

use crate::base::sync::{Arc, PlainMutex};
use crate::engine::interfaces::answer::Loaded;
use crate::entry::Entry;

/// After this many values that were too old, the leader loads whatever the tier has.
const MAX_OUTDATED: u8 = 3;

/// Where a load leaves an entry that its caller must refresh, because the load cannot go on without that
/// caller.
pub(crate) type DueEntry = Arc<PlainMutex<Option<Arc<Entry>>>>;

#[derive(Default)]
pub(crate) struct Looking {
    /// The latest value that was not fresh enough.
    pub(super) outdated: Option<Arc<Entry>>,
    /// How many values were not fresh enough.
    pub(super) count: u8,
    /// What the caller gets while the load goes on.
    pub(super) meanwhile: Option<Loaded>,
    /// Set if the caller can begin its own refresh.
    pub(crate) due: Option<DueEntry>,
}

impl Looking {
    pub(super) fn has_given_up(&self) -> bool {
        self.count >= MAX_OUTDATED
    }
}
