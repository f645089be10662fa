//! Whose loader a thread runs. Cached calls inside it need that to detect deadlocks, and to note what it
//! reads.

use std::cell::{Cell, RefCell};

use tokio::task;

use super::claim::Claim;
use crate::fault_injection::{PlantedBug, planted};
use crate::memory::HiddenFront;
use crate::nested::Reads;
use crate::sync::{Arc, thread_local};

thread_local! {
    static CURRENT: RefCell<Option<Scope>> = const { RefCell::new(None) };

    /// Whether the current scope notes reads. Cheaper to ask than `CURRENT`, which has a destructor.
    static IS_TRACKED: Cell<bool> = const { Cell::new(false) };
}

struct Scope {
    /// The load that waits for the calls in this scope.
    claim: Option<Arc<Claim>>,
    /// Where reads are noted, if not in the claim.
    reads: Option<Arc<Reads>>,
    task: Option<task::Id>,
}

/// Restores the scope from before.
struct Entered {
    outer: Option<Scope>,
    was_tracked: bool,
    _front: Option<HiddenFront>,
}

impl Entered {
    fn new(claim: Option<Arc<Claim>>, reads: Option<Arc<Reads>>, is_tracked: bool) -> Self {
        let scope = Scope { claim, reads, task: task::try_id() };
        Self {
            // While a thread ends, destructors of values may still load. They have no scope.
            outer: CURRENT.try_with(|current| current.replace(Some(scope))).ok().flatten(),
            was_tracked: IS_TRACKED.try_with(|tracked| tracked.replace(is_tracked)).unwrap_or(false),
            _front: (is_tracked && !planted(PlantedBug::LoaderSeesFront)).then(HiddenFront::new),
        }
    }
}

impl Drop for Entered {
    fn drop(&mut self) {
        let _ = IS_TRACKED.try_with(|tracked| tracked.set(self.was_tracked));
        let _ = CURRENT.try_with(|current| current.replace(self.outer.take()));
    }
}

/// Runs `work` as a part of the loader of `claim`.
#[inline]
pub(crate) fn enter<R>(claim: &Arc<Claim>, work: impl FnOnce() -> R) -> R {
    let _entered = Entered::new(Some(Arc::clone(claim)), None, !claim.settings.independent);
    work()
}

/// Runs `work`, and notes what it reads in `reads`, or nowhere.
pub(crate) fn track_in<R>(reads: Option<&Arc<Reads>>, work: impl FnOnce() -> R) -> R {
    let _entered = Entered::new(polled(), reads.cloned(), reads.is_some());
    work()
}

/// Whether reads may have to be noted.
#[inline]
pub(crate) fn is_tracked() -> bool {
    IS_TRACKED.try_with(Cell::get).unwrap_or(false)
}

/// The load whose loader makes this call.
pub(super) fn polled() -> Option<Arc<Claim>> {
    with_scope(|scope| scope.claim.clone())
}

/// Calls `work` if the reads of this call are noted. It must not call user code.
#[inline]
pub(crate) fn with_reads<R>(work: impl FnOnce(&Arc<Reads>) -> R) -> Option<R> {
    is_tracked().then(|| {
        with_scope(|scope| scope.reads.as_ref().or_else(|| Some(scope.claim.as_ref()?.reads())).map(work))
    })?
}

/// What the loader around this call has read, if anything.
pub(super) fn reads_so_far() -> Option<Arc<Reads>> {
    is_tracked().then(|| {
        with_scope(|scope| scope.reads.as_ref().or_else(|| scope.claim.as_ref()?.reads.get()).cloned())
    })?
}

/// A loader that blocks its thread on an executor lets other tasks run here. They are not in its scope.
#[inline]
fn with_scope<R>(work: impl FnOnce(&Scope) -> Option<R>) -> Option<R> {
    let is_own = |scope: &&Scope| task::try_id().is_none_or(|task| Some(task) == scope.task);
    CURRENT.try_with(|current| current.borrow().as_ref().filter(is_own).and_then(work)).ok().flatten()
}
