//! An event, as subscribers receive it, and its parts, as the engine creates them.

use std::fmt;

use smallvec::SmallVec;
use smol_str::SmolStr;

use super::kind::{CacheEventKind, CacheEventOrigin};
use crate::base::sync::Arc;
use crate::key::CacheKey;
use crate::key::tag::EntryTags;

/// An event in a cache: what happened, to which entries, and why.
///
/// Cloning is cheap. An event contains names but no value, so keeping it does not keep an entry in memory.
#[derive(Clone)]
pub struct CacheEvent {
    sequence: u64,
    inner: Arc<Inner>,
}

struct Inner {
    kind: CacheEventKind,
    origin: CacheEventOrigin,
    parts: Parts,
}

impl CacheEvent {
    /// An event without a sequence number yet.
    pub(super) fn new(kind: CacheEventKind, origin: CacheEventOrigin, parts: Parts) -> Self {
        Self { sequence: 0, inner: Arc::new(Inner { kind, origin, parts }) }
    }

    pub(super) fn numbered(self, sequence: u64) -> Self {
        Self { sequence, ..self }
    }

    pub(super) fn concerns(&self) -> &Concerns {
        &self.inner.parts.concerns
    }

    /// What happened.
    pub fn kind(&self) -> CacheEventKind {
        self.inner.kind
    }

    /// The cause of the event: a call, a background refresh, the sweeper or another cache.
    pub fn origin(&self) -> CacheEventOrigin {
        self.inner.origin
    }

    /// The key of the entry, or `None` if the event concerns several entries.
    pub fn key(&self) -> Option<&str> {
        match self.concerns() {
            Concerns::Entry { key, .. } => Some(key.as_str()),
            _ => None,
        }
    }

    /// The tag that was invalidated, if the event is an invalidation of a tag.
    pub fn tag(&self) -> Option<&str> {
        match self.concerns() {
            Concerns::Tag(tag) => Some(tag),
            _ => None,
        }
    }

    /// The tags of the entry. Empty if the entry was not found or the event concerns several entries.
    pub fn tags(&self) -> impl Iterator<Item = &str> {
        let tags: &[SmolStr] = match self.concerns() {
            Concerns::Entry { tags, .. } => tags,
            _ => &[],
        };
        tags.iter().map(SmolStr::as_str)
    }

    /// The namespace that was invalidated, with escaped segments.
    pub fn namespace(&self) -> Option<&str> {
        match self.concerns() {
            Concerns::Namespace(namespace) => Some(namespace),
            _ => None,
        }
    }

    /// The key prefix that was invalidated.
    pub fn prefix(&self) -> Option<&str> {
        match self.concerns() {
            Concerns::Prefix(prefix) => Some(prefix),
            _ => None,
        }
    }

    /// The node that published the invalidation, if another cache did.
    pub fn source(&self) -> Option<&str> {
        self.inner.parts.source.as_deref()
    }

    /// The position of the event in the cache's order of events. Numbers increase, with gaps for events that
    /// the subscriber's filter excludes.
    ///
    /// Events of one key arrive in the order in which the key was changed. One event can be missing: an
    /// [`Evicted`](CacheEventKind::Evicted) is left out if its key was stored again before the eviction could
    /// be reported.
    pub fn sequence(&self) -> u64 {
        self.sequence
    }
}

impl fmt::Debug for CacheEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = f.debug_struct("CacheEvent");
        debug
            .field("sequence", &self.sequence)
            .field("kind", &self.inner.kind)
            .field("origin", &self.inner.origin);
        match self.concerns() {
            Concerns::Entry { key, tags } => debug.field("key", key).field("tags", tags),
            Concerns::Tag(tag) => debug.field("tag", tag),
            Concerns::Namespace(namespace) => debug.field("namespace", namespace),
            Concerns::Prefix(prefix) => debug.field("prefix", prefix),
            Concerns::Everything => &mut debug,
        };
        if let Some(source) = self.source() {
            debug.field("source", &source);
        }
        debug.finish()
    }
}

/// The parts of an event besides its kind and origin. Created only if a subscriber wants the event.
#[derive(Debug)]
#[must_use = "publish the event"]
pub(crate) struct Parts {
    concerns: Concerns,
    source: Option<SmolStr>,
}

/// Which entries an event concerns.
#[derive(Debug)]
pub(super) enum Concerns {
    Entry { key: CacheKey, tags: SmallVec<SmolStr, 2> },
    Tag(SmolStr),
    Namespace(SmolStr),
    Prefix(SmolStr),
    Everything,
}

impl Parts {
    /// One entry.
    pub(crate) fn entry(key: CacheKey, tags: &EntryTags) -> Self {
        Self::of(Concerns::Entry { key, tags: tags.given_names().map(SmolStr::new).collect() })
    }

    /// A key whose entry is unknown.
    pub(crate) fn key(key: CacheKey) -> Self {
        Self::of(Concerns::Entry { key, tags: SmallVec::new() })
    }

    /// All entries with a tag.
    pub(crate) fn tag(tag: &str) -> Self {
        Self::of(Concerns::Tag(tag.into()))
    }

    /// All entries of a namespace, with escaped segments and without the final separator.
    pub(crate) fn namespace(escaped: &str) -> Self {
        Self::of(Concerns::Namespace(escaped.into()))
    }

    /// All entries whose key is `prefix` or starts with `prefix` and a separator.
    pub(crate) fn prefix(prefix: &str) -> Self {
        Self::of(Concerns::Prefix(prefix.into()))
    }

    /// All entries.
    pub(crate) fn everything() -> Self {
        Self::of(Concerns::Everything)
    }

    /// Adds the node that published the invalidation.
    pub(crate) fn published_by(self, source: &str) -> Self {
        Self { source: Some(source.into()), ..self }
    }

    fn of(concerns: Concerns) -> Self {
        Self { concerns, source: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(kind: CacheEventKind, parts: Parts) -> CacheEvent {
        CacheEvent::new(kind, CacheEventOrigin::Local, parts).numbered(7)
    }

    #[test]
    fn an_event_of_an_entry_has_its_key_and_its_tags() {
        let mut tags = EntryTags::default();
        for tag in ["users", "team:7"] {
            tags.add(&[tag.into()]).unwrap();
        }
        let event = event(CacheEventKind::Stored, Parts::entry(CacheKey::from_text("user:42"), &tags));
        assert_eq!(event.key(), Some("user:42"));
        assert_eq!(event.tags().collect::<Vec<_>>(), ["users", "team:7"]);
        assert_eq!((event.tag(), event.namespace(), event.prefix()), (None, None, None));
        assert_eq!((event.sequence(), event.origin(), event.source()), (7, CacheEventOrigin::Local, None));
    }

    #[test]
    fn an_event_of_many_entries_has_no_key() {
        let tag = event(CacheEventKind::TagInvalidated, Parts::tag("users").published_by("second"));
        assert_eq!((tag.key(), tag.tag(), tag.source()), (None, Some("users"), Some("second")));
        assert_eq!(tag.tags().count(), 0);
        let namespace = event(CacheEventKind::NamespaceInvalidated, Parts::namespace("users"));
        assert_eq!((namespace.namespace(), namespace.tag()), (Some("users"), None));
        assert_eq!(
            event(CacheEventKind::PrefixInvalidated, Parts::prefix("user:7")).prefix(),
            Some("user:7")
        );
        let flushed = event(CacheEventKind::Flushed, Parts::everything());
        assert_eq!(
            (flushed.key(), flushed.tag(), flushed.namespace(), flushed.prefix()),
            (None, None, None, None)
        );
    }

    #[test]
    fn debug_shows_only_the_fields_that_are_set() {
        let stored = event(CacheEventKind::Removed, Parts::key(CacheKey::from_text("user:42")));
        assert_eq!(
            format!("{stored:?}"),
            r#"CacheEvent { sequence: 7, kind: Removed, origin: Local, key: "user:42", tags: [] }"#
        );
        let flushed = event(CacheEventKind::Flushed, Parts::everything().published_by("second"));
        assert_eq!(
            format!("{flushed:?}"),
            r#"CacheEvent { sequence: 7, kind: Flushed, origin: Local, source: "second" }"#
        );
    }
}
