//! The results of the first two steps of a call.

use crate::base::error::SharedError;
use crate::base::sync::Arc;
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::load_policy::Decision;
use crate::memory::InsertionCount;

/// What the store holds for a call.
#[derive(Debug)]
pub(crate) struct Lookup {
    /// A valid entry that is young enough.
    pub(crate) found: Option<(Arc<Entry>, Decision)>,
    /// Read before the store was asked.
    pub(super) insertions: InsertionCount,
    /// The stamp of the read, if a loader tracks it.
    pub(crate) in_loader: Option<u64>,
}

impl Lookup {
    /// See [`Missing::absent_since`](crate::engine::Missing::absent_since).
    #[inline]
    pub(crate) fn absent_since(&self) -> Option<InsertionCount> {
        self.found.is_none().then_some(self.insertions)
    }

    #[inline]
    pub(crate) fn into_entry(self) -> Option<Arc<Entry>> {
        self.found.map(|(entry, _)| entry)
    }
}

/// What a call does with the result of its look-up.
pub(crate) enum ReadAction<'e> {
    /// Return the value. It is counted. With `refreshes`, the caller must start a refresh in the background.
    Value {
        entry: &'e Arc<Entry>,
        source: Source,
        refreshes: bool,
    },
    /// Return this cached error, if it has the right type. It is not counted yet.
    Error(SharedError, &'e Arc<Entry>),
    /// Load, because the caller does not accept this entry.
    Rejected(&'e Arc<Entry>),
    /// The audit wants to check this hit, which is counted. Go on as for a load.
    Check(&'e Arc<Entry>),
    Load,
}
