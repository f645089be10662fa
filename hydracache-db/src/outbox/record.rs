//! The content of an outbox row.

use hydracache_runtime::{CacheInvalidation, CommitList};

use super::origin::origin;

/// What an outbox row invalidates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum OutboxKind {
    /// One key of a cache.
    Key,
    /// One key of a cache, which expires but may still be returned as a stale value.
    Expire,
    /// One tag of a cache.
    Tag,
    /// One namespace of a cache.
    Namespace,
    /// All keys of a cache with a prefix.
    Prefix,
    /// A whole cache.
    Flush,
    /// One table row: the entity and the lists of its collection, in every namespace. Triggers write it.
    Row,
    /// A whole table: everything in every namespace. Triggers write it.
    Table,
    /// A message of an `OutboxBus`. Followers and relays ignore it.
    Message,
}

impl OutboxKind {
    const ALL: [Self; 9] = [
        Self::Key,
        Self::Expire,
        Self::Tag,
        Self::Namespace,
        Self::Prefix,
        Self::Flush,
        Self::Row,
        Self::Table,
        Self::Message,
    ];

    /// The text in the column `kind`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Expire => "expire",
            Self::Tag => "tag",
            Self::Namespace => "namespace",
            Self::Prefix => "prefix",
            Self::Flush => "flush",
            Self::Row => "row",
            Self::Table => "table",
            Self::Message => "message",
        }
    }

    /// The kind with this text, or `None` if this version does not know it.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }
}

/// An outbox row without the columns that the database fills in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutboxRecord {
    /// What the row invalidates.
    pub kind: OutboxKind,
    /// The name of the cache. `None` for rows that a trigger wrote, which concern all caches.
    pub cache: Option<String>,
    /// The key, tag, namespace or prefix; for rows of a trigger, the tag or the name of the entity.
    pub name: String,
    /// The collection whose lists are invalidated too. Only rows of a trigger have one.
    pub collection: Option<String>,
    /// Identifies the cache whose commit wrote the row, and has applied it there. A trigger sets it only for
    /// a whole table, to record the cause.
    pub origin: Option<String>,
}

impl OutboxRecord {
    /// The rows for the invalidations of a commit.
    pub(crate) fn of_list(list: &CommitList) -> Vec<Self> {
        list.items()
            .into_iter()
            .filter_map(|item| {
                let (kind, name) = match item.what {
                    CacheInvalidation::Key(name) => (OutboxKind::Key, name),
                    CacheInvalidation::Expire(name) => (OutboxKind::Expire, name),
                    CacheInvalidation::Tag(name) => (OutboxKind::Tag, name),
                    CacheInvalidation::Namespace(name) => (OutboxKind::Namespace, name),
                    CacheInvalidation::Prefix(name) => (OutboxKind::Prefix, name),
                    CacheInvalidation::Flush => (OutboxKind::Flush, String::new()),
                    // The other messages of a bus do not invalidate anything.
                    _ => return None,
                };
                let origin = Some(origin(item.cache_id));
                Some(Self { kind, cache: Some(item.cache), name, collection: None, origin })
            })
            .collect()
    }

    /// The invalidation for the named cache. `None` for rows that concern every namespace.
    #[cfg(feature = "sqlx")]
    pub(super) fn invalidation(&self) -> Option<CacheInvalidation> {
        let name = || self.name.clone();
        Some(match self.kind {
            OutboxKind::Key => CacheInvalidation::Key(name()),
            OutboxKind::Expire => CacheInvalidation::Expire(name()),
            OutboxKind::Tag => CacheInvalidation::Tag(name()),
            OutboxKind::Namespace => CacheInvalidation::Namespace(name()),
            OutboxKind::Prefix => CacheInvalidation::Prefix(name()),
            OutboxKind::Flush => CacheInvalidation::Flush,
            OutboxKind::Row | OutboxKind::Table | OutboxKind::Message => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_is_parsed_from_its_own_text() {
        for kind in OutboxKind::ALL {
            assert_eq!(OutboxKind::parse(kind.as_str()), Some(kind));
        }
        assert_eq!(OutboxKind::parse("order"), None);
    }
}
