//! A reusable set of tags.

use super::{Reserved, Tag};
use crate::key::KeySegment;

/// A set of tags that belong together, for [`CacheOptions::tag_set`](crate::CacheOptions::tag_set).
///
/// ```
/// # mod hydracache { pub use {hydracache_runtime as key, hydracache_runtime::*}; }
/// use hydracache::CacheOptions;
/// use hydracache::key::TagSet;
///
/// let tags = TagSet::new().tag("profiles").tenant(7).entity("profile", 42);
/// let options = CacheOptions::new().tag_set(tags);
/// assert_eq!(options.tag_names().collect::<Vec<_>>(), ["profiles", "tenant:7", "profile:42"]);
/// ```
#[derive(Debug, Clone, Default, Eq)]
#[must_use = "pass the tags to `CacheOptions::tag_set`"]
pub struct TagSet(Vec<Tag>);

impl TagSet {
    /// An empty set.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds one tag.
    pub fn tag(mut self, tag: impl Into<Tag>) -> Self {
        self.0.push(tag.into());
        self
    }

    /// Adds the tag `name:id`.
    pub fn entity(self, name: &str, id: impl KeySegment) -> Self {
        self.tag(Tag::entity(name, id))
    }

    /// Adds the tag `tenant:id`.
    pub fn tenant(self, id: impl KeySegment) -> Self {
        self.entity("tenant", id)
    }
}

/// Ignores the reserved tags that [`entity_tags`](crate::entity_tags) adds for any row, and for rows inside
/// an entity.
impl PartialEq for TagSet {
    fn eq(&self, other: &Self) -> bool {
        let is_given = |tag: &&Tag| Reserved::of(tag.as_str()).is_none_or(Reserved::is_compared);
        self.0.iter().filter(is_given).eq(other.0.iter().filter(is_given))
    }
}

impl IntoIterator for TagSet {
    type Item = Tag;
    type IntoIter = std::vec::IntoIter<Tag>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}
