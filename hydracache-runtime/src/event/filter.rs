//! Event filters.

use smol_str::SmolStr;

use super::cache_event::{CacheEvent, Concerns};
use super::kind::Kinds;
use crate::key::tag::forms;
use crate::key::{covers, lies_under, stored};

/// Selects events by kind, by key or tag, and by key prefix. An event must pass all three.
#[derive(Debug, Clone)]
#[must_use = "pass the filter to `subscribe` or `listen`"]
pub(crate) struct Filter {
    kinds: Kinds,
    subject: Subject,
    /// The prefix of the keys, including the final separator.
    scope: Option<SmolStr>,
}

#[derive(Debug, Clone)]
enum Subject {
    Anything,
    Key(SmolStr),
    Tag(SmolStr),
}

impl Filter {
    /// Every event.
    pub(crate) fn all() -> Self {
        Self::of(Kinds::ALL)
    }

    /// Events that change what reads return.
    pub(crate) fn mutations() -> Self {
        Self::of(Kinds::MUTATIONS)
    }

    /// Events of reads and loads.
    pub(crate) fn access() -> Self {
        Self::of(Kinds::ACCESS)
    }

    fn of(kinds: Kinds) -> Self {
        Self { kinds, subject: Subject::Anything, scope: None }
    }

    /// Only events of one key, and invalidations of a namespace, a prefix or everything that include the key.
    ///
    /// Invalidations of tags are excluded, because there is no index from a tag to its keys.
    pub(crate) fn key(self, key: &str) -> Self {
        Self { subject: Subject::Key(stored::of_caller(key).into()), ..self }
    }

    /// Only events of entries with this tag, the invalidation of the tag, and a flush.
    pub(crate) fn tag(self, tag: &str) -> Self {
        Self { subject: Subject::Tag(forms::stored(tag).into()), ..self }
    }

    /// Only events of keys that start with `prefix`, which ends with a separator, and invalidations that may
    /// include such keys. The invalidation of any tag is included.
    pub(crate) fn within(self, prefix: &str) -> Self {
        Self { scope: Some(prefix.into()), ..self }
    }

    pub(super) fn limited_to(self, allowed: Kinds) -> Self {
        Self { kinds: self.kinds.and(allowed), ..self }
    }

    pub(super) fn kinds(&self) -> Kinds {
        self.kinds
    }

    pub(super) fn admits(&self, event: &CacheEvent) -> bool {
        if !self.kinds.contain(event.kind()) {
            return false;
        }
        let reaches_subject = match &self.subject {
            Subject::Anything => true,
            Subject::Key(key) => reaches_key(event, key),
            Subject::Tag(tag) => reaches_tag(event, tag),
        };
        reaches_subject && self.scope.as_ref().is_none_or(|scope| reaches_scope(event, scope))
    }
}

fn reaches_key(event: &CacheEvent, wanted: &str) -> bool {
    match event.concerns() {
        Concerns::Entry { key, .. } => key.as_str() == wanted,
        Concerns::Namespace(namespace) => lies_under(wanted, namespace),
        Concerns::Prefix(prefix) => covers(prefix, wanted),
        Concerns::Tag(_) => false,
        Concerns::Everything => true,
    }
}

fn reaches_tag(event: &CacheEvent, wanted: &str) -> bool {
    match event.concerns() {
        Concerns::Entry { tags, .. } => tags.iter().any(|tag| forms::are_same(tag, wanted)),
        Concerns::Tag(tag) => forms::are_same(tag, wanted),
        Concerns::Namespace(_) | Concerns::Prefix(_) => false,
        Concerns::Everything => true,
    }
}

/// Whether the event may concern a key that starts with `scope`. Any tag may belong to such a key.
fn reaches_scope(event: &CacheEvent, scope: &str) -> bool {
    match event.concerns() {
        Concerns::Entry { key, .. } => key.as_str().starts_with(scope),
        Concerns::Namespace(namespace) => scope.strip_suffix(':') == Some(namespace),
        // The prefix is inside the scope, or the scope is inside the prefix.
        Concerns::Prefix(prefix) => prefix.starts_with(scope) || lies_under(scope, prefix),
        Concerns::Tag(_) | Concerns::Everything => true,
    }
}

#[cfg(test)]
mod tests {
    use super::super::cache_event::Parts;
    use super::super::kind::CacheEventKind::*;
    use super::super::kind::{CacheEventKind, CacheEventOrigin};
    use super::*;
    use crate::key::CacheKey;
    use crate::key::tag::EntryTags;

    fn event(kind: CacheEventKind, parts: Parts) -> CacheEvent {
        CacheEvent::new(kind, CacheEventOrigin::Local, parts)
    }

    fn entry(kind: CacheEventKind, key: &str, names: &[&str]) -> CacheEvent {
        let mut tags = EntryTags::default();
        for &tag in names {
            tags.add(&[tag.into()]).unwrap();
        }
        event(kind, Parts::entry(CacheKey::from_text(key), &tags))
    }

    fn namespace(text: &str) -> CacheEvent {
        event(NamespaceInvalidated, Parts::namespace(text))
    }

    fn prefix(text: &str) -> CacheEvent {
        event(PrefixInvalidated, Parts::prefix(text))
    }

    fn tag(text: &str) -> CacheEvent {
        event(TagInvalidated, Parts::tag(text))
    }

    fn flushed() -> CacheEvent {
        event(Flushed, Parts::everything())
    }

    /// Checks which events a filter accepts and which it rejects.
    #[track_caller]
    fn check(filter: &Filter, admitted: &[CacheEvent], rejected: &[CacheEvent]) {
        for event in admitted {
            assert!(filter.admits(event), "{filter:?} must accept {event:?}");
        }
        for event in rejected {
            assert!(!filter.admits(event), "{filter:?} must reject {event:?}");
        }
    }

    #[test]
    fn a_filter_of_kinds() {
        let stored = || entry(Stored, "user:42", &[]);
        let hit = || entry(Hit, "user:42", &[]);
        check(&Filter::all(), &[stored(), hit(), tag("users"), flushed()], &[]);
        check(&Filter::mutations(), &[stored(), tag("users"), flushed()], &[hit()]);
        check(&Filter::access(), &[hit()], &[stored(), tag("users"), flushed()]);
        check(&Filter::all().limited_to(Kinds::MUTATIONS), &[stored()], &[hit()]);
    }

    #[test]
    fn a_filter_of_one_key_includes_invalidations_of_several_keys() {
        check(
            &Filter::all().key("users:eu:42"),
            &[
                entry(Stored, "users:eu:42", &[]),
                entry(Miss, "users:eu:42", &["users"]),
                namespace("users"),
                namespace("users:eu"),
                prefix("users"),
                prefix("users:eu"),
                prefix("users:eu:42"),
                flushed(),
            ],
            &[
                entry(Stored, "users:eu:421", &[]),
                entry(Stored, "users:eu", &[]),
                namespace("user"),
                namespace("users:eu:42"),
                prefix("users:e"),
                prefix("users:eu:42:x"),
                tag("users"),
            ],
        );
    }

    #[test]
    fn a_filter_of_one_tag() {
        check(
            &Filter::all().tag("users"),
            &[entry(Stored, "a", &["users"]), entry(Removed, "b", &["x", "users"]), tag("users"), flushed()],
            &[
                entry(Stored, "users", &[]),
                entry(Stored, "a", &["user"]),
                tag("user"),
                namespace("users"),
                prefix("users"),
            ],
        );
    }

    #[test]
    fn a_filter_of_one_namespace() {
        check(
            &Filter::all().within("users:"),
            &[
                entry(Stored, "users:42", &[]),
                entry(Hit, "users:", &[]),
                namespace("users"),
                prefix("users"),
                prefix("users:4"),
                prefix("users:42:avatar"),
                tag("anything"),
                flushed(),
            ],
            &[
                entry(Stored, "users", &[]),
                entry(Stored, "usersx:42", &[]),
                namespace("user"),
                namespace("users:42"),
                prefix("user"),
                prefix("usersx"),
            ],
        );
        let deep = Filter::all().within("a:b:");
        check(
            &deep,
            &[prefix("a"), prefix("a:b"), prefix("a:b:c"), namespace("a:b")],
            &[prefix("a:c"), namespace("a")],
        );
    }

    #[test]
    fn filters_combined_as_in_a_typed_cache() {
        let within = |filter: Filter| filter.within("users:");
        let (inside, outside) =
            (|kind| entry(kind, "users:42", &["t"]), |kind| entry(kind, "teams:7", &["t"]));
        check(
            &within(Filter::mutations()),
            &[inside(Stored), tag("t"), flushed()],
            &[inside(Hit), outside(Stored)],
        );
        check(
            &within(Filter::access()),
            &[inside(Hit)],
            &[inside(Stored), outside(Hit), tag("t"), flushed()],
        );
        check(
            &within(Filter::all().tag("t")),
            &[inside(Stored), inside(Hit), tag("t"), flushed()],
            &[outside(Stored), tag("u"), entry(Stored, "users:42", &[]), namespace("users")],
        );
        check(
            &within(Filter::all().key("users:42")),
            &[inside(Stored), namespace("users"), prefix("users"), prefix("users:42"), flushed()],
            &[outside(Stored), entry(Stored, "users:4", &[]), tag("t"), prefix("users:4")],
        );
    }
}
