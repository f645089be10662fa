//! [`Found`]: what the store and the records have of one stored key.

use serde::Serialize;

use super::calendar::Calendar;
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::engine::{Engine, EntryState, RunningLoad};
use crate::entry::{Entry, EntryFacts, StoredBy};
use crate::event::MissReason;
use crate::functions::descriptors::call_site::CallSite;
use crate::key::KeyRef;
use crate::observe::{Absence, observe, why_unusable};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum State {
    Fresh,
    /// Only calls that accept a stale value can get it.
    Stale,
    Loading,
    Missing,
}

pub(super) struct Found {
    pub(super) state: State,
    pub(super) reason: Option<MissReason>,
    pub(super) entry: Option<FoundEntry>,
    pub(super) load_started: Option<Tick>,
}

/// The latest entry of a key.
pub(super) struct FoundEntry {
    pub(super) facts: EntryFacts,
    /// The entry itself, while the store has it.
    pub(super) stored: Option<Arc<Entry>>,
    /// Why no call can get it any more.
    pub(super) ended: Option<MissReason>,
    pub(super) left_the_store: Option<Tick>,
    bytes: Option<u64>,
}

#[derive(Debug, Serialize)]
pub(super) struct EntryReport {
    stored_at: u64,
    /// Why no call can get it any more. A later load may have failed, so the key can have another reason.
    ended: Option<MissReason>,
    /// When it was invalidated, or else when it left the store.
    removed_at: Option<u64>,
    fresh_until: Option<u64>,
    usable_until: Option<u64>,
    /// Set if the source may have lacked the latest write. The value is not used after that.
    #[serde(skip_serializing_if = "Option::is_none")]
    provisional_until: Option<u64>,
    /// `None` if the entry has left a cache that does not measure its entries.
    weight_bytes: Option<u64>,
    /// A lower bound: each thread reports its hits in batches.
    hits: u32,
    source: &'static str,
    /// It is a cached error.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_error: bool,
}

impl Found {
    /// Looks for a key in the store, among the running loads, and in the records.
    pub(super) fn of(engine: &Engine, stored_key: &str, loads: &[RunningLoad]) -> Self {
        let key = engine.key(stored_key);
        let now = engine.now();
        let load_started = loads.iter().find(|load| load.key.as_ref() == key).map(|load| load.since);
        let without_value = if load_started.is_some() { State::Loading } else { State::Missing };
        let Some(stored) = engine.memory.peek(key) else {
            let absence = observe(engine).absences.get(key.hash(), now);
            let entry = absence.and_then(|absence| FoundEntry::removed(engine, key, absence));
            let reason = absence.map(|absence| absence.reason);
            return Self { state: without_value, reason, entry, load_started };
        };
        let (state, reason, ended) = match engine.inspector().state_of(&stored, now) {
            EntryState::Live => (State::Fresh, None, None),
            EntryState::Stale => (State::Stale, Some(MissReason::Expired), None),
            EntryState::Dead => {
                let reason = why_unusable(engine, &stored, now);
                (without_value, reason, reason)
            }
        };
        let bytes = Some(engine.inspector().size_of(stored_key, &stored));
        let entry =
            FoundEntry { facts: stored.facts(), stored: Some(stored), ended, left_the_store: None, bytes };
        Self { state, reason, entry: Some(entry), load_started }
    }

    /// How much is known about the key. A higher number means more.
    pub(super) fn rank(&self) -> u8 {
        match self.state {
            State::Fresh => 5,
            State::Stale => 4,
            State::Loading => 3,
            State::Missing if self.entry.is_some() => 2,
            State::Missing if self.reason.is_some() => 1,
            State::Missing => 0,
        }
    }

    pub(super) fn has_record(&self) -> bool {
        self.rank() > 0
    }
}

impl FoundEntry {
    /// The last entry that has left the store. `absence` is the latest record of the key.
    fn removed(engine: &Engine, key: KeyRef<'_>, absence: Absence) -> Option<Self> {
        let removed =
            observe(engine).removed.latest(|removed| removed.key.as_ref() == key).into_iter().next()?;
        // A busy list skips a removal. Its record is then that of an earlier entry.
        if !absence.reason.is_outcome_of_a_load() && !absence.is_at(removed.entry.created) {
            return None;
        }
        // The value is gone, so its size is known only if its weight was in bytes.
        let bytes = engine.entry_maker().is_in_bytes(key.as_key()).then_some(u64::from(removed.entry.weight));
        let ended = Some(removed.reason);
        Some(Self { facts: removed.entry, stored: None, ended, left_the_store: Some(removed.at), bytes })
    }

    /// The sweeper removes an entry some time after it was `invalidated`, but that is when it has ended.
    pub(super) fn report(
        &self,
        engine: &Engine,
        site: Option<&'static CallSite>,
        invalidated: Option<Tick>,
        calendar: Calendar,
    ) -> EntryReport {
        let facts = &self.facts;
        let is_error = self.stored.as_ref().is_some_and(|entry| entry.stored.is_failure());
        let stale_window = match (site, &self.stored) {
            (Some(site), Some(stored)) if !is_error => stored.complete(site.load_policy()).keep(),
            _ => 0,
        };
        EntryReport {
            stored_at: calendar.unix(facts.created),
            ended: self.ended,
            removed_at: invalidated.or(self.left_the_store).map(|at| calendar.unix(at)),
            fresh_until: calendar.unix_or_never(facts.fresh_until),
            usable_until: calendar.unix_or_never(facts.fresh_until.plus(stale_window)),
            provisional_until: calendar.unix_or_never(facts.provisional_until),
            weight_bytes: self.bytes,
            hits: facts.hits,
            source: match facts.stored_by {
                StoredBy::Put | StoredBy::Fill => "put",
                // An entry does not record whether a tier or an owner has provided its value.
                StoredBy::Load if engine.remote().is_some() => "any_process",
                StoredBy::Load => "load",
                StoredBy::Refresh => "refresh",
            },
            is_error,
        }
    }
}
