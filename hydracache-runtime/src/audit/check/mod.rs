//! One check of the [audit](crate::audit): runs the loader for an answer that the cache has, and compares.
//!
//! Such a load claims no key and stores nothing. Otherwise it would replace the entry that is under
//! suspicion.
//!
//! This file decides which hits are checked. `run.rs` runs the loader, for `one_key.rs` and
//! `many_keys.rs`. `verdict.rs` judges its result, and `finding.rs` explains it.

mod answer;
mod by_debug;
mod by_view;
mod effects;
mod finding;
mod likely_tag;
mod many_keys;
mod one_key;
mod replay;
mod run;
mod verdict;

use self::answer::name_of;
use self::many_keys::CheckingMany;
use self::one_key::Checking;
use self::run::Check;
use super::caches::judge_suspects;
use super::{
    Arguments, AuditArguments, Auditor, Comparer, KeptArguments, LoadFacts, Origin, Replay, Rerun, Views,
    process,
};
use crate::base::ids::next_id;
use crate::base::sync::Arc;
use crate::engine::context::frame::audit_scope;
use crate::engine::{
    self, AuditScope, BulkCheck, Checked, Checker, Claim, Engine, Function, Purpose, TaskScope,
};
use crate::entry::Entry;
use crate::key::KeyRef;

pub(crate) use effects::before_body;
pub(crate) use replay::{replay_after_write, replay_after_write_blocking};

/// The audit's [`CheckMany`](engine::CheckMany).
pub(crate) fn check_many(answers: Vec<(usize, Checked)>) -> Box<dyn BulkCheck> {
    Box::new(CheckingMany::new(answers.into_iter().map(|(at, answer)| (at, Check::new(answer))).collect()))
}

impl Checker for Auditor {
    fn is_dry_run(&self) -> bool {
        Self::is_dry_run(self)
    }

    fn is_test(&self) -> bool {
        Self::is_test(self)
    }

    fn is_due(&self) -> bool {
        Self::is_due(self)
    }

    fn wants(
        &self,
        engine: &Engine,
        function: Option<&dyn Function>,
        key: KeyRef<'_>,
        entry: &Entry,
    ) -> bool {
        // In a dry run, each call runs its loader anyway.
        if self.is_dry_run() {
            return true;
        }
        // Both steps count the hit, also that of a function with `audit = false`. Without `admits`, the pace
        // of a sample would stay due for each further hit.
        if !is_next(self, key, entry) {
            return false;
        }
        let is_admitted = self.admits(name_of(function, key.as_str()), engine.now());
        is_admitted && function.is_none_or(Function::is_audited)
    }

    fn check(&self, answer: Checked) -> Box<dyn engine::Check> {
        Box::new(Checking::new(Check::new(answer)))
    }

    /// Records what the checks of the entry need to know about its load.
    fn loaded(&self, Checked { claim, entry, function, told, .. }: &Checked) {
        let told = AuditArguments::of(told.as_ref());
        let Arguments { outside_key, kept, is_not_cloneable } =
            told.map_or_default(AuditArguments::take_arguments);
        let replay = replay_of(claim, *function, kept);
        let lacks_replay = self.repeats_calls() && replay.is_none() && !entry.stored.is_failure();
        if lacks_replay && let Some(function) = function {
            if is_not_cloneable {
                process::record_not_cloneable(function.name());
            }
            self.record_without_replay(function.name(), Origin::of(TaskScope::current_runtime().as_ref()));
        }
        // For an entry that is made of others, a test needs `finished` to see which of them are newer.
        let has_parts = self.is_test() && entry.dependencies().is_some();
        let loaded = match (function, told) {
            (Some(function), Some(told)) => digest_of_view(self, *function, told, entry),
            _ => None,
        };
        if has_parts || replay.is_some() || loaded.is_some() || !outside_key.is_empty() {
            let facts = LoadFacts {
                finished: next_id(),
                outside_key,
                replay,
                views: Views { loaded, ..Views::default() },
            };
            // The earlier facts may hold arguments of the user, so they are returned and dropped after the
            // lock.
            self.record_load(entry.reading, |known| std::mem::replace(known, facts));
        }
    }

    fn tick(&self, engine: &Engine) {
        judge_suspects(engine);
    }
}

/// The digest of a value that has just been loaded, if it is compared by its view. The digest tells a later
/// check whether the value changes by itself.
fn digest_of_view(
    auditor: &Auditor,
    function: &dyn Function,
    told: &AuditArguments,
    entry: &Entry,
) -> Option<u64> {
    let Comparer::ByView(show) = told.compare? else { return None };
    if !function.is_audited() || entry.stored.is_failure() {
        return None;
    }
    let is_admitted = auditor.admits_view(function.name());
    if !is_admitted {
        return None;
    }
    let view = show(entry.value())?;
    Some(view.digest())
}

/// Counts a hit, and returns whether its turn for a check has come.
fn is_next(auditor: &Auditor, key: KeyRef<'_>, entry: &Entry) -> bool {
    let Some(scope) = audit_scope() else { return auditor.is_due() };
    // A scope checks each key once, or a recursion would take quadratic time.
    let is_new = scope.see(key, AuditScope::load_of(entry));
    if !is_new {
        return false;
    }
    // Inside a check, all hits are checked. That finds the innermost function that is outdated.
    let is_in_check = scope.purpose != Purpose::Load;
    is_in_check || auditor.is_due()
}

/// What a test needs to repeat the call of this claim. `None` unless a function has `kept` its arguments.
fn replay_of(
    claim: &Claim,
    function: Option<&'static dyn Function>,
    kept: Option<(KeptArguments, Rerun)>,
) -> Option<Arc<Replay>> {
    let (arguments, rerun) = kept?;
    let function = function?.name();
    let origin = Origin::of(TaskScope::current_runtime().as_ref());
    Some(Arc::new(Replay {
        function,
        key: claim.key.clone(),
        policy: claim.options.policy,
        origin,
        arguments,
        rerun,
    }))
}
