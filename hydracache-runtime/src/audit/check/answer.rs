//! An answer that is checked, and what may excuse a difference.

use crate::audit::caches::{auditor, has_open_write, is_explained};
use crate::audit::{Auditor, Comparison, Fingerprint, KeyGap, Suspect};
use crate::base::sync::Arc;
use crate::base::time::clock::Tick;
use crate::dependency::{Kind, Reads, name_prefix};
use crate::engine::Claim;
use crate::engine::Function;
use crate::engine::context::frame::audit_scope;
use crate::engine::{AuditScope, Purpose};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::key::{covers, without_version};

/// The name under which the answers for a key are counted: that of its function, or else its first segment.
pub(super) fn name_of<'a>(function: Option<&'a dyn Function>, key: &'a str) -> &'a str {
    if let Some(function) = function {
        return function.name();
    }
    let first_segment = name_prefix(key);
    if first_segment.is_empty() { "direct calls" } else { first_segment }
}

/// An error of the loader in a check.
#[derive(Clone)]
pub(super) struct SourceError {
    pub(super) meaning: ErrorMeaning,
    pub(super) text: String,
}

/// What an error of the loader says about the source.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ErrorMeaning {
    /// The error is the answer of the source: the value is gone.
    Answer,
    /// The source is down.
    Outage,
    /// The function does not tell its errors apart.
    Unknown,
}

/// What one run of the loader says about the cached value.
pub(super) enum Outcome {
    Compared(Comparison),
    NotComparable,
    Failed(SourceError),
}

impl Outcome {
    /// Whether the loader has returned a value that differs from the cached one.
    pub(super) fn differs(&self) -> bool {
        matches!(self, Self::Compared(Comparison::Differs(_)))
    }

    /// Whether the loader has returned an error of which nobody knows if it is an outage.
    pub(super) fn is_unknown_error(&self) -> bool {
        matches!(self, Self::Failed(SourceError { meaning: ErrorMeaning::Unknown, .. }))
    }
}

/// What the runs of the loader after the first one have shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FurtherRuns {
    /// There were none, or the latest one was stopped.
    Missing,
    /// All of them had the result of the first run.
    Agreed,
    /// One of them had another result.
    Varied,
}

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
    /// A write that invalidates the entry was running when the check began.
    had_open_write: bool,
    /// How many differences the scope had counted before the loader ran.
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
        if claim.options.settings.lag != 0 {
            // A second tier has not reported the changes before the entry. So the last one may have been just
            // before its load.
            let may_have_changed = claim.engine.uses_second_tier().then_some(entry.created);
            claim.lagging().prepare_choice(&entry.tags, may_have_changed, false);
        }
        let is_test = auditor(&claim.engine).is_some_and(Auditor::is_test);
        // An independent entry has no dependencies, so only the check can see what it is made of.
        let needs_reads = is_test && claim.options.settings.independent;
        let reads = if needs_reads { Some(Reads::new(claim.engine.tracker().version_table())) } else { None };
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

    /// The answer as a suspect, noticed now. The caller adds what differs.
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
        if self.entry.is_provisional() {
            return true;
        }
        let Some(choice) = self.claim.choice() else { return false };
        !choice.took_only_primary() && self.claim.read_stamp.at < choice.unsettled_until()
    }

    /// Whether a test tolerates that this answer is outdated. See [`Audit::max_age`](crate::Audit::max_age).
    pub(super) fn is_accepted(&self) -> bool {
        if let Some(limit) = self.auditor().settings.max_age {
            return self.claim.engine.now().since(self.entry.created) <= limit;
        }
        // Without a time to live, the answer would stay outdated for ever.
        if self.entry.fresh_until() == Tick::NEVER {
            return false;
        }
        // With a tag, or a write that names the function, the program means to invalidate the entry.
        let is_protected =
            self.entry.tags.count() > 0 || self.function.is_some_and(Function::is_named_by_a_write);
        let relies_on_ttl = !is_protected && !self.has_other_argument();
        relies_on_ttl || self.may_lag()
    }

    /// Why the key may be at fault for a difference, if the arguments give a reason.
    pub(super) fn key_gap(&self) -> Option<KeyGap> {
        KeyGap::find(self.auditor().facts_of(&self.entry).as_ref(), &self.outside_key)
    }

    /// Whether the load had another argument than this hit. No time to live excuses the value of another
    /// call.
    fn has_other_argument(&self) -> bool {
        matches!(self.key_gap(), Some(KeyGap::Differs(_)))
    }

    /// Whether the value is made of cached ones that may have changed without an invalidation of this entry.
    fn may_lag(&self) -> bool {
        self.reads.as_ref().is_some_and(|reads| !reads.seal().is_empty())
            || self.entry.dependencies().is_some_and(|all| all.has_expired_part())
            || self.has_replaced_part()
    }

    /// Whether a value that the entry was made of has been refreshed since, or evicted and loaded again.
    fn has_replaced_part(&self) -> bool {
        let finished = match self.auditor().facts_of(&self.entry) {
            Some(load) if load.finished > 0 => load.finished,
            _ => return false,
        };
        let Some(dependencies) = self.entry.dependencies() else { return false };
        // Of the values that the check has read, these were loaded after the entry.
        self.audit_scope.loaded_since(finished).iter().any(|key| {
            let key = without_version(key.as_str());
            dependencies.any(|kind, text| matches!(kind, Kind::Key | Kind::KeyPrefix) && covers(text, &key))
        })
    }
}
