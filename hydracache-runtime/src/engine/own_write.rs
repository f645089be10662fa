//! Cached calls inside an annotated write. The write invalidates only when it returns, but it may read its
//! result back before that. So a call that can load takes no value which the write is going to invalidate. It
//! asks the source, and stores nothing: what it reads may not be committed.

use std::cell::{Cell, RefCell};

use crate::entry::Entry;
use crate::key::{covers, without_version};
use crate::memory::HiddenFront;
use crate::nested::{Dependencies, Kind, family};
use crate::sync::{Arc, thread_local};
use crate::tag::Cells;

thread_local! {
    /// The targets of all writes around the current call.
    static RUNNING: RefCell<Vec<Arc<[Target]>>> = const { RefCell::new(Vec::new()) };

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
    fn reaches(&self, kind: Kind, text: &str) -> bool {
        match (self, kind) {
            (Self::Keys(start), Kind::Key | Kind::RewrittenKey) => covers(start, text),
            (Self::Keys(start), Kind::KeyFamily) => start == text || family(start) == text,
            (Self::Tag(tag), Kind::Tag) => tag == text,
            (Self::Tag(tag), Kind::TagFamily) => family(tag) == text,
            (Self::Tags(start), Kind::Tag) => text.starts_with(start),
            (Self::Tags(start), Kind::TagFamily) => !start.contains(':') || family(start) == text,
            _ => kind == Kind::Anything,
        }
    }
}

/// Runs the body of a write, or polls it once.
pub(crate) fn enter<R>(targets: &Arc<[Target]>, body: impl FnOnce() -> R) -> R {
    struct Leave(bool);
    impl Drop for Leave {
        fn drop(&mut self) {
            let _ = RUNNING.try_with(|all| all.borrow_mut().pop());
            let _ = IS_RUNNING.try_with(|is_running| is_running.set(self.0));
        }
    }
    let _ = RUNNING.try_with(|all| all.borrow_mut().push(Arc::clone(targets)));
    let _leave = Leave(IS_RUNNING.try_with(|is_running| is_running.replace(true)).unwrap_or(false));
    let _front = HiddenFront::new();
    body()
}

/// Whether the current call is inside a write.
#[inline]
pub(crate) fn is_running() -> bool {
    IS_RUNNING.try_with(Cell::get).unwrap_or(false)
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

#[cold]
fn any_reaches(key: &str, cells: &Cells, dependencies: Option<&Dependencies>) -> bool {
    let key = without_version(key);
    let reaches = |target: &Target| {
        target.reaches(Kind::Key, &key)
            || cells.tag_names().any(|tag| target.reaches(Kind::Tag, tag))
            || dependencies.is_some_and(|all| all.any(|kind, text| target.reaches(kind, text)))
    };
    RUNNING.try_with(|all| all.borrow().iter().any(|targets| targets.iter().any(reaches))).unwrap_or(false)
}
