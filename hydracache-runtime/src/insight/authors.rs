//! Who invalidates: the attribute or the call behind an invalidation, and how often.

use std::collections::{HashMap, HashSet};
use std::time::SystemTime;

use serde::Serialize;

use super::Insight;
use super::numbers::{float, rounded};
use crate::base::sync::Arc;
use crate::engine::Scope;
use crate::functions::call_site::CallSite;
use crate::functions::invalidator::Invalidator;
use crate::functions::submitted;
use crate::functions::tag_template::TagTemplate;
use crate::observe::journal::{self, Author, Happened, JournalEvent};
use crate::observe::observe;

/// A file and a line.
type Place = (&'static str, u32);

/// A place in the source code that invalidates.
#[derive(Debug, Clone, Default, Serialize)]
pub(super) struct AuthorReport {
    /// The name of a person who used the actuator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) by: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) function: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) file: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) line: Option<u32>,
    /// Another node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) node: Option<String>,
}

/// What invalidates the entries of a function.
#[derive(Debug, Clone, Serialize)]
pub(super) struct InvalidatedBy {
    pub(super) function: String,
    /// The tag, key or namespace as it is written in the source code, if it is known.
    pub(super) target: String,
    pub(super) scope: &'static str,
    pub(super) file: &'static str,
    pub(super) line: u32,
    pub(super) per_minute: f64,
    /// How many of the latest invalidated entries of the function it has ended.
    pub(super) entries_ended: u64,
}

impl From<&Author> for AuthorReport {
    fn from(author: &Author) -> Self {
        match author {
            Author::Code(place) => {
                let (file, line) = (place.file(), place.line());
                Self {
                    function: Some(function_at(file, line)),
                    file: Some(file),
                    line: Some(line),
                    ..Self::default()
                }
            }
            Author::Person(name) => Self { by: Some(name.to_string()), ..Self::default() },
            Author::Node(name) => Self {
                function: Some("another node".to_owned()),
                node: Some(name.to_string()),
                ..Self::default()
            },
            Author::Bus => Self { function: Some("lost messages of the bus".to_owned()), ..Self::default() },
        }
    }
}

/// The name of the annotated function at a place, or that the call stands in ordinary code.
fn function_at(file: &str, line: u32) -> String {
    let writer =
        submitted::invalidators().into_iter().find(|writer| (writer.file(), writer.line()) == (file, line));
    let cached = || submitted::functions().iter().find(|site| (site.file(), site.line()) == (file, line));
    match writer {
        Some(writer) => name_of(writer),
        None => cached().map_or_else(|| "direct call".to_owned(), |site| site.name().to_owned()),
    }
}

/// The function of an `#[invalidates]`, with the last part of its module.
pub(super) fn name_of(writer: &Invalidator) -> String {
    let module = writer.module().rsplit("::").next().unwrap_or_default();
    format!("{module}::{}", writer.function())
}

pub(super) fn scope_name(scope: Scope) -> &'static str {
    match scope {
        Scope::Key => "key",
        Scope::Tag => "tag",
        Scope::Namespace => "function",
        Scope::Prefix => "prefix",
        Scope::Everything => "cache",
    }
}

impl Insight {
    /// The attributes that invalidate entries of a function, and the calls that did so recently. The one
    /// that has ended the most entries comes first.
    pub(super) fn invalidated_by(&self, site: &'static CallSite) -> Vec<InvalidatedBy> {
        let recent = journal::after(0);
        let now = SystemTime::now();
        // The journal may reach back less far than the window.
        let covered = recent.first().map_or(self.started_at, |first| first.at.max(self.started_at));
        let minutes = now.duration_since(covered).unwrap_or_default().as_secs_f64().max(1.0) / 60.0;
        let tags = site.carried_tags();
        let mut times: HashMap<Place, (u64, String, &'static str)> = HashMap::new();
        let (ended, ending) = self.entries_ended(site, &recent);
        for event in recent
            .iter()
            .filter(|event| self.caches.iter().any(|known| known.cache.engine.id() == event.cache))
        {
            let Happened::Invalidated { scope, target, by: Author::Code(place), .. } = &event.what else {
                continue;
            };
            let concerns = match scope {
                Scope::Tag => {
                    let target = TagTemplate::exact(target);
                    tags.iter().any(|tag| !tag.is_unknown() && tag.meets(&target))
                }
                Scope::Key | Scope::Prefix => target.starts_with(site.prefix()),
                Scope::Namespace => target == site.escaped_namespace(),
                Scope::Everything => true,
            };
            if concerns || ending.contains(&event.id) {
                let shown = if *scope == Scope::Namespace { site.name() } else { self.keys.shown(target) };
                let known = times.entry((place.file(), place.line()));
                known.or_insert_with(|| (0, shown.to_owned(), scope_name(*scope))).0 += 1;
            }
        }
        let mut all: Vec<_> = Self::writes_to(site).collect();
        for write in &mut all {
            if let Some((count, ..)) = times.remove(&(write.file, write.line)) {
                write.per_minute = rounded(float(count) / minutes);
            }
        }
        all.extend(times.into_iter().map(|((file, line), (count, target, scope))| InvalidatedBy {
            function: function_at(file, line),
            target,
            scope,
            file,
            line,
            per_minute: rounded(float(count) / minutes),
            entries_ended: 0,
        }));
        for write in &mut all {
            write.entries_ended = ended.get(&(write.file, write.line)).copied().unwrap_or(0);
        }
        all.sort_by(|one, other| {
            other.entries_ended.cmp(&one.entries_ended).then(other.per_minute.total_cmp(&one.per_minute))
        });
        all
    }

    /// How many entries of a function each place has ended, and the ids of those events. Tags have no list of
    /// their entries, so each entry that was found invalid is traced to the first event that has reached it.
    fn entries_ended(
        &self,
        site: &CallSite,
        events: &[Arc<JournalEvent>],
    ) -> (HashMap<Place, u64>, HashSet<u64>) {
        let (mut ended, mut ending, mut seen) = (HashMap::new(), HashSet::new(), HashSet::new());
        for engine in self.caches.iter().map(|known| &known.cache.engine) {
            let own = observe(engine).invalidated.latest(|one| one.key.as_str().starts_with(site.prefix()));
            for one in own.iter().filter(|one| seen.insert((one.key.clone(), one.entry.created.raw()))) {
                let since_load = |event: &&Arc<JournalEvent>| {
                    event.cache == engine.id() && event.tick >= one.entry.created
                };
                if let Some(event) =
                    events.iter().filter(since_load).find(|event| event.reaches(&one.key, &one.entry))
                    && let Happened::Invalidated { by: Author::Code(place), .. } = &event.what
                {
                    *ended.entry((place.file(), place.line())).or_default() += 1;
                    ending.insert(event.id);
                }
            }
        }
        (ended, ending)
    }
}
