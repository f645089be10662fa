//! An answer that is checked, and what may excuse a difference.

use crate::audit::caches::{auditor, has_open_write, is_explained};
use crate::audit::{Auditor, Comparison, Fingerprint, KeyGap, Suspect};
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::{Kind, Reads, name_prefix};
use crate::engine::Function;
use crate::engine::context::frame::audit_scope;
use crate::engine::{AuditScope, Purpose};
use crate::engine::{Claim, SourceChoice};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::key::{covers, without_version};

/// The name under which the answers for a key are counted.
pub(super) fn name_of<'a>(function: Option<&'a dyn Function>, key: &'a str) -> &'a str {
    function.map_or_else(
        || Some(name_prefix(key)).filter(|first| !first.is_empty()).unwrap_or("direct calls"),
        Function::name,
    )
}

/// An error of the loader in a check.
#[derive(Clone)]
pub(super) struct SourceError {
    /// Whether it says that the value is gone, and not that the source is down. `None` if the function does
    /// not tell.
    pub(super) is_answer: Option<bool>,
    pub(super) text: String,
}

/// What one run of the loader says about the cached value. `Ok(None)`: the two cannot be compared.
pub(super) type Outcome = Result<Option<Comparison>, SourceError>;

/// An answer that is checked.
pub(super) struct Answer {
    pub(super) claim: Arc<Claim>,
    pub(super) entry: Arc<Entry>,
    pub(super) audit_scope: Arc<AuditScope>,
    /// What the loader reads of caches. Only a test of an independent function needs it.
    pub(super) reads: Option<Arc<Reads>>,
    pub(super) source: Source,
    pub(super) function: Option<&'static dyn Function>,
    /// The arguments of the hit that are not in its key.
    pub(super) outside_key: Vec<(&'static str, Option<Fingerprint>)>,
    had_open_write: bool,
    /// Those of the round before the loader ran.
    pub(super) differences: u32,
}

impl Answer {
    pub(super) fn new(
        claim: &Arc<Claim>,
        entry: Arc<Entry>,
        source: Source,
        function: Option<&'static dyn Function>,
    ) -> Self {
        let is_dry_run = auditor(&claim.engine).is_some_and(Auditor::is_dry_run);
        let audit_scope =
            AuditScope::within(audit_scope(), if is_dry_run { Purpose::DryRun } else { Purpose::Check });
        if claim.settings.lag != 0 {
            // The tier has not reported the changes before the entry, so the last may have been just before
            // it.
            claim.prepare_choice(
                &entry.tags,
                claim.engine.uses_second_tier().then_some(entry.created),
                false,
            );
        }
        let is_test = auditor(&claim.engine).is_some_and(Auditor::is_test);
        let reads = (is_test && claim.settings.independent).then(|| Reads::new(claim.engine.version_table()));
        Self {
            had_open_write: has_open_write(&claim.engine, claim.key.as_str(), &entry),
            claim: Arc::clone(claim),
            entry,
            differences: audit_scope.differences(),
            audit_scope,
            reads,
            source,
            function,
            outside_key: Vec::new(),
        }
    }

    pub(super) fn auditor(&self) -> &Auditor {
        auditor(&self.claim.engine).expect("only a cache with an audit checks answers")
    }

    pub(super) fn name(&self) -> &str {
        name_of(self.function, self.claim.key.as_str())
    }

    /// Whether a difference would fail a test, as far as is known now.
    pub(super) fn would_fail(&self) -> bool {
        self.auditor().is_test()
            && self.audit_scope.purpose != Purpose::Trial
            && !self.is_accepted()
            && !is_explained(&self.claim.engine, &self.suspect())
    }

    pub(super) fn suspect(&self) -> Suspect {
        Suspect {
            function: self.name().to_owned(),
            key: self.claim.key.clone(),
            entry: Arc::clone(&self.entry),
            is_remote: self.source != Source::Hit,
            noticed: self.claim.engine.now(),
            difference: String::new(),
            finding: None,
            answers: 1,
            is_repeated: false,
            is_during_write: self.had_open_write || self.is_within_lag(),
            looks_like: None,
            alarm: None,
        }
    }

    /// Whether the load or the check may have read a source that lacked the latest write.
    fn is_within_lag(&self) -> bool {
        let may_lack = |choice: &Arc<SourceChoice>| {
            !choice.took_only_primary() && self.claim.read_stamp.at < choice.unsettled_until()
        };
        self.entry.is_provisional() || self.claim.choice().is_some_and(may_lack)
    }

    pub(super) fn is_accepted(&self) -> bool {
        let is_protected =
            || self.entry.tags.count() > 0 || self.function.is_some_and(Function::is_named_by_a_write);
        match self.auditor().settings.max_age {
            Some(limit) => self.claim.engine.now().since(self.entry.created) <= limit,
            None if self.entry.fresh_until() == Tick::NEVER => false,
            None => (!is_protected() && !self.has_other_argument()) || self.may_lag(),
        }
    }

    pub(super) fn key_gap(&self) -> Option<KeyGap> {
        KeyGap::find(self.auditor().facts_of(&self.entry).as_ref(), &self.outside_key)
    }

    /// No time to live excuses the value of another call.
    fn has_other_argument(&self) -> bool {
        matches!(self.key_gap(), Some(KeyGap::Differs(_)))
    }

    /// Whether the value is made of cached ones that may have changed without an invalidation of this entry.
    fn may_lag(&self) -> bool {
        self.reads.as_ref().is_some_and(|reads| !reads.seal().is_empty())
            || self.entry.dependencies().is_some_and(|all| all.has_expired_part())
            || self.has_replaced_part()
    }

    /// Whether a value that it was made of has been refreshed since, or evicted and loaded again.
    fn has_replaced_part(&self) -> bool {
        let finished = self.auditor().facts_of(&self.entry).map(|load| load.finished).filter(|at| *at > 0);
        let Some((dependencies, finished)) = self.entry.dependencies().zip(finished) else { return false };
        self.audit_scope.loaded_since(finished).iter().any(|key| {
            let key = without_version(key.as_str());
            dependencies.any(|kind, text| matches!(kind, Kind::Key | Kind::KeyPrefix) && covers(text, &key))
        })
    }
}
