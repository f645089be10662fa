//! Explains one key: whether it is in the cache, since when and until when, or why not.
//!
//! Each field is a recorded fact. The records are limited, so an absent field means "no record", and never
//! "it has not happened".
//!
//! | file | contains |
//! |---|---|
//! | `found.rs` | the entry of a key, in the store or among the removed ones |
//! | `history.rs` | the invalidations and failed loads that concern it |
//! | `parts.rs` | its tags, and the entries that its loader has read |
//! | `near.rs` | the keys that a text without a record may mean |
//! | `calendar.rs` | the times of a cache as those of a calendar |

mod calendar;
mod found;
mod history;
pub(in crate::insight) mod near;
mod parts;

use std::cmp::Reverse;

use serde::Serialize;

use self::calendar::Calendar;
use self::found::{EntryReport, Found, FoundEntry, State};
use self::history::{Cause, Failure, History};
use self::parts::Parts;
use crate::audit::AuditFinding;
use crate::engine::Engine;
use crate::entry::StoredBy;
use crate::event::MissReason;
use crate::functions::descriptors::call_site::CallSite;
use crate::insight::keys::KeyNames;
use crate::insight::lifetime::{TimeToLive, refreshes_in_background};
use crate::insight::rows::Rows;
use crate::insight::watched::WatchedCaches;
use crate::insight::writes::authors::AuthorReport;
use crate::insight::{Insight, Watched};
use crate::observe::journal::Author;
use crate::observe::{broken_dependency, has_lagged, observe};

/// What is known about a key.
#[derive(Debug, Serialize)]
pub struct Explanation {
    /// The key as people know it.
    key: String,
    /// The key as the cache stores it.
    stored_key: String,
    now: u64,
    cache: String,
    /// For a key without a record, the only function of this cache whose keys have this form.
    function: Option<&'static str>,
    #[serde(flatten)]
    ttl: TimeToLive,
    refreshes_in_background: bool,
    state: State,
    /// Why the key is not in the cache. `None` if it is, or if there is no record of it.
    reason: Option<MissReason>,
    /// Why calls do not use the memory at all.
    unused: Option<Unused>,
    /// The running write that keeps calls from the entry.
    hidden_by: Option<RunningWrite>,
    entry: Option<EntryReport>,
    load_started_at: Option<u64>,
    /// Hits are not recorded, so there may have been later calls.
    last_miss: Option<Miss>,
    last_failure: Option<Failure>,
    /// The first recorded invalidation that has reached the entry.
    removed_by: Option<Cause>,
    /// Who has expired the entry before its time.
    expired_by: Option<Cause>,
    /// Set if the last value was invalidated through a dependency, or was provisional.
    #[serde(skip_serializing_if = "Option::is_none")]
    because: Option<String>,
    #[serde(flatten)]
    parts: Parts,
    audit: Option<Audited>,
    /// Known keys that resemble one without a record.
    near: Vec<String>,
}

#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "snake_case")]
enum Unused {
    Bypass,
    CacheOff,
    NoLease,
}

#[derive(Debug, Serialize)]
struct RunningWrite {
    /// `None` if it hides the entry through another cache, whose clock has its own start.
    since: Option<u64>,
    #[serde(flatten)]
    author: AuthorReport,
}

#[derive(Debug, Serialize)]
struct Miss {
    at: u64,
    reason: MissReason,
}

/// The stale answers that the audit has found for the function of a key.
#[derive(Debug, Serialize)]
struct Audited {
    checked: u64,
    outdated: u64,
    /// The latest of them, if it was for this key.
    finding: Option<AuditFinding>,
}

impl Insight {
    /// Explains a key of a cache. The text can be the stored key, or a key as an attribute spells it or as
    /// the page prints it. `None` if there is no cache with this name. For a text without a record, it
    /// visits every entry once in a while: O(entries).
    pub fn explain(&self, cache: &str, text: &str) -> Option<Explanation> {
        let known = &self.caches.get(cache)?;
        Explainer { known, caches: &self.caches, rows: &self.rows, keys: &self.keys }.explain(text)
    }
}

/// Explains the keys of one cache.
struct Explainer<'a> {
    known: &'a Watched,
    /// A loader may have read other caches.
    caches: &'a WatchedCaches,
    rows: &'a Rows,
    keys: &'a KeyNames,
}

impl Explainer<'_> {
    fn explain(&self, text: &str) -> Option<Explanation> {
        let engine = &self.known.cache.engine;
        let mut candidates = self.keys.meant(text);
        let loads = engine.inspector().running_loads();
        let all_found = candidates.iter().map(|stored| Found::of(engine, stored, &loads));
        // Several functions may have such a key. The best known one is explained, and of equals the first.
        let (at, found) = all_found.enumerate().max_by_key(|(at, found)| (found.rank(), Reverse(*at)))?;
        if found.has_record() {
            return Some(self.explanation(candidates.swap_remove(at), &found));
        }
        let near = self.known.near_keys.of(engine, self.keys, text);
        if let Some(stored) = near.printed_alike() {
            return Some(self.explanation(stored.to_owned(), &Found::of(engine, stored, &loads)));
        }
        let unknown = self.explanation(self.likeliest(candidates), &found);
        Some(Explanation {
            near: near.keys().map(|key| self.keys.shown(key).to_owned()).collect(),
            ..unknown
        })
    }

    /// Of keys without a record: that of the only function in this cache, or else the first, which is the
    /// text itself.
    fn likeliest(&self, mut candidates: Vec<String>) -> String {
        let is_of_this_cache = |key: &&String| {
            let row = self.keys.function_of_key(key).and_then(|site| self.rows.position_of(site));
            row.is_some_and(|at| self.rows[at].cache.as_ref().is_none_or(|name| *name == self.known.name))
        };
        match candidates.iter().filter(is_of_this_cache).collect::<Vec<_>>()[..] {
            [only] => only.clone(),
            _ => candidates.swap_remove(0),
        }
    }

    fn explanation(&self, stored_key: String, found: &Found) -> Explanation {
        let known = self.known;
        let engine = &known.cache.engine;
        let calendar = Calendar::of(engine);
        let history = History::read(engine, calendar);
        let site = self.keys.function_of_key(&stored_key);
        let subject = site.and_then(|site| self.rows.position_of(site)).map(|at| &self.rows[at]);
        let is_bypassed = subject.and_then(|row| row.state()).is_some_and(|state| state.is_bypassed());
        let entry = found.entry.as_ref();
        let removal = entry.and_then(|entry| history.removal(engine, &stored_key, entry));
        let expiry = entry.and_then(|entry| history.expiry(engine, &stored_key, entry));
        let misses = observe(engine).misses.latest(|miss| miss.key.as_str() == stored_key);
        Explanation {
            key: self.keys.shown(&stored_key).to_owned(),
            now: calendar.unix(calendar.now()),
            cache: known.name.clone(),
            function: site.map(CallSite::name),
            ttl: subject.map_or_default(|subject| TimeToLive::of(subject, self.caches)),
            refreshes_in_background: site.is_some_and(refreshes_in_background),
            state: found.state,
            reason: found.reason,
            unused: why_unused(engine, is_bypassed),
            hidden_by: entry.and_then(|entry| hiding_write(engine, &stored_key, entry, calendar)),
            entry: entry.map(|entry| entry.report(engine, site, removal.map(|event| event.tick), calendar)),
            load_started_at: found.load_started.map(|at| calendar.unix(at)),
            last_miss: misses.first().map(|miss| Miss { at: calendar.unix(miss.at), reason: miss.reason }),
            last_failure: history.last_failure(engine, &stored_key),
            removed_by: removal.and_then(|event| history.cause(self.keys, event)),
            expired_by: expiry.and_then(|event| history.cause(self.keys, event)),
            because: self.because_of(engine, &stored_key, found),
            parts: entry.map_or_default(|entry| self.parts(entry, &history, removal)),
            audit: audited(known, site, &stored_key),
            near: Vec::new(),
            stored_key,
        }
    }

    /// Why the last value of a key was dropped, if that was through a dependency or because it was
    /// provisional.
    fn because_of(&self, engine: &Engine, stored_key: &str, found: &Found) -> Option<String> {
        let is_loaded = found.entry.as_ref().is_some_and(|entry| entry.facts.stored_by == StoredBy::Load);
        let what = match (found.state, found.reason) {
            (State::Missing, Some(MissReason::Invalidated | MissReason::Overtaken)) => "removed",
            (State::Loading, _) => "loaded again",
            (State::Fresh | State::Stale, _) if is_loaded => "loaded again",
            // The records are about a value before this one.
            _ => return None,
        };
        let key = engine.key(stored_key);
        let cause = if has_lagged(engine, key) {
            "the source may have lagged".to_owned()
        } else {
            self.keys.because(&broken_dependency(engine, key)?)
        };
        Some(format!("{what} because {cause}"))
    }
}

fn why_unused(engine: &Engine, is_bypassed: bool) -> Option<Unused> {
    if engine.validity.is_off() {
        Some(Unused::CacheOff)
    } else if is_bypassed {
        Some(Unused::Bypass)
    } else if !engine.leases.may_answer() {
        Some(Unused::NoLease)
    } else {
        None
    }
}

fn hiding_write(engine: &Engine, key: &str, entry: &FoundEntry, calendar: Calendar) -> Option<RunningWrite> {
    let stored = entry.stored.as_ref().filter(|_| entry.ended.is_none())?;
    let write = engine.hidings.hiding_write(engine.key(key), stored)?;
    let is_here = engine.hidings.snapshot().reach(key, &stored.tags, stored.dependencies().map(|all| &**all));
    let author = AuthorReport::from(&Author::Code(write.place));
    Some(RunningWrite { since: is_here.then(|| calendar.unix(write.since)), author })
}

/// `None` unless the audit has found a stale answer for this key or its function.
fn audited(known: &Watched, site: Option<&CallSite>, stored_key: &str) -> Option<Audited> {
    known.cache.audit_report()?.functions.into_iter().find_map(|function| {
        let finding = function.latest.filter(|finding| finding.key == stored_key);
        let is_of_function = function.outdated > 0 && site.is_some_and(|site| site.name() == function.name);
        let concerns_key = is_of_function || finding.is_some();
        concerns_key.then_some(Audited { checked: function.checked, outdated: function.outdated, finding })
    })
}
