//! [`Writes`]: the writes around a call.

use std::num::NonZeroUsize;

use super::target::Target;
use super::write::Write;
use crate::base::error::Error;
use crate::base::sync::Arc;
use crate::dependency::{Dependencies, Kind};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::key::tag::{EntryTags, Reserved};
use crate::key::{Key, begins_with, without_version};

/// The address of a write, which identifies it while somebody holds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct WriteId(NonZeroUsize);

/// Several writes, the innermost one last.
#[derive(Debug, Clone, Default)]
pub(crate) struct Writes(pub(super) Vec<Arc<Write>>);

impl Writes {
    pub(crate) const NONE: Self = Self(Vec::new());

    pub(crate) fn add(&mut self, write: &Arc<Write>) {
        self.0.push(Arc::clone(write));
    }

    pub(in crate::engine) fn extend(&mut self, others: &Self) {
        self.0.extend_from_slice(&others.0);
    }

    /// A copy without the writes that have ended.
    #[inline]
    pub(in crate::engine) fn running(&self) -> Self {
        if self.is_empty() {
            return Self::NONE;
        }
        Self(self.0.iter().filter(|write| write.is_running()).cloned().collect())
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Tells each of the writes that a write inside it was not confirmed. Each keeps its first error.
    pub(crate) fn report_not_confirmed(&self, error: &Error) {
        for write in &self.0 {
            write.not_confirmed.get_or_init(|| error.clone());
        }
    }

    pub(crate) fn innermost(&self) -> Option<&Write> {
        self.0.last().map(|write| &**write)
    }

    /// The id of the innermost write.
    pub(crate) fn id(&self) -> Option<WriteId> {
        self.0.last().map(|write| WriteId(std::ptr::NonNull::from_ref(&**write).addr()))
    }

    /// Whether one of the writes invalidates the entry.
    #[inline]
    pub(crate) fn reach_entry(&self, key: Key<'_>, entry: &Entry) -> bool {
        !self.is_empty() && self.reach(key.as_str(), &entry.tags, entry.dependencies().map(|all| &**all))
    }

    /// Whether one of the writes invalidates a value with this key, these tags or these dependencies. The
    /// value need not be loaded yet.
    #[cold]
    pub(crate) fn reach(&self, key: &str, tags: &EntryTags, dependencies: Option<&Dependencies>) -> bool {
        self.0.iter().any(|write| write.reaches(key, tags, dependencies))
    }

    /// Whether one of the writes invalidates a tag.
    pub(crate) fn reach_any_tag(&self) -> bool {
        self.0.iter().any(|write| write.reaches_name(Kind::AnyTag, ""))
    }

    /// Whether one of the writes has the same target as `what`, and so invalidates it again later. A write
    /// with `within` counts only for a target that `may_lag` too.
    pub(crate) fn repeat(&self, what: &CacheInvalidation, may_lag: bool) -> bool {
        let what = &what.clone().outgoing();
        let (kind, text) = match what {
            CacheInvalidation::Tag(tag) => (Kind::Tag, tag.into()),
            _ => (Kind::Key, without_version(what.text().unwrap_or_default())),
        };
        let is_same = |target: &Target| match (target, what) {
            (Target::Everything, _) => true,
            (Target::Start(start), CacheInvalidation::Tag(tag))
                if let Some(inner) = Reserved::Start.strip(tag) =>
            {
                inner.starts_with(start.as_str())
            }
            (Target::Tag(_) | Target::Start(_), CacheInvalidation::Tag(tag)) => {
                target.reaches(Kind::Tag, tag)
            }
            // An empty start would match every tag, and so says nothing about this one.
            (Target::Tags(start), CacheInvalidation::Tag(tag)) => {
                !start.is_empty() && target.reaches(Kind::Tag, tag)
            }
            (_, CacheInvalidation::Tag(_)) | (Target::Tag(_) | Target::Tags(_) | Target::Start(_), _) => {
                false
            }
            (Target::Keys(start), _) => begins_with(&text, start),
        };
        let mut writes = self.0.iter().filter(|write| may_lag || !write.lags());
        writes.any(|write| write.any(kind, &text, &is_same))
    }
}
