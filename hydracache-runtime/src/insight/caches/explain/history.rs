//! [`History`]: the invalidations and failed loads in the journal that concern one key.

use std::iter;
use std::time::Duration;

use serde::Serialize;

use super::calendar::Calendar;
use super::found::FoundEntry;
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::{Kind, Name};
use crate::engine::{Engine, Scope};
use crate::event::MissReason;
use crate::insight::Audience;
use crate::insight::keys::KeyNames;
use crate::insight::writes::authors::{AuthorReport, scope_name};
use crate::key::tag::{Reserved, forms, implied};
use crate::key::zones::without_zones;
use crate::key::{covers, in_other_versions, without_version};
use crate::observe::broken_dependency;
use crate::observe::journal::{self, Happened, JournalEvent};

/// An invalidation enters the journal after it has changed the cache, but not later than this.
const DELAY: Duration = Duration::from_millis(100);

/// The journal of the process at one moment.
pub(super) struct History {
    events: Vec<Arc<JournalEvent>>,
    /// The id of the cache of the key, and its calendar.
    cache: u64,
    calendar: Calendar,
}

/// An invalidation that has ended or expired an entry.
#[derive(Debug, Serialize)]
pub(super) struct Cause {
    at: u64,
    scope: &'static str,
    /// `None` for a tag that the cache has added by itself.
    target: Option<String>,
    #[serde(flatten)]
    author: AuthorReport,
}

#[derive(Debug, Serialize)]
pub(super) struct Failure {
    at: u64,
    error: Option<String>,
}

impl History {
    pub(super) fn read(engine: &Engine, calendar: Calendar) -> Self {
        Self { events: journal::after(0), cache: engine.id(), calendar }
    }

    /// The calendar of any cache. Each clock has its own start.
    pub(super) fn calendar_of(&self, engine: &Engine) -> Calendar {
        if engine.id() == self.cache { self.calendar } else { Calendar::of(engine) }
    }

    /// The events of one cache, the oldest first.
    fn of(&self, engine: &Engine) -> impl DoubleEndedIterator<Item = &JournalEvent> {
        let cache = engine.id();
        self.events.iter().map(|event| &**event).filter(move |event| event.cache == cache)
    }

    /// The first recorded invalidation that has reached an entry. `None` if the entry has not been
    /// invalidated, or if the journal no longer has the cause.
    pub(super) fn removal(&self, engine: &Engine, key: &str, entry: &FoundEntry) -> Option<&JournalEvent> {
        if entry.ended != Some(MissReason::Invalidated) {
            return None;
        }
        let created = entry.facts.created;
        let inner = inner_names(engine, key, entry);
        let has_reached = |event: &&JournalEvent| {
            let is_in_time = entry.left_the_store.is_none_or(|left| event.tick.since(left) <= DELAY);
            is_in_time && (reaches(event, key, entry) || inner.iter().any(|name| breaks(event, name)))
        };
        // With a coarse clock, the write before a load can have the same time as that load.
        let later = self.of(engine).filter(|event| event.tick > created).find(has_reached);
        later.or_else(|| self.of(engine).filter(|event| event.tick == created).rfind(has_reached))
    }

    /// The call that has expired an entry before its time.
    pub(super) fn expiry(&self, engine: &Engine, key: &str, entry: &FoundEntry) -> Option<&JournalEvent> {
        // A removal that has found a fresh entry is logged alike, but leaves the expiry in the future.
        self.of(engine).find(|event| match &event.what {
            Happened::Invalidated { scope: Scope::Key, target, entries: Some(1), .. } => {
                is_logged_at(event, entry.facts.fresh_until) && is_same_key(target, key)
            }
            _ => false,
        })
    }

    /// The latest invalidation of a tag.
    pub(super) fn last_of_tag(&self, engine: &Engine, tag: &str) -> Option<&JournalEvent> {
        self.of(engine).rfind(|event| tag_of(event).is_some_and(|target| forms::are_same(target, tag)))
    }

    pub(super) fn last_failure(&self, engine: &Engine, stored_key: &str) -> Option<Failure> {
        self.of(engine).rev().find_map(|event| match &event.what {
            Happened::LoadFailed { key, error } if key == stored_key => {
                Some(Failure { at: self.calendar.unix(event.tick), error: error.clone() })
            }
            _ => None,
        })
    }

    pub(super) fn cause(&self, keys: &KeyNames, event: &JournalEvent) -> Option<Cause> {
        let Happened::Invalidated { scope, target, by, .. } = &event.what else { return None };
        let is_shown = *scope != Scope::Tag || is_for_people(target);
        Some(Cause {
            at: self.calendar.unix(event.tick),
            scope: scope_name(*scope),
            target: is_shown.then(|| keys.target_for(Audience::Operator, *scope, target)),
            author: by.into(),
        })
    }
}

pub(super) fn tag_of(event: &JournalEvent) -> Option<&str> {
    match &event.what {
        Happened::Invalidated { scope: Scope::Tag, target, .. } => Some(target),
        _ => None,
    }
}

pub(super) fn is_for_people(tag: &str) -> bool {
    Reserved::of(tag).is_none_or(Reserved::is_shown_to_people)
}

/// Whether an event is that of a change at this time.
fn is_logged_at(event: &JournalEvent, changed: Tick) -> bool {
    changed <= event.tick && event.tick.since(changed) <= DELAY
}

/// Whether an event has invalidated the key, a tag or the namespace of an entry.
fn reaches(event: &JournalEvent, key: &str, entry: &FoundEntry) -> bool {
    let Happened::Invalidated { scope, target, .. } = &event.what else { return false };
    let tags = &entry.facts.tags;
    // These two remove the entry at once. Otherwise the event of the key was only an expiry.
    let has_removed = entry.left_the_store.is_some_and(|left| is_logged_at(event, left));
    match scope {
        Scope::Key => has_removed && is_same_key(target, key),
        Scope::Prefix => has_removed && in_each_version(target).any(|prefix| covers(&prefix, key)),
        Scope::Tag => has_form_of(target, || tags.names()),
        Scope::Namespace => in_each_version(target).any(|namespace| namespace == tags.namespace_name()),
        Scope::Everything => true,
    }
}

/// Whether an event has invalidated something that a loader has read.
fn breaks(event: &JournalEvent, Name { kind, text }: &Name) -> bool {
    let Happened::Invalidated { scope, target, .. } = &event.what else { return false };
    match (scope, kind) {
        (Scope::Tag, Kind::Tag) => has_form_of(target, || iter::once(text.as_str())),
        (Scope::Key, Kind::Key | Kind::RewrittenKey) | (Scope::Namespace, Kind::Namespace) => {
            without_version(target) == without_version(text)
        }
        _ => false,
    }
}

/// The broken dependencies of an entry in its own cache. Of a removed entry, only one is recorded.
fn inner_names(engine: &Engine, key: &str, entry: &FoundEntry) -> Vec<Name> {
    match &entry.stored {
        Some(stored) => stored.dependencies().map_or_default(|all| all.broken_at_home().collect()),
        None => broken_dependency(engine, engine.key(key)).into_iter().collect(),
    }
}

/// Whether the invalidation of `tag` reaches one of `tags`.
pub(super) fn has_form_of<'a, I: Iterator<Item = &'a str>>(tag: &str, tags: impl Fn() -> I) -> bool {
    implied::with_forms(tag)
        .any(|form| tags().any(|own| own == form || Reserved::Query.strip(own) == Some(&form)))
}

fn is_same_key(target: &str, key: &str) -> bool {
    in_each_version(target).any(|target| without_zones(&target) == without_zones(key))
}

fn in_each_version(target: &str) -> impl Iterator<Item = String> {
    iter::once(target.to_owned()).chain(in_other_versions(target))
}
