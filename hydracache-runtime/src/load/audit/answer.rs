//! What the audit does with the result of a check.

use std::time::{Duration, Instant};

use super::finding::Finding;
use crate::audit::process::{self, Alarm};
use crate::audit::{AuditScope, Auditor, Comparison, Fingerprint, KeyGap, Part, Purpose, Suspect};
use crate::engine::frame::audit_scope;
use crate::engine::{Claim, SourceChoice};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::key::{covers, without_version};
use crate::load::key_ops::Function;
use crate::nested::{Kind, Reads, name_prefix};
use crate::sync::Arc;
use crate::time::clock::Tick;
use crate::time::sleep::system_sleep;

/// How often a test looks whether the invalidation has arrived.
const PAUSE: Duration = Duration::from_millis(2);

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
    differences: u32,
}

impl Answer {
    pub(super) fn new(
        claim: &Arc<Claim>,
        entry: Arc<Entry>,
        source: Source,
        function: Option<&'static dyn Function>,
    ) -> Self {
        let is_dry_run = claim.engine.auditor().is_some_and(Auditor::is_dry_run);
        let audit_scope =
            AuditScope::within(audit_scope(), if is_dry_run { Purpose::DryRun } else { Purpose::Check });
        if claim.settings.lag != 0 {
            // The tier has not reported the changes before the entry, so the last may have been just before
            // it.
            claim.prepare_choice(
                &entry.tag_versions,
                claim.engine.second_tier().map(|_| entry.created),
                false,
            );
        }
        let is_test = claim.engine.auditor().is_some_and(Auditor::is_test);
        let reads = (is_test && claim.settings.independent).then(|| Reads::new(claim.engine.version_table()));
        Self {
            had_open_write: claim.engine.has_open_write(claim.key.as_str(), &entry),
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
        self.claim.engine.auditor().expect("only a cache with an audit checks answers")
    }

    pub(super) fn name(&self) -> &str {
        name_of(self.function, self.claim.key.as_str())
    }

    /// Whether a difference would fail a test, as far as is known now.
    pub(super) fn would_fail(&self) -> bool {
        self.auditor().is_test()
            && self.audit_scope.purpose != Purpose::Trial
            && !self.is_accepted()
            && !self.claim.engine.is_explained(&self.suspect())
    }

    /// Counts the answer. `is_repeatable`: whether the further runs, if there were any, had the same outcome.
    /// Returns what must be passed to [`fail`](Self::fail).
    pub(super) fn judge(&self, outcome: Outcome, is_repeatable: Option<bool>) -> Option<(Suspect, String)> {
        if self.audit_scope.purpose == Purpose::Trial {
            if matches!(outcome, Err(_) | Ok(Some(Comparison::Differs(_)))) {
                self.audit_scope.record_difference();
            }
            return None;
        }
        if self.function.is_some_and(|function| !function.is_audited()) {
            return None;
        }
        // The arguments of a repeated call may be those of a request that has ended, or the test has broken
        // the source.
        if self.audit_scope.is_replay() && outcome.as_ref().is_err_and(|error| error.is_answer.is_none()) {
            self.auditor().count(self.name(), |found| found.failed += 1);
            return None;
        }
        let mut suspect = Suspect { is_repeated: is_repeatable == Some(true), ..self.suspect() };
        let (comparison, error) = match outcome {
            Ok(comparison) => (self.count_value(comparison?), None),
            Err(error) => {
                (suspect.answers, suspect.is_repeated) =
                    (self.count_error(&suspect, &error, is_repeatable)?, true);
                (Comparison::gone(&format!("the error `{}`", error.text)), Some(error))
            }
        };
        self.function.inspect(|function| process::record_check(function.name()));
        match comparison {
            Comparison::Same => None,
            Comparison::Differs(parts) if is_repeatable != Some(false) => {
                self.report(suspect, &parts, error.is_some_and(|error| error.is_answer.is_none()))
            }
            _ => {
                self.count_not_repeatable(suspect);
                None
            }
        }
    }

    fn suspect(&self) -> Suspect {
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

    fn count_value(&self, comparison: Comparison) -> Comparison {
        let agreeing = (comparison == Comparison::Same).then(|| self.claim.id());
        self.auditor().count(self.name(), |found| found.checked += 1);
        self.auditor().record_value(self.name(), &self.claim.key, &self.entry, agreeing);
        comparison
    }

    /// Returns the number of answers that the error contradicts. `None` if it may be an outage.
    fn count_error(
        &self,
        suspect: &Suspect,
        error: &SourceError,
        is_repeatable: Option<bool>,
    ) -> Option<u32> {
        // A manual call may pass a loader that fails on purpose, to show that the value is cached.
        let is_answer_in_test =
            (self.auditor().is_test() && self.function.is_some()).then_some(is_repeatable != Some(false));
        let Some(is_answer) = error.is_answer.or(is_answer_in_test) else {
            return self.auditor().record_failure(suspect);
        };
        self.auditor().count(self.name(), |found| {
            *(if is_answer { &mut found.checked } else { &mut found.failed }) += 1;
        });
        is_answer.then_some(1)
    }

    fn count_not_repeatable(&self, suspect: Suspect) {
        let (auditor, name, mut is_first) = (self.auditor(), self.name(), false);
        if self.claim.engine.is_explained(&suspect) {
            return auditor.record_explained(suspect);
        }
        auditor.count(name, |found| {
            is_first = found.not_repeatable == 0;
            found.not_repeatable += 1;
        });
        if is_first && auditor.is_test() {
            eprintln!(
                "hydracache: `{name}` is not repeatable; say what to compare, as in `audit_by = |user| user.version`"
            );
        }
    }

    /// `may_be_outage`: the difference is an error that the function has not marked.
    fn report(&self, mut suspect: Suspect, parts: &[Part], may_be_outage: bool) -> Option<(Suspect, String)> {
        let (auditor, engine) = (self.auditor(), &self.claim.engine);
        let finding = Finding { answer: self, parts, may_be_outage };
        // Only in a dry run does an inner call return something else than its cached value.
        let is_innermost = !auditor.is_dry_run() || self.audit_scope.differences() == self.differences;
        self.audit_scope.record_difference();
        (suspect.difference, suspect.looks_like) = (finding.difference(), finding.looks_like());
        let is_new = !auditor.is_suspect(&self.claim.key, &self.entry);
        if is_new && engine.is_explained(&suspect) {
            auditor.record_explained(suspect);
            return None;
        }
        // A finding searches the journal, which is too much for each answer of a dry run.
        suspect.finding = (is_innermost && is_new).then(|| finding.for_report());
        if self.would_fail() {
            return Some((suspect, finding.message()));
        }
        if is_new && auditor.is_test() && self.is_accepted() {
            eprintln!("hydracache: accepted within its time to live: {}", finding.message());
        }
        auditor.suspect(suspect, |suspect| engine.is_explained(suspect));
        None
    }

    fn is_accepted(&self) -> bool {
        let is_protected = || {
            self.entry.tag_versions.tag_count() > 0
                || self.function.is_some_and(Function::is_named_by_a_write)
        };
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

    /// Fails the test, unless the entry is invalidated in time. The call waits itself, because most tests are
    /// over sooner.
    ///
    /// # Panics
    ///
    /// If a caller has got the answer.
    pub(super) async fn fail(&self, (mut suspect, message): (Suspect, String)) {
        let (auditor, engine, began) = (self.auditor(), &self.claim.engine, Instant::now());
        let is_replay = self.audit_scope.is_replay();
        // The caller of a write cannot invalidate while the write waits.
        let grace = if is_replay && !engine.hears_of_others() { Duration::ZERO } else { auditor.grace };
        while engine.is_served(&suspect) && began.elapsed() < grace {
            system_sleep(PAUSE).await;
        }
        if !engine.is_served(&suspect) {
            return auditor.count(self.name(), |found| found.undecided += u64::from(suspect.answers));
        }
        if is_replay {
            suspect.alarm = Some(Alarm::raise(message, &auditor.settings.failure));
            (suspect.noticed, suspect.is_repeated) = (engine.now(), true);
            return auditor.suspect(suspect, |suspect| engine.is_explained(suspect));
        }
        auditor.record_outdated(&suspect);
        auditor.settings.failure.get_or_init(|| message.clone());
        // One failure is enough, and the test may expect this one.
        process::take_alarms_of(None);
        panic!("{message}");
    }
}
