//! Explains one key: whether it is in the cache, since when and until when, or why not.

use std::time::SystemTime;

use serde::Serialize;

use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::base::time::text::read_duration;
use crate::engine::Scope;
use crate::engine::{Engine, EntryState, RunningLoad};
use crate::entry::{EntryFacts, StoredBy};
use crate::event::MissReason;
use crate::functions::descriptors::call_site::CallSite;
use crate::insight::numbers::{unix_millis, whole_millis};
use crate::insight::writes::authors::AuthorReport;
use crate::insight::{Insight, Watched};
use crate::key::tag::{forms, implied};
use crate::key::zones::without_zones;
use crate::key::{KeyRef, covers};
use crate::observe::journal::{self, Happened, JournalEvent};
use crate::observe::{broken_dependency, has_lagged, observe, why_unusable};

/// What is known about a key.
#[derive(Debug, Serialize)]
pub struct Explanation {
    /// The key as people know it.
    key: String,
    /// The key as the cache stores it.
    stored_key: String,
    now: u64,
    cache: String,
    function: Option<&'static str>,
    ttl_ms: Option<u64>,
    state: State,
    /// Why the key is not in the cache.
    reason: Option<MissReason>,
    entry: Option<EntryReport>,
    last_lookup: Option<Lookup>,
    tags: Vec<TagReport>,
    /// Who removed the entry, if it was not by a tag.
    removed_by: Option<AuthorReport>,
    /// Set if the last value was invalidated through a dependency, or was provisional.
    #[serde(skip_serializing_if = "Option::is_none")]
    because: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum State {
    Fresh,
    Stale,
    Loading,
    Missing,
}

#[derive(Debug, Serialize)]
struct EntryReport {
    stored_at: u64,
    removed_at: Option<u64>,
    fresh_until: Option<u64>,
    usable_until: Option<u64>,
    /// Set if the source may have lacked the latest write. The value is not used after that.
    #[serde(skip_serializing_if = "Option::is_none")]
    provisional_until: Option<u64>,
    /// `None` if the entry has left a cache that does not measure its entries.
    weight_bytes: Option<u64>,
    hits: u32,
    source: &'static str,
}

#[derive(Debug, Serialize)]
struct Lookup {
    at: u64,
    result: &'static str,
    reason: MissReason,
}

#[derive(Debug, Serialize)]
struct TagReport {
    tag: String,
    invalidated_at: Option<u64>,
    by: Option<AuthorReport>,
}

/// Converts the times of a cache into those of a calendar.
#[derive(Clone, Copy)]
struct Calendar {
    tick: Tick,
    now: SystemTime,
}

impl Calendar {
    fn unix(self, at: Tick) -> u64 {
        let (now, elapsed) = (unix_millis(self.now), whole_millis(self.tick.since(at)));
        (now + whole_millis(at.since(self.tick))).saturating_sub(elapsed)
    }

    /// `None` for a time that never comes.
    fn unix_or_never(self, at: Tick) -> Option<u64> {
        (at != Tick::NEVER).then(|| self.unix(at))
    }
}

/// What the records say about one stored key.
struct Found {
    state: State,
    reason: Option<MissReason>,
    entry: Option<FoundEntry>,
}

struct FoundEntry {
    facts: EntryFacts,
    removed: Option<Tick>,
    bytes: Option<u64>,
}

impl Insight {
    /// Explains a key of a cache. The text can be the stored key, or a key as an attribute spells it. `None`
    /// if there is no cache with this name.
    pub fn explain(&self, cache: &str, text: &str) -> Option<Explanation> {
        let known = self.cache(cache)?;
        let engine = &known.cache.engine;
        let mut candidates = self.keys.meant(text);
        let loads = engine.running_loads();
        let found = |stored: &String| find(engine, engine.key(stored), &loads);
        // Of several functions with such a key, the one that knows most about it.
        let best = candidates.iter().map(found).enumerate().max_by_key(|(at, found)| {
            let rank = match found.state {
                State::Fresh => 5,
                State::Stale => 4,
                State::Loading => 3,
                State::Missing if found.entry.is_some() => 2,
                State::Missing => i32::from(found.reason.is_some()),
            };
            (rank, usize::MAX - at)
        });
        let (at, found) = best?;
        Some(self.explanation(known, candidates.swap_remove(at), found))
    }

    fn cause(&self, engine: &Engine, key: KeyRef<'_>) -> Option<String> {
        let lagged = || has_lagged(engine, key).then(|| "the source may have lagged".to_owned());
        broken_dependency(engine, key).map(|name| self.because(&name)).or_else(lagged)
    }

    fn explanation(&self, known: &Watched, stored_key: String, found: Found) -> Explanation {
        let engine = &known.cache.engine;
        let calendar = Calendar { tick: engine.now(), now: SystemTime::now() };
        let site = self.keys.function_of_key(&stored_key);
        let stale_window = site.map_or(0, |site| site.load_policy().keep());
        let journal: Vec<_> =
            journal::after(0).into_iter().filter(|event| event.cache == engine.id()).collect();
        let tags: Vec<_> = found
            .entry
            .iter()
            .flat_map(|entry| entry.facts.tags.given_names().chain(tag_of_new_row(&journal, &entry.facts)))
            .map(|tag| {
                let event =
                    latest(&journal, |scope, target| scope == Scope::Tag && forms::are_same(target, tag));
                TagReport {
                    tag: tag.to_owned(),
                    invalidated_at: event.map(|event| calendar.unix(event.tick)),
                    by: event.and_then(author),
                }
            })
            .collect();
        let entry = found.entry.map(|FoundEntry { facts: entry, removed, bytes: weight_bytes }| {
            let stored_at = calendar.unix(entry.created);
            // The sweeper removes an entry some time after its tag was invalidated, but the invalidation is
            // the cause.
            let by_tag = tags.iter().filter_map(|tag| tag.invalidated_at).filter(|at| *at >= stored_at).max();
            let removed_at = match found.reason {
                Some(MissReason::Invalidated) => {
                    by_tag.or(removed.map(|at| calendar.unix(at))).or(Some(calendar.unix(calendar.tick)))
                }
                _ => removed.map(|at| calendar.unix(at)),
            };
            EntryReport {
                stored_at,
                removed_at,
                fresh_until: calendar.unix_or_never(entry.fresh_until),
                usable_until: calendar.unix_or_never(entry.fresh_until.plus(stale_window)),
                provisional_until: calendar.unix_or_never(entry.provisional_until),
                weight_bytes,
                hits: entry.hits,
                source: match entry.stored_by {
                    StoredBy::Put => "put",
                    StoredBy::Load => "load",
                    StoredBy::Refresh => "refresh",
                },
            }
        });
        let is_by_tag = entry.as_ref().is_some_and(|entry| {
            tags.iter().any(|tag| tag.invalidated_at.is_some() && tag.invalidated_at == entry.removed_at)
        });
        let removal = latest(&journal, |scope, target| match scope {
            Scope::Key => without_zones(target) == without_zones(&stored_key),
            Scope::Namespace | Scope::Prefix => covers(target, &stored_key),
            Scope::Everything => true,
            Scope::Tag => false,
        });
        let miss = observe(engine).misses.latest(|miss| miss.key.as_str() == stored_key).into_iter().next();
        Explanation {
            key: self.keys.shown(&stored_key).to_owned(),
            now: unix_millis(calendar.now),
            cache: known.name.clone(),
            function: site.map(CallSite::name),
            ttl_ms: site.and_then(CallSite::ttl).and_then(read_duration).map(whole_millis),
            because: self.cause(engine, engine.key(&stored_key)).map(|cause| {
                let what = if found.state == State::Missing { "removed" } else { "loaded again" };
                format!("{what} because {cause}")
            }),
            state: found.state,
            reason: found.reason,
            last_lookup: miss.filter(|_| found.state != State::Fresh).map(|miss| Lookup {
                at: calendar.unix(miss.at),
                result: "miss",
                reason: miss.reason,
            }),
            removed_by: removal
                .filter(|_| found.reason == Some(MissReason::Invalidated) && !is_by_tag)
                .and_then(author),
            entry,
            tags,
            stored_key,
        }
    }
}

/// The latest invalidation that fits.
/// The tag that has ended a list or a `None` which did not have it.
fn tag_of_new_row<'a>(journal: &'a [Arc<JournalEvent>], entry: &EntryFacts) -> Option<&'a str> {
    let has = |tag: &str| entry.tags.names().any(|own| own == tag);
    journal.iter().filter(|event| event.tick >= entry.created).find_map(|event| match &event.what {
        Happened::Invalidated { scope: Scope::Tag, target, .. } => {
            (!has(target) && implied::by(target).into_iter().any(has)).then_some(&**target)
        }
        _ => None,
    })
}

fn latest(journal: &[Arc<JournalEvent>], fits: impl Fn(Scope, &str) -> bool) -> Option<&JournalEvent> {
    let mut latest_first = journal.iter().rev().map(|event| &**event);
    latest_first.find(|event| match &event.what {
        Happened::Invalidated { scope, target, .. } => fits(*scope, target),
        Happened::LoadFailed { .. } => false,
    })
}

fn author(event: &JournalEvent) -> Option<AuthorReport> {
    match &event.what {
        Happened::Invalidated { by, .. } => Some(by.into()),
        Happened::LoadFailed { .. } => None,
    }
}

/// Looks for a key in the store, among the running loads, and in the records.
fn find(engine: &Engine, key: KeyRef<'_>, loads: &[RunningLoad]) -> Found {
    let (now, recorder) = (engine.now(), observe(engine));
    let stored = engine.memory.peek(key);
    let stored = stored.filter(|entry| !entry.stored.is_failure());
    let state = stored.as_ref().map(|entry| engine.state_of(entry, now));
    let facts = stored.as_ref().map(|entry| FoundEntry {
        facts: entry.facts(),
        removed: None,
        bytes: Some(engine.size_of(key.as_str(), entry)),
    });
    match state {
        Some(EntryState::Live) => return Found { state: State::Fresh, reason: None, entry: facts },
        Some(EntryState::Stale) => {
            return Found { state: State::Stale, reason: Some(MissReason::Expired), entry: facts };
        }
        _ => {}
    }
    let dead = stored.as_ref().and_then(|entry| why_unusable(engine, entry, now));
    let removed = recorder.removed.latest(|removed| removed.key.as_ref() == key).into_iter().next();
    let reason = recorder.absences.get(key.hash()).map(|absence| absence.reason);
    let is_loading = loads.iter().any(|load| load.key.as_ref() == key);
    Found {
        state: if is_loading { State::Loading } else { State::Missing },
        reason: dead.or(reason).or(removed.as_ref().map(|removed| removed.reason)),
        entry: facts.or_else(|| {
            let removed = removed?;
            let bytes = engine.is_in_bytes(key.as_key()).then_some(u64::from(removed.entry.weight));
            Some(FoundEntry { facts: removed.entry, removed: Some(removed.at), bytes })
        }),
    }
}
