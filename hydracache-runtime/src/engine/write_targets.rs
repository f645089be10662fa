//! Writes that have not invalidated all their targets yet.
//!
//! An annotated write invalidates only when it returns, and then one target after the other. So a value that
//! one of its targets reaches cannot be trusted by two kinds of call:
//!
//! - Calls inside the write, which have it in their frame. They may read its result back, and that may never
//!   be committed.
//! - Loads that begin while it invalidates, which find it in [`Invalidating`]. They may read an entry that
//!   has not had its turn.
//!
//! The outcome of such a load is private: it is not stored, and no waiter gets it.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use smallvec::{SmallVec, smallvec};

use crate::base::error::Error;
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::sync::{Arc, PlainMutex};
use crate::entry::Entry;
use crate::invalidation::CacheInvalidation;
use crate::key::Key;
use crate::key::tag::{EntryTags, forms, in_db};
use crate::key::{begins_with, covers, stored, without_version};
use crate::nested::{Dependencies, Kind, name_prefix};

/// What a write is going to invalidate, in whichever cache.
#[derive(Debug)]
pub(crate) enum Target {
    /// A key or key prefix, without the version.
    Keys(String),
    Tag(String),
    /// The start of a tag whose rest depends on the result.
    Tags(&'static str),
}

impl Target {
    /// The targets of an invalidation.
    pub(crate) fn all_of(what: &CacheInvalidation) -> SmallVec<[Self; 2]> {
        match what.clone().outgoing() {
            CacheInvalidation::Tag(tag) => {
                forms::all(&tag).map(|form| Self::Tag(form.into_owned())).collect()
            }
            what => smallvec![Self::Keys(without_version(what.text().unwrap_or_default()).into())],
        }
    }

    fn reaches(&self, kind: Kind, text: &str) -> bool {
        match (self, kind) {
            (Self::Keys(start), Kind::Key | Kind::RewrittenKey) => covers(start, text),
            (Self::Keys(start), Kind::KeyPrefix) => {
                start == text || name_prefix(start) == text || stored::cut_first_segment(start) == Some(text)
            }
            (Self::Tag(tag), Kind::Tag) => tag == text,
            (Self::Tag(tag), Kind::TagPrefix) => name_prefix(tag) == text,
            (Self::Tags(start), Kind::Tag) => {
                // A `DbCache` prefixes tags with its namespace, and a row's tag also invalidates its lists.
                forms::may_start_with(text, start)
                    || in_db(text)
                        .is_some_and(|tag| forms::may_start_with(tag, start) || tag.starts_with("%list:"))
            }
            (Self::Tags(start), Kind::TagPrefix) => {
                !start.contains(':') || [name_prefix(start), "db"].contains(&text)
            }
            (Self::Tag(_) | Self::Tags(_), Kind::AnyTag) => true,
            _ => kind == Kind::Anything,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Write {
    targets: Box<[Target]>,
    /// A task that the write has spawned may outlive it.
    is_running: AtomicBool,
    /// Why an invalidation of this write, or of a write inside it, was not confirmed.
    pub(crate) not_confirmed: OnceLock<Error>,
}

impl Write {
    pub(crate) fn begin(targets: impl Iterator<Item = Target>) -> Arc<Self> {
        Arc::new(Self {
            targets: targets.collect(),
            is_running: AtomicBool::new(true),
            not_confirmed: OnceLock::new(),
        })
    }

    pub(crate) fn finish(&self) {
        self.is_running.store(false, Ordering::Release);
    }
}

/// Several writes, the innermost one last.
#[derive(Debug, Clone, Default)]
pub(crate) struct Writes(Vec<Arc<Write>>);

impl Writes {
    pub(crate) const NONE: Self = Self(Vec::new());

    pub(crate) fn add(&mut self, write: &Arc<Write>) {
        self.0.push(Arc::clone(write));
    }

    pub(super) fn extend(&mut self, others: &Self) {
        self.0.extend_from_slice(&others.0);
    }

    #[inline]
    pub(super) fn running(&self) -> Self {
        if self.is_empty() {
            return Self::NONE;
        }
        Self(self.0.iter().filter(|write| write.is_running.load(Ordering::Acquire)).cloned().collect())
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Tells each of them that a write inside it was not confirmed.
    pub(crate) fn report_not_confirmed(&self, error: &Error) {
        for write in &self.0 {
            write.not_confirmed.get_or_init(|| error.clone());
        }
    }

    /// Identifies the innermost write while somebody holds it.
    pub(crate) fn id(&self) -> usize {
        self.0.last().map_or(0, |write| Arc::as_ptr(write).addr())
    }

    /// Whether one of them invalidates the entry.
    #[inline]
    pub(crate) fn reach_entry(&self, key: Key<'_>, entry: &Entry) -> bool {
        !self.is_empty() && self.reach(key.as_str(), &entry.tags, entry.dependencies().map(|all| &**all))
    }

    /// The same for a value that is not loaded yet.
    #[cold]
    pub(crate) fn reach(&self, key: &str, tags: &EntryTags, dependencies: Option<&Dependencies>) -> bool {
        let key = without_version(key);
        self.targets().any(|target| {
            target.reaches(Kind::Key, &key)
                || tags.names().any(|tag| target.reaches(Kind::Tag, tag))
                || dependencies.is_some_and(|all| all.any(|kind, text| target.reaches(kind, text)))
        })
    }

    /// Whether one of them invalidates a tag.
    pub(crate) fn reach_any_tag(&self) -> bool {
        self.targets().any(|target| target.reaches(Kind::AnyTag, ""))
    }

    /// Whether one of them names the same target, and so invalidates it again later.
    pub(crate) fn repeat(&self, what: &CacheInvalidation) -> bool {
        let what = &what.clone().outgoing();
        self.targets().any(|target| match (target, what) {
            (Target::Tag(_), CacheInvalidation::Tag(tag)) => target.reaches(Kind::Tag, tag),
            (Target::Tags(start), CacheInvalidation::Tag(tag)) => {
                !start.is_empty() && target.reaches(Kind::Tag, tag)
            }
            (_, CacheInvalidation::Tag(_)) | (Target::Tag(_) | Target::Tags(_), _) => false,
            (Target::Keys(start), _) => begins_with(&without_version(what.text().unwrap_or_default()), start),
        })
    }

    fn targets(&self) -> impl Iterator<Item = &Target> {
        self.0.iter().flat_map(|write| &write.targets)
    }
}

/// The writes that are invalidating several targets in one cache at this moment.
#[derive(Debug, Default)]
pub(crate) struct Invalidating {
    /// Spares loads the lock.
    count: AtomicUsize,
    writes: PlainMutex<Writes>,
}

impl Invalidating {
    /// Call it after a load has begun. A load that began before a write is stopped by its invalidations.
    #[inline]
    pub(crate) fn add_to(&self, writes: &mut Writes) {
        if self.count.load(Ordering::SeqCst) > 0 {
            writes.extend(&self.writes.lock());
        }
    }

    fn change(&self, change: impl FnOnce(&mut Vec<Arc<Write>>)) {
        let mut writes = self.writes.lock();
        change(&mut writes.0);
        self.count.store(writes.0.len(), Ordering::SeqCst);
    }
}

/// Makes several invalidations act as one. Keep it until the last one is applied.
#[must_use = "keep it until all targets are invalidated"]
pub(crate) struct AsOne(Option<(Arc<Write>, Vec<Arc<Invalidating>>)>);

impl AsOne {
    pub(crate) fn new<'a>(
        all: impl Iterator<Item = (&'a Arc<Invalidating>, &'a CacheInvalidation)> + Clone,
    ) -> Self {
        Self(all.clone().nth(1).filter(|_| !planted(PlantedBug::TargetsOneByOne)).map(|_| {
            let write = Write::begin(all.clone().flat_map(|(_, what)| Target::all_of(what)));
            let mut caches = Vec::new();
            for (cache, _) in all {
                if !caches.iter().any(|known| Arc::ptr_eq(known, cache)) {
                    cache.change(|writes| writes.push(Arc::clone(&write)));
                    caches.push(Arc::clone(cache));
                }
            }
            (write, caches)
        }))
    }
}

impl Drop for AsOne {
    fn drop(&mut self) {
        let Some((write, caches)) = &self.0 else { return };
        for cache in caches {
            cache.change(|writes| writes.retain(|other| !Arc::ptr_eq(other, write)));
        }
    }
}
