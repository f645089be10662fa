//! One check of the [audit](crate::audit): runs the loader for an answer that the cache has, and compares.
//!
//! Such a load claims no key and stores nothing. Otherwise it would replace the entry that is under
//! suspicion.
//!
//! This file decides which hits are checked. `check.rs` runs the loader, for `one_key.rs` and
//! `many_keys.rs`. `verdict.rs` judges its result, and `finding.rs` explains it.

mod answer;
mod check;
mod effects;
mod finding;
mod many_keys;
mod one_key;
mod replay;
mod verdict;

use self::answer::name_of;
use super::key_ops::Function;
use crate::audit::{Arguments, Auditor, KeptArguments, LoadFacts, Origin, Purpose, Replay, Rerun};
use crate::engine::frame::audit_scope;
use crate::engine::{Claim, Engine, TaskScope};
use crate::entry::validity::next_id;
use crate::entry::{Entry, StoredBy};
use crate::key::KeyRef;
use crate::sync::Arc;

pub(super) use check::Check;
pub(crate) use effects::before_body;
pub(super) use many_keys::CheckingMany;
pub(super) use one_key::Checking;
pub(crate) use replay::{replay_after_write, replay_after_write_blocking};

/// Whether the next hit of a cache may be checked, for paths that cannot load.
#[inline]
pub(crate) fn may_be_due(engine: &Engine) -> bool {
    engine.auditor().is_some_and(|auditor| auditor.is_due() || audit_scope().is_some())
}

/// Whether a hit is that of a caller, and so counts in the statistics.
#[inline]
pub(super) fn is_of_a_caller() -> bool {
    audit_scope().is_none_or(|scope| !scope.is_replay())
}

/// Whether a call that finds this entry may start a refresh. A check has no effects.
#[inline]
pub(super) fn allows_refresh(key: KeyRef<'_>, entry: &Entry) -> bool {
    audit_scope().is_none_or(|scope| {
        scope.see(key, load_of(entry));
        !scope.is_extra()
    })
}

/// Whether to check this answer.
#[inline]
pub(super) fn is_due(
    engine: &Engine,
    function: Option<&dyn Function>,
    key: KeyRef<'_>,
    entry: &Entry,
) -> bool {
    engine.auditor().is_some_and(|auditor| {
        // In a dry run, each call runs its loader anyway.
        auditor.is_dry_run()
            || (is_next(auditor, key, entry)
                && auditor.admits(name_of(function, key.as_str()), engine.now())
                && function.is_none_or(Function::is_audited))
    })
}

#[inline(never)]
fn is_next(auditor: &Auditor, key: KeyRef<'_>, entry: &Entry) -> bool {
    audit_scope().map_or_else(
        || auditor.is_due(),
        |scope| scope.see(key, load_of(entry)) && (scope.purpose != Purpose::Load || auditor.is_due()),
    )
}

/// A refresh may have begun before any load that has read the value which it replaced.
fn load_of(entry: &Entry) -> u64 {
    if entry.stored_by() == StoredBy::Refresh { u64::MAX } else { entry.reading }
}

/// Records what the checks of an entry need to know about its load.
#[cold]
pub(super) fn record_load(
    auditor: &Auditor,
    claim: &Claim,
    function: Option<&'static dyn Function>,
    entry: &Entry,
    arguments: Option<Box<Arguments>>,
) {
    let Arguments { outside_key, kept } = arguments.map(|all| *all).unwrap_or_default();
    let replay = replay_of(claim, function, kept);
    let has_parts = auditor.is_test() && entry.dependencies().is_some();
    if has_parts || replay.is_some() || !outside_key.is_empty() {
        let facts = LoadFacts { finished: next_id(), outside_key, replay };
        auditor.record_load(entry.reading, |known| std::mem::replace(known, facts));
    }
}

fn replay_of(
    claim: &Claim,
    function: Option<&'static dyn Function>,
    kept: Option<(KeptArguments, Rerun)>,
) -> Option<Arc<Replay>> {
    let ((arguments, rerun), function) = (kept?, function?.name());
    let origin = Origin::of(TaskScope::current_runtime().as_ref());
    Some(Arc::new(Replay {
        function,
        key: claim.key.clone(),
        policy: claim.policy,
        origin,
        arguments,
        rerun,
    }))
}

/// Whether this call runs only because of the audit.
pub(crate) fn is_extra_run() -> bool {
    audit_scope().is_some_and(|scope| scope.is_extra())
}
