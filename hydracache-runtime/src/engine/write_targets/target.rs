//! [`Target`]: one thing that a write is going to invalidate, and which names it reaches.

use smallvec::SmallVec;
use smol_str::SmolStr;

use crate::dependency::{Kind, name_prefix};
use crate::invalidation::CacheInvalidation;
use crate::key::definitions::has_memory_only;
use crate::key::tag::{Reserved, implied, in_db, starts};
use crate::key::{covers, secret, stored, whole_segments, without_version};

/// What a write is going to invalidate, in whichever cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Target {
    /// A key or key prefix, without the version.
    Keys(SmolStr),
    Tag(SmolStr),
    /// The start of a tag whose rest depends on the result.
    Tags(&'static str),
    /// All tags with this start.
    Start(SmolStr),
    /// A flush.
    Everything,
}

impl Target {
    /// The targets of an invalidation.
    pub(crate) fn all_of(what: &CacheInvalidation) -> SmallVec<Self, 2> {
        let changed = what.changed_for_others();
        let keys =
            |start| -> SmallVec<_, _> { SmallVec::inline([Self::Keys(without_version(start).into())]) };
        match changed.as_ref().unwrap_or(what) {
            CacheInvalidation::Tag(tag) => Self::of_tag(tag),
            CacheInvalidation::Key(key) | CacheInvalidation::Expire(key) => {
                let mut all = keys(key);
                // Some entries and dependencies know a secret key only by its digest.
                if has_memory_only() {
                    all.extend(secret::tag_of(None, key).map(|tag| Self::Tag(tag.into())));
                }
                all
            }
            CacheInvalidation::Namespace(name) => keys(name),
            CacheInvalidation::Prefix(prefix) => keys(whole_segments(prefix)),
            CacheInvalidation::Flush => SmallVec::inline([Self::Everything]),
            CacheInvalidation::Batch(all) => all.iter().flat_map(Self::all_of).collect(),
            CacheInvalidation::Position => SmallVec::new(),
        }
    }

    pub(crate) fn of_tag(tag: &str) -> SmallVec<Self, 2> {
        match Reserved::Start.strip(tag) {
            Some(start) => SmallVec::inline([Self::Start(start.into())]),
            None => {
                let mut all = SmallVec::new();
                implied::with_forms(tag).for_each(|form| all.push(Self::Tag(form.into())));
                all
            }
        }
    }

    /// The text by which the target can be looked up: it reaches only a tag with that text, or the keys that
    /// begin with these whole segments.
    pub(in crate::engine) fn name(&self) -> Option<&SmolStr> {
        match self {
            Self::Keys(key) if key.is_empty() || stored::cut_first_segment(key).is_some() => None,
            Self::Keys(name) | Self::Tag(name) => Some(name),
            Self::Tags(_) | Self::Start(_) | Self::Everything => None,
        }
    }

    /// Whether this target may invalidate something with this name. In doubt the answer is yes, which only
    /// costs a load.
    pub(in crate::engine) fn reaches(&self, kind: Kind, text: &str) -> bool {
        match (self, kind) {
            (Self::Keys(start), Kind::Key | Kind::RewrittenKey) => covers(start, text),
            (Self::Keys(start), Kind::KeyPrefix) => {
                start == text || name_prefix(start) == text || stored::cut_first_segment(start) == Some(text)
            }
            (Self::Keys(start), Kind::Namespace) => *start == *without_version(text),
            (Self::Tag(tag), Kind::Tag) => tag == text,
            (Self::Tag(tag), Kind::TagPrefix) => name_prefix(tag) == text,
            // A row's tag also invalidates its lists.
            (Self::Tags(start), Kind::Tag) => {
                starts::covers(start, text) || in_db(text).is_some_and(|tag| Reserved::List.matches(tag))
            }
            (Self::Start(start), Kind::Tag) => starts::covers(start, text),
            (Self::Tags(start), Kind::TagPrefix) => starts::covers_segment(start, text),
            (Self::Start(start), Kind::TagPrefix) => starts::covers_segment(start, text),
            (Self::Tag(_) | Self::Tags(_) | Self::Start(_), Kind::AnyTag) | (Self::Everything, _) => true,
            _ => kind == Kind::Anything,
        }
    }
}
