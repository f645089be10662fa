//! What the audit does with the result of a check: counts it, watches it, or fails the test.

use std::time::Duration;

use super::answer::{Answer, Outcome, SourceError};
use super::finding::Finding;
use crate::audit::caches::{hears_of_others, is_explained, is_served};
use crate::audit::process::{self, Alarm};
use crate::audit::{Comparison, Part, Suspect};
use crate::base::platform::Instant;
use crate::base::time::sleep::system_sleep;
use crate::engine::Purpose;

/// How often a test looks whether the invalidation has arrived.
const PAUSE: Duration = Duration::from_millis(2);

impl Answer {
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
        if let Some(function) = self.function {
            process::record_check(function.name());
        }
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
        if is_explained(&self.claim.engine, &suspect) {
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
        if is_new && is_explained(engine, &suspect) {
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
        auditor.suspect(suspect, &|suspect| is_explained(engine, suspect));
        None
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
        let grace = if is_replay && !hears_of_others(engine) { Duration::ZERO } else { auditor.grace };
        while is_served(engine, &suspect) && began.elapsed() < grace {
            system_sleep(PAUSE).await;
        }
        if !is_served(engine, &suspect) {
            return auditor.count(self.name(), |found| found.undecided += u64::from(suspect.answers));
        }
        if is_replay {
            suspect.alarm = Some(Alarm::raise(message, &auditor.settings.failure));
            (suspect.noticed, suspect.is_repeated) = (engine.now(), true);
            return auditor.suspect(suspect, &|suspect| is_explained(engine, suspect));
        }
        auditor.record_outdated(&suspect);
        auditor.settings.failure.get_or_init(|| message.clone());
        // One failure is enough, and the test may expect this one.
        process::take_alarms_of(None);
        panic!("{message}");
    }
}
