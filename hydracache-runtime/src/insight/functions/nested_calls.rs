//! Nested calls: which functions read which, and what invalidated a value.

use std::collections::{BTreeSet, HashMap};

use serde::Serialize;

use crate::dependency::{Kind, Name};
use crate::functions::descriptors::call_site::CallSite;
use crate::insight::rows::subject::Subject;
use crate::insight::{Audience, Insight};
use crate::key::in_all_versions;

/// The cached calls that a function was seen to make, and the functions that were seen to call it.
#[derive(Debug, Serialize)]
pub(crate) struct Neighbours {
    /// Names of functions.
    reads: Vec<&'static str>,
    /// The first segments of other keys.
    reads_keys: Vec<String>,
    read_by: Vec<String>,
}

/// The rows that were seen to call each function, by its namespace.
pub(crate) struct Callers<'a>(HashMap<&'a str, Vec<usize>>);

impl Insight {
    pub(crate) fn callers(&self) -> Callers<'_> {
        let mut callers = HashMap::<_, Vec<_>>::new();
        for (at, subject) in self.subjects.iter().enumerate() {
            for read in reads(subject) {
                callers.entry(read).or_default().push(at);
            }
        }
        Callers(callers)
    }

    /// The other rows that call a function, directly or through others.
    pub(crate) fn callers_of(&self, function: usize, callers: &Callers<'_>) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        let mut open = vec![function];
        while let Some(at) = open.pop() {
            let direct = self.subjects[at].site().and_then(|site| callers.0.get(site.escaped_namespace()));
            open.extend(
                direct.into_iter().flatten().filter(|&&caller| caller != function && found.insert(caller)),
            );
        }
        found
    }

    pub(crate) fn neighbours(&self, subject: &Subject, audience: Audience) -> Neighbours {
        let own = subject.site().map(CallSite::escaped_namespace);
        let readers = self.subjects.iter().filter(|other| reads(other).any(|read| Some(read) == own));
        Neighbours {
            reads: reads(subject).filter_map(|read| self.keys.function(read)).map(CallSite::name).collect(),
            reads_keys: reads(subject)
                .filter(|read| self.keys.function(read).is_none())
                .map(|read| audience.reveal(read))
                .collect(),
            read_by: readers.map(|reader| reader.name().to_owned()).collect(),
        }
    }

    /// Says that a dependency was invalidated. Backticks mark code.
    pub(crate) fn because(&self, Name { kind, text }: &Name) -> String {
        let (first, rest) = text.split_once(':').unwrap_or((text, ""));
        let site = in_all_versions(first).find_map(|namespace| self.keys.function(&namespace));
        let name = site.map_or(first, |site| site.function());
        let what = match (kind, site) {
            (Kind::Key | Kind::RewrittenKey, Some(site)) => format!("`{name}({})`", arguments(site, rest)),
            (Kind::Key | Kind::RewrittenKey, None) => format!("the key `{text}`"),
            (Kind::Tag, _) => match crate::key::tag::implied::entity_in(text) {
                Some(entity) => format!("a tag of the entity `{entity}`"),
                None => format!("the tag `{text}`"),
            },
            (Kind::Namespace, _) => format!("all of `{name}`"),
            (Kind::KeyPrefix, _) => format!("some key of `{name}`"),
            (Kind::TagPrefix, _) => format!("some tag `{text}:…`"),
            (Kind::Flush, _) => "a whole cache that it reads".to_owned(),
            (Kind::AnyTag, _) => "any tag".to_owned(),
            (Kind::Anything, _) => "something in a cache that it reads".to_owned(),
        };
        format!("{what} was invalidated")
    }
}

/// The first segments of the keys that the loaders of a row were seen to read.
fn reads(subject: &Subject) -> impl Iterator<Item = &str> {
    subject.counters().and_then(|counters| counters.profile()).into_iter().flat_map(|profile| profile.reads())
}

/// The segments of a key that its template does not fix: `42` for `user:42` and the template `user:{id}`.
fn arguments(site: &CallSite, key: &str) -> String {
    let mut template = site.key_template().split(':');
    let mut arguments = Vec::new();
    for segment in key.split(':') {
        let written = template.next();
        if written != Some(segment) {
            arguments.push(segment);
        }
    }
    arguments.join(", ")
}
