//! What a call does differently while the audit checks it, or a call around it.

use crate::engine::context::frame::audit_scope;
use crate::engine::{AuditScope, Engine, Function};
use crate::entry::Entry;
use crate::key::KeyRef;

/// Whether the audit wants to check this answer.
#[inline]
pub(super) fn is_due(
    engine: &Engine,
    function: Option<&dyn Function>,
    key: KeyRef<'_>,
    entry: &Entry,
) -> bool {
    engine.checker().is_some_and(|checker| checker.wants(engine, function, key, entry))
}

/// Whether the next hit of a cache may be checked, for paths that cannot load.
#[inline]
pub(crate) fn may_be_due(engine: &Engine) -> bool {
    engine.checker().is_some_and(|checker| checker.is_due() || audit_scope().is_some())
}

/// Whether a hit is that of a caller, and so counts in the statistics.
#[inline]
pub(super) fn is_of_a_caller() -> bool {
    audit_scope().is_none_or(|scope| !scope.is_replay())
}

/// Whether a call that finds this entry may start a refresh. A call that runs only for the audit may not,
/// because a check must have no effects. Also tells the audit around the call which value it has got.
#[inline]
pub(super) fn allows_refresh(key: KeyRef<'_>, entry: &Entry) -> bool {
    let Some(scope) = audit_scope() else { return true };
    scope.see(key, AuditScope::load_of(entry));
    !scope.is_extra()
}

/// Whether this call runs only because of the audit.
pub(crate) fn is_extra_run() -> bool {
    audit_scope().is_some_and(|scope| scope.is_extra())
}
