//! [`Dependency`]: one thing that an entry was made of.

use super::names::{Kind, Name, has_prefix, name_prefix};
use super::version_table::KeyVersionTable;
use crate::base::sync::Arc;
use crate::key::tag::{TagVersion, unreliable};

/// A version with a stamp. The dependency holds until the version is bumped above that stamp.
#[derive(Debug, Clone)]
pub(super) struct Dependency {
    pub(super) kind: Kind,
    pub(super) version: Arc<TagVersion>,
    pub(super) stamp: u64,
}

impl Dependency {
    /// A dependency that the next change breaks.
    pub(super) fn from_now(version_table: &KeyVersionTable, kind: Kind, text: &str) -> Self {
        let version = version_table.version(kind, text);
        Self { kind, stamp: version.last_invalidated(), version }
    }

    #[inline]
    pub(super) fn holds(&self) -> bool {
        self.version.last_invalidated() <= self.stamp && !self.is_unreliable()
    }

    /// Whether it is on a tag that a write may miss.
    #[inline]
    pub(super) fn is_unreliable(&self) -> bool {
        unreliable::exist()
            && match self.kind {
                Kind::Tag => unreliable::includes(self.version.text()),
                Kind::TagPrefix => unreliable::has_name(self.version.text()),
                _ => false,
            }
    }

    /// Whether each change of its version is in the [`ChangeLog`](crate::key::tag::ChangeLog) of its cache.
    pub(super) fn is_logged(&self) -> bool {
        matches!(self.kind, Kind::Key | Kind::RewrittenKey | Kind::Tag)
    }

    /// The key by which a set is sorted. The kind comes first, so the wide kinds and `AnyTag` are at the end.
    #[inline]
    pub(super) fn order(&self) -> (Kind, *const TagVersion) {
        (self.kind, Arc::as_ptr(&self.version))
    }

    pub(super) fn name(&self) -> Name {
        Name { kind: self.kind, text: self.version.text().to_owned() }
    }

    /// Whether the dependency is a coarse one that can replace exact ones. `AnyTag` replaces none.
    pub(super) fn is_wide(&self) -> bool {
        matches!(self.kind, Kind::KeyPrefix | Kind::TagPrefix | Kind::Anything)
    }

    /// The name of the wide dependency that can replace this one, if it is on a key or a tag.
    pub(super) fn name_prefix(&self) -> Option<(Kind, &str)> {
        match self.kind {
            Kind::Key | Kind::RewrittenKey => Some((Kind::KeyPrefix, name_prefix(self.version.text()))),
            Kind::Tag => Some((Kind::TagPrefix, name_prefix(self.version.text()))),
            _ => None,
        }
    }

    /// Whether each change that breaks `self` breaks `wider` too.
    #[inline]
    pub(super) fn is_part_of(&self, wider: &Self) -> bool {
        match (self.kind, wider.kind) {
            (Kind::Key | Kind::RewrittenKey, Kind::KeyPrefix) | (Kind::Tag, Kind::TagPrefix) => {
                has_prefix(self.version.text(), wider.version.text())
            }
            (own, wider) => wider == Kind::Anything && own != wider,
        }
    }
}
