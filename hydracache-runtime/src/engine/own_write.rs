//! Cached calls inside an annotated write. The write invalidates only when it returns, but it may read its
//! result back before that. So a call that can load takes no value which the write is going to invalidate. It
//! asks the source, and stores nothing: what it reads may not be committed.

use std::cell::{Cell, RefCell};
use std::sync::Weak;

use smallvec::{SmallVec, smallvec};

use super::Claim;
use super::deadlock::cycle;
use crate::entry::Entry;
use crate::error::Error;
use crate::invalidation::CacheInvalidation;
use crate::key::{begins_with, covers, stored, without_version};
use crate::memory::HiddenFront;
use crate::nested::{Dependencies, Kind, family};
use crate::sync::{Arc, Ordering, thread_local};
use crate::tag::{Cells, forms, in_db};

thread_local! {
    /// The targets of all writes around the current call. A task that a write has spawned may outlive it.
    static RUNNING: RefCell<Vec<Weak<[Target]>>> = const { RefCell::new(Vec::new()) };

    /// The loads between the outermost of these writes and the current call.
    static LOADS: RefCell<Vec<Arc<Claim>>> = const { RefCell::new(Vec::new()) };

    /// Cheaper to ask than `RUNNING`, which has a destructor.
    static IS_RUNNING: Cell<bool> = const { Cell::new(false) };
}

/// What a write is going to invalidate, in whichever cache.
#[derive(Debug)]
pub(crate) enum Target {
    /// A key or its first segments, without the version.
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
            (Self::Keys(start), Kind::KeyFamily) => {
                start == text || family(start) == text || stored::cut_first_segment(start) == Some(text)
            }
            (Self::Tag(tag), Kind::Tag) => tag == text,
            (Self::Tag(tag), Kind::TagFamily) => family(tag) == text,
            (Self::Tags(start), Kind::Tag) => {
                // A `DbCache` puts its namespace before a tag, and the tag of a row also ends its lists.
                forms::may_start_with(text, start)
                    || in_db(text)
                        .is_some_and(|tag| forms::may_start_with(tag, start) || tag.starts_with("%list:"))
            }
            (Self::Tags(start), Kind::TagFamily) => {
                !start.contains(':') || [family(start), "db"].contains(&text)
            }
            _ => kind == Kind::Anything,
        }
    }
}

/// Writes that are running, or were.
#[derive(Debug)]
pub(crate) struct Writes(SmallVec<[Weak<[Target]>; 1]>);

impl Writes {
    /// One write. It ends when its targets are dropped.
    pub(crate) fn of(targets: &Arc<[Target]>) -> Self {
        Self([Arc::downgrade(targets)].into())
    }

    /// The writes around the current call, for work that continues in another task.
    pub(crate) fn for_other_task() -> Self {
        // The other task cannot tell the loader around it whether it has read something uncommitted.
        if is_running() {
            mark_loader_tentative();
        }
        Self(RUNNING.try_with(|all| all.borrow().iter().cloned().collect()).unwrap_or_default())
    }

    /// Runs a part of their bodies.
    pub(crate) fn enter<R>(&self, body: impl FnOnce() -> R) -> R {
        struct Leave(usize, bool);
        impl Drop for Leave {
            fn drop(&mut self) {
                let _ = RUNNING.try_with(|all| all.borrow_mut().truncate(self.0));
                let _ = IS_RUNNING.try_with(|is_running| is_running.set(self.1));
            }
        }
        if !self.0.iter().any(is_alive) {
            return body();
        }
        let outer = RUNNING.try_with(|all| all.borrow().len()).unwrap_or_default();
        let _ = RUNNING.try_with(|all| all.borrow_mut().extend_from_slice(&self.0));
        let _leave =
            Leave(outer, IS_RUNNING.try_with(|is_running| is_running.replace(true)).unwrap_or(false));
        let _front = HiddenFront::new();
        body()
    }
}

fn is_alive(write: &Weak<[Target]>) -> bool {
    write.strong_count() > 0
}

/// Whether the current call is inside a write.
#[inline]
pub(crate) fn is_running() -> bool {
    #[cold]
    fn is_any_alive() -> bool {
        RUNNING.try_with(|all| all.borrow().iter().any(is_alive)).unwrap_or(false)
    }
    IS_RUNNING.try_with(Cell::get).unwrap_or(false) && is_any_alive()
}

/// Whether a write around the current call names the same target, and so invalidates it again later.
pub(crate) fn repeats(what: &CacheInvalidation) -> bool {
    let what = &what.clone().outgoing();
    any_target(|target| match (target, what) {
        (Target::Tag(_), CacheInvalidation::Tag(tag)) => target.reaches(Kind::Tag, tag),
        (Target::Tags(start), CacheInvalidation::Tag(tag)) => {
            !start.is_empty() && target.reaches(Kind::Tag, tag)
        }
        (_, CacheInvalidation::Tag(_)) | (Target::Tag(_) | Target::Tags(_), _) => false,
        (Target::Keys(start), _) => begins_with(&without_version(what.text().unwrap_or_default()), start),
    })
}

/// Whether a write around the current call is going to invalidate the entry.
#[inline]
pub(crate) fn outdates_entry(key: &str, entry: &Entry) -> bool {
    is_running() && any_reaches(key, &entry.cells, entry.dependencies().map(|all| &**all))
}

/// The same for a value that is not loaded yet.
#[inline]
pub(crate) fn outdates(key: &str, cells: &Cells) -> bool {
    is_running() && any_reaches(key, cells, None)
}

/// Whether a write around the current call is going to invalidate a tag.
pub(crate) fn outdates_any_tag() -> bool {
    is_running() && any_target(|target| !matches!(target, Target::Keys(_)))
}

/// While it exists, the calls of this thread are inside the loader of a claim.
pub(crate) struct InLoader(());

impl Drop for InLoader {
    fn drop(&mut self) {
        let _ = LOADS.try_with(|loads| loads.borrow_mut().pop());
    }
}

impl Claim {
    /// Keep the result while the loader runs.
    #[inline]
    pub(crate) fn enter_in_write(self: &Arc<Self>) -> Option<InLoader> {
        is_running()
            .then(|| LOADS.try_with(|loads| loads.borrow_mut().push(Arc::clone(self))).ok().map(InLoader))?
    }

    /// The error for a key whose own loader asks for it. These loads join no others, so `deadlock.rs` does
    /// not see that.
    pub(crate) fn cycle_in_write(&self) -> Option<Error> {
        let is_same = |outer: &Arc<Self>| outer.key == self.key && Arc::ptr_eq(&outer.engine, &self.engine);
        let find = |loads: &[Arc<Self>]| {
            let around = &loads[loads.iter().position(is_same)?..];
            let path: Vec<_> = around.iter().rev().map(|outer| outer.key.clone()).collect();
            Some(cycle(around.last()?, &path))
        };
        LOADS.try_with(|loads| find(&loads.borrow())).ok()?
    }

    /// Whether the result of this ended load is for its caller alone. Then so is that of the load around it,
    /// even of an independent one. `is_known`: the call knew it before the load.
    #[inline]
    pub(crate) fn ends_tentative(&self, cells: &Cells, is_known: bool) -> bool {
        let is_tentative = is_known
            || self.is_tentative.load(Ordering::Relaxed)
            || (is_running() && any_reaches(self.key.as_str(), cells, self.dependencies().as_deref()));
        if is_tentative {
            mark_loader_tentative();
        }
        is_tentative
    }
}

/// The result of the innermost load inside a write is for its caller alone.
fn mark_loader_tentative() {
    if let Ok(Some(load)) = LOADS.try_with(|loads| loads.borrow().last().cloned()) {
        load.is_tentative.store(true, Ordering::Relaxed);
    }
}

#[cold]
fn any_reaches(key: &str, cells: &Cells, dependencies: Option<&Dependencies>) -> bool {
    let key = without_version(key);
    any_target(|target| {
        target.reaches(Kind::Key, &key)
            || cells.tag_names().any(|tag| target.reaches(Kind::Tag, tag))
            || dependencies.is_some_and(|all| all.any(|kind, text| target.reaches(kind, text)))
    })
}

fn any_target(test: impl Fn(&Target) -> bool) -> bool {
    RUNNING
        .try_with(|all| {
            all.borrow().iter().filter_map(Weak::upgrade).any(|targets| targets.iter().any(&test))
        })
        .unwrap_or(false)
}
