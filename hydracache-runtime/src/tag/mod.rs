//! Tags (cache dependencies): invalidate many entries at once, in constant time.

mod cell;
mod list;
mod set;
mod table;

use std::fmt;

use smol_str::SmolStr;

pub(crate) use cell::{Cells, TagCell};
pub use list::TagList;
pub use set::TagSet;
pub(crate) use table::TagTable;

use crate::error::preview;
use crate::error::{Error, ErrorKind};
use crate::key::{KeyBuf, KeySegment, spelling};

/// The maximum length of a tag in bytes.
pub const MAX_TAG_BYTES: usize = 256;

/// The maximum number of tags of one entry.
pub const MAX_TAGS: usize = 64;

/// A tag (cache dependency): a name shared by entries that are invalidated together.
///
/// Invalidate all entries with a tag with [`HydraCache::invalidate_tag`](crate::HydraCache::invalidate_tag).
///
/// ```
/// use hydracache_runtime::{CacheOptions, Tag};
///
/// let options = CacheOptions::new().tag("users").tag(Tag::entity("user", 42));
/// assert_eq!(options.tag_names().collect::<Vec<_>>(), ["users", "user:42"]);
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Tag(SmolStr);

impl Tag {
    /// The tag `name:id`, with both parts escaped like segments of a key. An attribute with
    /// `tags = ["user:{id}"]` creates the same tag as `Tag::entity("user", id)`.
    ///
    /// ```
    /// use hydracache_runtime::Tag;
    ///
    /// assert_eq!(Tag::entity("user", 42).as_str(), "user:42");
    /// assert_eq!(Tag::entity("user", "ada:admin").as_str(), "user:ada%3Aadmin");
    /// ```
    pub fn entity(name: &str, id: impl KeySegment) -> Self {
        let mut text = KeyBuf::for_tag();
        text.push_segment(name);
        text.push_raw(":");
        text.push_segment(&id);
        Self::from(text.as_str())
    }

    /// The tag of [`entity`](Self::entity). For an id that ignores case, also the tags of its other
    /// spellings.
    #[doc(hidden)]
    pub fn all_of_entity(name: &str, id: impl KeySegment) -> Vec<Self> {
        let mut key = KeyBuf::new();
        key.push_segment(name);
        key.push_raw(":");
        key.push_segment(&id);
        if key.has_spellings() {
            Self::entity(name, id).and_spellings_of(key.as_str())
        } else {
            vec![key.as_str().into()]
        }
    }

    /// This tag `name:id`, and those that it has if its id ignores case.
    #[doc(hidden)]
    pub fn with_spellings(self) -> Vec<Self> {
        self.clone().and_spellings_of(self.as_str())
    }

    fn and_spellings_of(self, key: &str) -> Vec<Self> {
        let Some((name, id)) =
            key.split_once(':').filter(|(_, id)| !id.bytes().all(|byte| byte.is_ascii_digit()))
        else {
            return vec![self];
        };
        let others = spelling::in_all_tags(id).into_iter().map(|id| Self::from(format!("{name}:{id}")));
        std::iter::once(self.clone())
            .chain(others.filter(|other| *other != self && other.check().is_ok()))
            .collect()
    }

    /// The tag as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns an error if the tag is longer than [`MAX_TAG_BYTES`].
    pub(crate) fn check(&self) -> Result<(), Error> {
        check_text(&self.0)
    }
}

/// Returns an error if the tag is longer than [`MAX_TAG_BYTES`].
pub(crate) fn check_text(tag: &str) -> Result<(), Error> {
    if tag.len() <= MAX_TAG_BYTES {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::TagTooLong,
        format!(
            "a tag has {} bytes, but at most {MAX_TAG_BYTES} are allowed; it starts with `{}`; use a hash of the \
             long part instead",
            tag.len(),
            preview(tag),
        ),
    ))
}

/// Returns an error if an entry has more than [`MAX_TAGS`] tags.
pub(crate) fn check_count(count: usize) -> Result<(), Error> {
    if count <= MAX_TAGS {
        return Ok(());
    }
    Err(Error::new(
        ErrorKind::TooManyTags,
        format!(
            "the entry has {count} tags, but at most {MAX_TAGS} are allowed; \
             replace several of them by one common tag"
        ),
    ))
}

impl fmt::Display for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl AsRef<str> for Tag {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl From<&str> for Tag {
    #[inline]
    fn from(text: &str) -> Self {
        Self(SmolStr::new(text))
    }
}

impl From<&String> for Tag {
    fn from(text: &String) -> Self {
        Self(SmolStr::new(text))
    }
}

impl From<String> for Tag {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl From<std::borrow::Cow<'_, str>> for Tag {
    fn from(text: std::borrow::Cow<'_, str>) -> Self {
        Self(SmolStr::new(text))
    }
}

impl From<&Tag> for Tag {
    fn from(tag: &Tag) -> Self {
        tag.clone()
    }
}
