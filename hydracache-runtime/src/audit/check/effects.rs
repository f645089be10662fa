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

/// Stops a check before it runs the body of a function with `audit = false`. Call this whenever a call of a
/// function has found no value.
#[inline]
pub(crate) fn before_body(function: &'static dyn Function) {
    if process::is_used() && !function.is_audited() {
        stop_check(function);
    }
}

/// Remembers the function for [`are_likely`], and unwinds if only the audit has caused its call.
#[cold]
fn stop_check(function: &'static dyn Function) {
    let mut all = UNAUDITED.lock();
    if !all.iter().any(|known| std::ptr::addr_eq(*known, function)) {
        all.push(function);
    }
    drop(all);
    // With `panic = "abort"`, the attempt to unwind would end the process.
    if cfg!(panic = "unwind") && audit_scope().is_some_and(|scope| scope.is_extra()) {
        resume_unwind(Box::new(Stopped));
    }
}

/// Whether [`before_body`] has caused this unwinding, and no real panic.
pub(super) fn is_stop(panic: &(dyn Any + Send)) -> bool {
    panic.is::<Stopped>()
}

/// Whether the loader of the entry would probably run a function with `audit = false`: its load has read a
/// value of one, and that value is not known to be cached still.
pub(super) fn are_likely(engine: &Engine, entry: &Entry) -> bool {
    let Some(dependencies) = entry.dependencies() else { return false };
    let names: Vec<_> =
        UNAUDITED.lock().iter().map(|&function| without_version(function.namespace_name())).collect();
    let is_of_unaudited = |text: &str| names.iter().any(|name| covers(name, text));
    dependencies.any(|kind, text| match kind {
        Kind::Key => is_of_unaudited(text) && !is_cached(engine, text),
        // A prefix does not say which keys were read.
        Kind::KeyPrefix => is_of_unaudited(text),
        _ => false,
    })
}

/// Whether any version of the key has a fresh value. A dependency names its key without the version.
fn is_cached(engine: &Engine, key: &str) -> bool {
    in_all_versions(key).any(|key| engine.peek_fresh(engine.key(&key)).is_some())
}
