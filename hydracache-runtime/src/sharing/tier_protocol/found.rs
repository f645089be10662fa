//! A value in the tier, as one reader sees it: how old it is, and which body has made it.
//!
//! Whether the value is fresh is not decided here, but by the load policy of the call, as for an entry in
//! memory.

use std::time::Duration;

use bytes::Bytes;

use super::invalidator::EXPIRED;
use crate::base::time::clock::{Tick, nanos};
use crate::dependency::Name;
use crate::engine::{EntrySpec, Life};
use crate::entry::Entry;
use crate::entry::encoding::note;
use crate::key::Definition;
use crate::lease::{CopyUse, Marker, SeenMarkers};
use crate::sharing::deadline;
use crate::sharing::tier_storage::{History, Value};

/// A valid value.
#[derive(Debug)]
pub(crate) struct FoundInTier {
    /// The value in its envelope.
    pub(crate) payload: Bytes,
    pub(crate) life: Life,
    pub(crate) copy_use: CopyUse,
    pub(crate) tags: Vec<String>,
    /// What the record depends on, besides what the caller has declared.
    pub(crate) inner: Vec<Name>,
    /// Identifies the record.
    pub(crate) record: u64,
    pub(super) markers: Vec<(String, Marker)>,
}

impl FoundInTier {
    /// Gives the copy in memory the life, the lease and the markers of this value.
    pub(crate) fn limit(self, spec: &mut EntrySpec) {
        spec.life = Some(Box::new(self.life));
        spec.copy_use = self.copy_use;
        spec.markers = Some(SeenMarkers::new(&self.markers));
    }
}

/// Who asks for a value.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Reader<'a> {
    pub(crate) key: &'a str,
    /// The escaped namespace of its entries; empty without one.
    pub(crate) namespace: &'a str,
    /// How long after its expiry a value may still be of use, in nanoseconds.
    pub(crate) stale_window: u64,
}

impl Reader<'_> {
    /// The life of a value that the tier still keeps for `remaining`, as of `read_at`. `None` if the value is
    /// too old.
    pub(super) fn life_of(self, value: &Value, remaining: Duration, read_at: Tick) -> Option<Life> {
        let Some(history) = &value.history else {
            // An earlier release keeps a value only while it is fresh.
            return Some(Life {
                loaded_at: read_at,
                fresh_until: read_at.plus(nanos(remaining)),
                deadline: Tick::NEVER,
                read_at,
                is_manually_expired: false,
            });
        };
        // The age follows from the time that the tier has left, so the clocks of processes need not agree.
        let age = history.kept_for.saturating_sub(nanos(remaining));
        let loaded_at = read_at.minus(age);
        let fresh_until = loaded_at.plus(history.fresh_for.min(history.kept_for));
        if read_at >= fresh_until.plus(self.stale_window) {
            return None;
        }
        let is_manually_expired = history.replaced_body == EXPIRED;
        let until_deadline = note::of(&value.payload).and_then(deadline::read);
        let deadline = until_deadline.map_or(Tick::NEVER, |span| loaded_at.plus(nanos(span)));
        Some(Life { loaded_at, fresh_until, deadline, read_at, is_manually_expired })
    }

    /// The body that has made the value, if that is another body of the reader's own function.
    pub(super) fn other_body(self, history: &History) -> Option<OtherBody> {
        let own = Definition::all_of(self.namespace).next()?;
        // The definitions after the first are those of inner functions.
        let maker = history.definitions.first()?;
        if maker.function != own.function || maker.is_current() {
            return None;
        }
        Some(OtherBody { id: maker.id, has_replaced_own: history.replaced_body == own.id })
    }
}

/// A body of a function that differs from the one in this process, as during a deploy.
pub(super) struct OtherBody {
    pub(super) id: u64,
    /// Its record has replaced one that the body in this process had made, so both bodies are running.
    pub(super) has_replaced_own: bool,
}

/// A copy in memory that is due for its refresh, or has expired.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Outdated {
    record: Option<u64>,
    loaded_at: Tick,
    fresh_until: Tick,
}

impl Outdated {
    pub(crate) fn new(entry: &Entry) -> Self {
        let record = entry.near().and_then(|near| near.record.get().copied());
        Self { record, loaded_at: entry.created, fresh_until: entry.fresh_until() }
    }

    /// Whether `found` is a newer value that stays fresh for longer.
    ///
    /// The times of a record are computed anew at each read, so the very record of this copy could look
    /// newer. Its id rules that out.
    pub(super) fn is_renewed_by(self, found: &FoundInTier) -> bool {
        self.record != Some(found.record)
            && self.loaded_at <= found.life.loaded_at
            && self.fresh_until < found.life.fresh_until
    }
}
