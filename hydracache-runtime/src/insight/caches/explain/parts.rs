//! [`Parts`]: the tags of an entry, and what its loader has read.

use serde::Serialize;

use super::Explainer;
use super::found::FoundEntry;
use super::history::{History, has_form_of, is_for_people, tag_of};
use crate::base::sync::Arc;
use crate::dependency::{Dependencies, KeyVersionTable, Kind};
use crate::insight::Watched;
use crate::insight::writes::authors::AuthorReport;
use crate::key::in_all_versions;
use crate::key::tag::forms;
use crate::observe::journal::{Happened, JournalEvent};

/// How many inherited tags are listed, and how many inner entries.
const LISTED: usize = 50;

/// Of an entry that has left the store, only its own tags are known.
#[derive(Debug, Default, Serialize)]
pub(super) struct Parts {
    tags: Vec<TagReport>,
    /// The keys that its loader has read, directly or through other cached calls.
    inner: Vec<InnerReport>,
    /// It depends on more than is listed.
    depends_on_more: bool,
}

#[derive(Debug, Serialize)]
struct TagReport {
    tag: String,
    cache: String,
    /// It is the tag of an inner entry.
    inherited: bool,
    /// The latest recorded invalidation.
    invalidated_at: Option<u64>,
    by: Option<AuthorReport>,
}

#[derive(Debug, Serialize)]
struct InnerReport {
    key: String,
    cache: String,
    /// When the entry was stored that the key has now. `None` if it has no valid one.
    stored_at: Option<u64>,
}

impl Parts {
    fn has_tag(&self, cache: &str, tag: &str) -> bool {
        self.tags.iter().any(|known| known.cache == cache && forms::are_same(&known.tag, tag))
    }
}

impl Explainer<'_> {
    /// `removal` is the invalidation that has ended the entry.
    pub(super) fn parts(
        &self,
        entry: &FoundEntry,
        history: &History,
        removal: Option<&JournalEvent>,
    ) -> Parts {
        let known = self.known;
        let own = entry.facts.tags.given_names().map(|tag| tag_report(known, tag, false, history));
        let mut parts = Parts { tags: own.collect(), ..Parts::default() };
        if let Some(dependencies) = entry.stored.as_ref().and_then(|stored| stored.dependencies()) {
            self.add_inner(&mut parts, dependencies, history);
        }
        // The tag of a new row ends each list and each `None` that the row could enter.
        if let Some(event) = removal
            && let Some(tag) = tag_of(event).filter(|tag| is_for_people(tag))
            && !parts.has_tag(&known.name, tag)
        {
            let is_inherited = !has_form_of(tag, || entry.facts.tags.names());
            parts.tags.push(tag_report(known, tag, is_inherited, history));
        }
        parts
    }

    fn add_inner(&self, parts: &mut Parts, dependencies: &Dependencies, history: &History) {
        let caches = self.caches.all();
        let most_tags = parts.tags.len() + LISTED;
        for (table, kind, text) in dependencies.listed() {
            let Some(known) = caches.iter().find(|known| has_table(known, table)) else {
                parts.depends_on_more = true;
                continue;
            };
            match kind {
                Kind::Flush | Kind::Namespace => {}
                Kind::Tag if !is_for_people(text) => {}
                Kind::Tag if parts.tags.len() < most_tags => {
                    if !parts.has_tag(&known.name, text) {
                        parts.tags.push(tag_report(known, text, true, history));
                    }
                }
                Kind::Key | Kind::RewrittenKey if parts.inner.len() < LISTED => {
                    parts.inner.push(self.inner_report(known, text, history));
                }
                _ => parts.depends_on_more = true,
            }
        }
        // The dependencies are in no order, and may repeat.
        parts.tags[most_tags - LISTED..].sort_by(|one, other| one.tag.cmp(&other.tag));
        parts.inner.sort_by(|one, other| (&one.key, &one.cache).cmp(&(&other.key, &other.cache)));
        parts.inner.dedup_by(|one, other| one.key == other.key && one.cache == other.cache);
    }

    /// `name` is a key without the version of its function.
    fn inner_report(&self, known: &Watched, name: &str, history: &History) -> InnerReport {
        let engine = &known.cache.engine;
        let of_function = in_all_versions(name).find(|key| self.keys.function_of_key(key).is_some());
        let key = of_function.as_deref().unwrap_or(name);
        let calendar = history.calendar_of(engine);
        InnerReport {
            key: self.keys.shown(key).to_owned(),
            cache: known.name.clone(),
            stored_at: engine.peek_valid(engine.key(key)).map(|entry| calendar.unix(entry.created)),
        }
    }
}

fn has_table(known: &Watched, table: &Arc<KeyVersionTable>) -> bool {
    known.cache.engine.tracker().known_version_table().is_some_and(|own| Arc::ptr_eq(own, table))
}

fn tag_report(known: &Watched, tag: &str, inherited: bool, history: &History) -> TagReport {
    let engine = &known.cache.engine;
    let event = history.last_of_tag(engine, tag);
    let by = event.and_then(|event| match &event.what {
        Happened::Invalidated { by, .. } => Some(by.into()),
        Happened::LoadFailed { .. } => None,
    });
    let invalidated_at = event.map(|event| history.calendar_of(engine).unix(event.tick));
    TagReport { tag: tag.to_owned(), cache: known.name.clone(), inherited, invalidated_at, by }
}
