//! A check never runs a function with `audit = false`, also not through the functions that it calls.
//!
//! An entry is not checked if its load has read a value of such a function that is no longer cached. The
//! loader may still reach one, for example in another branch. Then it is stopped by unwinding, because a
//! blocking call cannot be left in another way.

use std::any::Any;
use std::panic::resume_unwind;

use crate::audit::process;
use crate::base::sync::PlainMutex;
use crate::dependency::Kind;
use crate::engine::Engine;
use crate::engine::Function;
use crate::engine::context::frame::audit_scope;
use crate::entry::Entry;
use crate::key::{covers, in_all_versions, without_version};

/// The functions with `audit = false` that have missed so far.
static UNAUDITED: PlainMutex<Vec<&'static dyn Function>> = PlainMutex::new(Vec::new());

/// What a check unwinds with. No panic hook sees it.
struct Stopped;

/// Call it when a call of the function has found no value.
#[inline]
pub(crate) fn before_body(function: &'static dyn Function) {
    if process::is_used() && !function.is_audited() {
        stop_check(function);
    }
}

#[cold]
fn stop_check(function: &'static dyn Function) {
    let mut all = UNAUDITED.lock();
    if !all.iter().any(|known| std::ptr::addr_eq(*known, function)) {
        all.push(function);
    }
    drop(all);
    if cfg!(panic = "unwind") && audit_scope().is_some_and(|scope| scope.is_extra()) {
        resume_unwind(Box::new(Stopped));
    }
}

pub(super) fn is_stop(panic: &(dyn Any + Send)) -> bool {
    panic.is::<Stopped>()
}

/// Whether the loader of the entry would probably run such a function.
pub(super) fn are_likely(engine: &Engine, entry: &Entry) -> bool {
    let Some(dependencies) = entry.dependencies() else { return false };
    let names: Vec<_> =
        UNAUDITED.lock().iter().map(|&function| without_version(function.namespace_name())).collect();
    let is_cached = |key: &str| in_all_versions(key).any(|key| engine.peek_fresh(engine.key(&key)).is_some());
    dependencies.any(|kind, text| {
        matches!(kind, Kind::Key | Kind::KeyPrefix)
            && names.iter().any(|name| covers(name, text))
            && !(kind == Kind::Key && is_cached(text))
    })
}
