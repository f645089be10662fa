//! What the audit does with the result of a check: counts it, watches it, or fails the test.

use std::time::Duration;

use super::answer::{Answer, ErrorMeaning, FurtherRuns, Outcome, SourceError};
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
    /// Counts the answer, and watches it if it differs. If it would fail a test, returns the suspect and the
    /// message, which must be passed to [`fail`](Self::fail).
    pub(super) fn judge(&self, outcome: Outcome, further: FurtherRuns) -> Option<(Suspect, String)> {
        // A trial only tells `replay.rs` whether to repeat the call on the thread of the test.
        if self.audit_scope.purpose == Purpose::Trial {
            if outcome.differs() || matches!(outcome, Outcome::Failed(_)) {
                self.audit_scope.record_difference();
            }
            return None;
        }
        // A dry run runs the loaders of all functions, also of those with `audit = false`.
        if self.function.is_some_and(|function| !function.is_audited()) {
            return None;
        }
        // In a replay, such an error proves nothing. The arguments may be those of a request that has ended,
        // or the test has broken the source.
        let may_be_outage = outcome.is_unknown_error();
        if self.audit_scope.is_replay() && may_be_outage {
            self.auditor().count(self.name(), |found| found.failed += 1);
            return None;
        }
        let mut suspect = Suspect { is_repeated: further == FurtherRuns::Agreed, ..self.suspect() };
        let comparison = match outcome {
            Outcome::NotComparable => return None,
            Outcome::Compared(comparison) => {
                self.count_value(&comparison);
                comparison
            }
            Outcome::Failed(error) => {
                suspect.answers = self.count_error(&suspect, &error, further)?;
                // An error that counts as the answer of the source needs no second run.
                suspect.is_repeated = true;
                Comparison::gone(&format!("the error `{}`", error.text))
            }
        };
        if let Some(function) = self.function {
            process::record_check(function.name());
        }
        match comparison {
            Comparison::Same => None,
            Comparison::Differs(parts) if further != FurtherRuns::Varied => {
                self.report(suspect, &parts, may_be_outage)
            }
            Comparison::Differs(_) | Comparison::Reordered => {
                self.count_not_repeatable(suspect);
                None
            }
        }
    }

    /// Counts a check whose loader has returned a value.
    fn count_value(&self, comparison: &Comparison) {
        let agreeing = if *comparison == Comparison::Same { Some(self.claim.id()) } else { None };
        self.auditor().count(self.name(), |found| found.checked += 1);
        self.auditor().record_value(self.name(), &self.claim.key, &self.entry, agreeing);
    }

    /// Counts a check whose loader has failed. Returns the number of answers that the error contradicts, or
    /// `None` if it may be an outage.
    fn count_error(&self, suspect: &Suspect, error: &SourceError, further: FurtherRuns) -> Option<u32> {
        let is_answer = match error.meaning {
            ErrorMeaning::Answer => true,
            ErrorMeaning::Outage => false,
            // A test takes the error of a function for the answer, unless another run has succeeded. That
            // does not hold for a manual call, which may pass a loader that fails on purpose, to show that
            // the value is cached.
            ErrorMeaning::Unknown if self.auditor().is_test() && self.function.is_some() => {
                further != FurtherRuns::Varied
            }
            ErrorMeaning::Unknown => return self.auditor().record_failure(suspect),
        };
        self.auditor().count(self.name(), |found| {
            if is_answer {
                found.checked += 1;
            } else {
                found.failed += 1;
            }
        });
        is_answer.then_some(1)
    }

    /// Counts a difference that varies or is only an order, unless a write explains it. A test prints advice
    /// for the first one of a function.
    fn count_not_repeatable(&self, suspect: Suspect) {
        let auditor = self.auditor();
        let name = self.name();
        if is_explained(&self.claim.engine, &suspect) {
            return auditor.record_explained(suspect);
        }
        let mut is_first = false;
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

    /// Handles a real difference: a write explains it, it would fail the test and is returned, or its grace
    /// period begins. `may_be_outage` says that the difference is an error that the function has not marked.
    fn report(&self, mut suspect: Suspect, parts: &[Part], may_be_outage: bool) -> Option<(Suspect, String)> {
        let auditor = self.auditor();
        let engine = &self.claim.engine;
        let finding = Finding { answer: self, parts, may_be_outage };
        // Only in a dry run does an inner call return something else than its cached value. If one has
        // differed during this loader, that call is the cause, and has the finding.
        let is_innermost = !auditor.is_dry_run() || self.audit_scope.differences() == self.differences;
        self.audit_scope.record_difference();
        suspect.difference = finding.difference();
        suspect.looks_like = finding.looks_like();
        let is_new = !auditor.is_suspect(&self.claim.key, &self.entry);
        if is_new && is_explained(engine, &suspect) {
            auditor.record_explained(suspect);
            return None;
        }
        // A finding searches the journal, which is too much for each answer of a dry run.
        if is_innermost && is_new {
            suspect.finding = Some(finding.for_report());
        }
        if self.would_fail() {
            return Some((suspect, finding.message()));
        }
        if is_new && auditor.is_test() && self.is_accepted() {
            eprintln!("hydracache: accepted within its time to live: {}", finding.message());
            // `cargo test` hides that message. A test with a `max_age` has asked for such values.
            if auditor.settings.max_age.is_none() {
                process::record_passed(self.name());
            }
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
    pub(super) async fn fail(&self, mut suspect: Suspect, message: String) {
        let auditor = self.auditor();
        let engine = &self.claim.engine;
        let began = Instant::now();
        let is_replay = self.audit_scope.is_replay();
        // The caller of a write cannot invalidate while the write waits, so only another process could.
        let grace = if is_replay && !hears_of_others(engine) { Duration::ZERO } else { auditor.grace };
        while is_served(engine, &suspect) && began.elapsed() < grace {
            system_sleep(PAUSE).await;
        }
        if !is_served(engine, &suspect) {
            return auditor.count(self.name(), |found| found.undecided += u64::from(suspect.answers));
        }
        // No caller has got this answer, and that of the write may still invalidate it. So the test fails
        // only at its end.
        if is_replay {
            suspect.alarm = Some(Alarm::raise(message, &auditor.settings.failure));
            suspect.noticed = engine.now();
            suspect.is_repeated = true;
            return auditor.suspect(suspect, &|suspect| is_explained(engine, suspect));
        }
        auditor.record_outdated(&suspect);
        // The test may not see the panic of a task, so the message is also kept for its end.
        auditor.settings.failure.get_or_init(|| message.clone());
        // One failure is enough, and the test may expect this one.
        process::take_alarms_of(None);
        panic!("{message}");
    }
}
