//! The results of the first two steps of a call.

use std::mem::needs_drop;

use crate::entry::cached::Source;
use crate::entry::load_policy::Decision;
use crate::entry::value::ValueFormat;
use crate::entry::{Entry, retention};
use crate::error::SharedError;
use crate::event::{CacheEventKind, Watched};
use crate::key::KeyRef;
use crate::memory::{KeySpace, VersionSnapshot, is_offer_due};
use crate::sync::Arc;

/// What the store holds for a call.
#[derive(Debug)]
pub(crate) struct Lookup {
    /// A valid entry that is young enough.
    pub(crate) found: Option<(Arc<Entry>, Decision)>,
    /// The version of the key before the store was asked.
    pub(crate) snapshot: VersionSnapshot,
    pub(super) watched: Watched,
    /// The stamp of the read, if a loader tracks it.
    pub(crate) in_loader: Option<u64>,
}

impl Lookup {
    /// See [`Missing::absent_since`](crate::engine::Missing::absent_since).
    #[inline]
    pub(crate) fn absent_since(&self) -> Option<VersionSnapshot> {
        self.found.is_none().then_some(self.snapshot)
    }

    /// The entry of a hit, if the call should offer it to the thread-local cache.
    ///
    /// Hits there are not reported. So nothing is offered while hits are watched, and the thread-local caches
    /// are cleared when watching starts.
    #[inline]
    pub(crate) fn for_hot_cache<T>(
        &self,
        space: KeySpace,
        key: KeyRef<'_>,
        format: &ValueFormat<T>,
    ) -> Option<&Arc<Entry>> {
        let Some((entry, Decision::Hit)) = &self.found else { return None };
        let is_wanted = format.may_retain()
            && self.in_loader.is_none()
            && space != KeySpace::NONE
            && is_offer_due(key.hash())
            && !self.watched.wants(CacheEventKind::Hit)
            // The simulation of other cache sizes needs every access to its sample of keys.
            && !self.watched.samples(key.hash());
        (is_wanted && (!needs_drop::<T>() || retention::may_retain(entry))).then_some(entry)
    }
}

/// What a call does with the result of its look-up.
pub(crate) enum ReadAction<'e, T> {
    /// Return the value. It is counted. With `refreshes`, the caller must start a refresh in the background.
    Value {
        value: &'e T,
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
