//! The check of a call of one key. A loader whose result differs runs again, to see whether it repeats that.
//!
//! It does so once in a sample, and up to [`RUNS`] times in a test. By serde or `Debug`, a list or a joined
//! string in another order counts as not repeatable.

use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;

use super::answer::{FurtherRuns, Outcome};
use super::run::{Check, Trial};
use crate::audit::Comparison;
use crate::engine;
use crate::engine::interfaces::answer::{Answer, Failure, Loaded};
use crate::engine::interfaces::loader::{Cancel, Loader};
use crate::entry::Unfinished;
use crate::entry::cached::Source;

/// How often a loader must repeat its result before a test fails. A few runs are not enough: a loader that
/// returns one of two orders at random would pass four runs in every sixteenth check.
const RUNS: u32 = 32;

/// A slow loader runs at least this often, and then only until [`SLOW`].
const FEWEST_RUNS: u32 = 3;

const SLOW: Duration = Duration::from_secs(2);

pub(super) struct Checking {
    stage: Stage,
    /// Whether the loader may run more than once.
    repeats: bool,
}

#[allow(clippy::large_enum_variant, reason = "the whole check is in a box")]
enum Stage {
    New(Check),
    /// The loader runs. A further run keeps the result of the first one.
    Running(Check, Trial, Option<FirstRun>),
    /// The outcome is counted. A test may wait here for an invalidation.
    Concluding(BoxFuture<'static, Loaded>),
    Done,
}

struct FirstRun {
    /// `None` for an error.
    value: Option<Unfinished>,
    outcome: Outcome,
    /// How many further runs have had the same result.
    repetitions: u32,
}

impl Checking {
    pub(super) fn new(check: Check) -> Self {
        // A dry run must not add to the load of the source. A loader whose value was found in another process
        // has created its future already.
        let repeats = !check.is_dry_run() && check.answer.source == Source::Hit;
        Self { repeats, stage: Stage::New(check) }
    }

    fn after_first_run(&self, check: Check, loader: &mut dyn Loader) -> Stage {
        // The outcome comes first, because a loader without its value looks like one that has failed.
        let outcome = outcome_of(&check, loader);
        let value = loader.take_value();
        if self.repeats && needs_more_runs(&check, &outcome) {
            run(check, Some(FirstRun { value, outcome, repetitions: 0 }))
        } else {
            conclude(check, outcome, FurtherRuns::Missing)
        }
    }
}

impl engine::Check for Checking {
    fn poll(&mut self, loader: &mut dyn Loader, context: &mut Context<'_>) -> Poll<Answer> {
        loop {
            self.stage = match std::mem::replace(&mut self.stage, Stage::Done) {
                Stage::New(check) if !check.is_wanted() => return Poll::Ready(Ok(check.cached())),
                Stage::New(check) => {
                    // A run uses up the closure of the loader, so further runs need a copy from before.
                    if self.repeats {
                        self.repeats = loader.body().keep_copy();
                    }
                    run(check, None)
                }
                Stage::Running(check, mut trial, first) => {
                    let polled =
                        trial.poll(&check, context, |context| loader.poll(check.key().into(), context));
                    let Poll::Ready(returned) = polled else {
                        self.stage = Stage::Running(check, trial, first);
                        return Poll::Pending;
                    };
                    let is_stopped = returned.is_none();
                    if is_stopped {
                        trial.cancel(loader.body());
                    }
                    match first {
                        None if is_stopped => return Poll::Ready(Ok(check.cached())),
                        None if check.is_dry_run() => return Poll::Ready(end_dry_run(&check, loader)),
                        None => self.after_first_run(check, loader),
                        Some(first) if is_stopped => conclude(check, first.outcome, FurtherRuns::Missing),
                        Some(first) => after_further_run(check, first, loader.take_value().as_ref()),
                    }
                }
                Stage::Concluding(mut verdict) => {
                    let polled = verdict.as_mut().poll(context);
                    self.stage = Stage::Concluding(verdict);
                    return polled.map(Ok);
                }
                Stage::Done => panic!("a future must not be polled after it returned `Ready`"),
            };
        }
    }

    fn cancel(&mut self, body: &mut dyn Cancel) {
        if let Stage::Running(_, trial, _) = &mut self.stage {
            trial.cancel(body);
        }
    }
}

fn run(check: Check, first: Option<FirstRun>) -> Stage {
    let trial = check.trial();
    Stage::Running(check, trial, first)
}

/// Counts the outcome. The caller of a dry run gets the result of the loader, and never the cached value.
fn end_dry_run(check: &Check, loader: &mut dyn Loader) -> Answer {
    check.answer.judge(outcome_of(check, loader), FurtherRuns::Missing);
    if loader.value().is_some() { Ok(Loaded::UNCACHED) } else { Err(Failure::Loader) }
}

fn outcome_of(check: &Check, loader: &mut dyn Loader) -> Outcome {
    match loader.value() {
        Some(now) => check.compare_with(Some(now)),
        None => Outcome::Failed(check.examine(loader.error())),
    }
}

/// Whether the outcome of the first run must be confirmed: a difference, or in a test an error that may be an
/// outage. A sample does not ask a source again that has just failed, and a replay ignores such errors.
fn needs_more_runs(check: &Check, outcome: &Outcome) -> bool {
    if outcome.is_unknown_error() {
        check.answer.auditor().is_test() && !check.answer.audit_scope.is_replay()
    } else {
        outcome.differs()
    }
}

/// Compares a further run with the first one, and decides whether to run again. `next` is `None` for an
/// error.
fn after_further_run(check: Check, mut first: FirstRun, next: Option<&Unfinished>) -> Stage {
    let is_same = match (&first.value, next) {
        (Some(first), Some(next)) => {
            !matches!(check.compare(first.value(), next.value()), Some(Comparison::Differs(_)))
        }
        (None, None) => true,
        (Some(_), None) | (None, Some(_)) => false,
    };
    if !is_same {
        return conclude(check, first.outcome, FurtherRuns::Varied);
    }
    first.repetitions += 1;
    // Only the failure of a test needs more evidence than one repetition.
    let is_enough = first.repetitions == RUNS
        || !check.answer.would_fail()
        || (first.repetitions >= FEWEST_RUNS && check.began.elapsed() > SLOW);
    if is_enough { conclude(check, first.outcome, FurtherRuns::Agreed) } else { run(check, Some(first)) }
}

/// The last stage. Whatever the outcome, the caller gets the cached value unless its test fails.
fn conclude(check: Check, outcome: Outcome, further: FurtherRuns) -> Stage {
    Stage::Concluding(Box::pin(async move {
        check.conclude(outcome, further).await;
        check.cached()
    }))
}
