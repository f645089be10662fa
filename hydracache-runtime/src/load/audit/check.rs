//! One check: the runs of the loader, and their comparison with the cached value.

use std::any::Any;
use std::collections::HashMap;
use std::future::poll_fn;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use super::answer::{Answer, Outcome, SourceError};
use super::{effects, replay_of};
use crate::audit::{Arguments, Compare, Comparison, LoadFacts, Mode};
use crate::engine::{Claim, Frame};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::value::MemoryValue;
use crate::event::Count;
use crate::key::StoreKey;
use crate::load::error_sharing::ErrorCloner;
use crate::load::loaded::Loaded;
use crate::load::loader::LoaderFrame;
use crate::load::request::{Failure, Request};
use crate::sync::Arc;
use crate::time::sleep::{Sleep, system_sleep};

/// How long a sample waits for a source that is usually fast. Its caller could have the answer already.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a loader must repeat its result before a test fails. One of two random orders would pass four
/// runs in every sixteenth check.
const RUNS: u32 = 32;

/// A slow loader runs at least this often, and then only until [`SLOW`].
const FEWEST_RUNS: u32 = 3;

const SLOW: Duration = Duration::from_secs(2);

pub(in crate::load) struct Check<T, E> {
    answer: Answer,
    compare: Option<Compare<T>>,
    errors: ErrorCloner<E>,
    cached: Loaded<T>,
    began: Instant,
}

impl<T: MemoryValue, E> Check<T, E> {
    pub(in crate::load) fn new(
        claim: &Arc<Claim>,
        request: &Request<T, E>,
        entry: Arc<Entry>,
        source: Source,
    ) -> Self {
        let cached = Loaded::new(Arc::clone(&entry), source, claim.engine.now().since(entry.created));
        let answer = Answer::new(claim, entry, source, request.function);
        Self { answer, compare: request.compare, errors: request.error_cloner, cached, began: Instant::now() }
    }

    /// Adds the arguments of the hit. A test keeps them for an entry that it cannot load again yet.
    pub(in crate::load) fn with_arguments(mut self, arguments: Option<Box<Arguments>>) -> Self {
        let Arguments { outside_key, kept } = arguments.map(|all| *all).unwrap_or_default();
        let Answer { claim, function, entry, .. } = &self.answer;
        if let Some(replay) = replay_of(claim, *function, kept) {
            let keep = |known: &mut LoadFacts| _ = known.replay.get_or_insert_with(|| Arc::clone(&replay));
            self.answer.auditor().record_load(entry.reading, keep);
        }
        self.answer.outside_key = outside_key;
        self
    }

    pub(in crate::load) fn key(&self) -> &StoreKey {
        &self.answer.claim.key
    }

    /// Returns the cached value, or in a dry run the result of `load`. `again` runs the loader once more.
    pub(in crate::load) async fn run<F: Future<Output = Result<T, E>>>(
        self,
        load: F,
        again: Option<impl FnMut() -> F>,
    ) -> Result<Loaded<T>, Failure<E>> {
        if !self.is_wanted() {
            return Ok(self.cached);
        }
        // An error of the loader is not held across an `await`, because it need not be `Send`.
        let now = match self.load(load).await {
            None => return Ok(self.cached),
            Some(result) if self.is_dry_run() => return self.end_dry_run(result),
            Some(result) => self.examined(result),
        };
        let outcome = self.outcome_of(&now);
        let is_repeatable = match again {
            Some(again) if self.needs_more_runs(&outcome) => self.repeats(now.as_ref().ok(), again).await,
            _ => None,
        };
        if let Some(outdated) = self.answer.judge(outcome, is_repeatable) {
            self.answer.fail(outdated).await;
        }
        Ok(self.cached)
    }

    /// A dry run runs the loader once, because it must not add to the load of the source.
    fn end_dry_run(&self, result: Result<T, E>) -> Result<Loaded<T>, Failure<E>> {
        let now = result.as_ref().map_err(|error| self.examine(error));
        self.answer.judge(now.map(|now| self.compare_with(Some(now))), None);
        result.map(Loaded::uncached).map_err(Failure::Loader)
    }

    fn examined(&self, result: Result<T, E>) -> Result<T, SourceError> {
        result.map_err(|error| self.examine(&error))
    }

    fn outcome_of(&self, now: &Result<T, SourceError>) -> Outcome {
        now.as_ref().map(|now| self.compare_with(Some(now))).map_err(SourceError::clone)
    }

    /// As [`run`](Self::run), for a loader that cannot be copied.
    pub(in crate::load) fn run_once<F: Future<Output = Result<T, E>>>(
        self,
        load: F,
    ) -> impl Future<Output = Result<Loaded<T>, Failure<E>>> {
        self.run(load, None::<fn() -> F>)
    }

    /// As [`run`](Self::run), for the hits of a bulk call.
    pub(in crate::load) async fn run_all<K: Clone + Eq + Hash, M: IntoIterator<Item = (K, T)>>(
        mut checks: Vec<(K, Self)>,
        load: impl Future<Output = Result<M, E>>,
    ) -> Result<Vec<(K, T)>, Failure<E>> {
        let (audit_scope, reads) =
            (Arc::clone(&checks[0].1.answer.audit_scope), checks[0].1.answer.reads.clone());
        for (_, check) in &mut checks {
            check.answer.audit_scope = Arc::clone(&audit_scope);
            check.answer.reads.clone_from(&reads);
        }
        if let Some(choice) = checks[0].1.answer.claim.choice() {
            checks
                .iter()
                .filter_map(|(_, check)| check.answer.claim.choice())
                .for_each(|other| choice.include(other));
        }
        let (first, is_wanted) = (&checks[0].1, checks.iter().all(|(_, check)| check.is_wanted()));
        let load = async { load.await.map(|values| values.into_iter().collect::<HashMap<_, _>>()) };
        let mut values = match if is_wanted { first.load(load).await } else { None } {
            None => {
                return Ok(checks.into_iter().map(|(key, check)| (key, check.cached.into_value())).collect());
            }
            Some(Err(error)) if first.is_dry_run() => {
                for (_, check) in &checks {
                    check.answer.judge(Err(check.examine(&error)), None);
                }
                return Err(Failure::Loader(error));
            }
            Some(result) => result.map_err(|error| first.examine(&error)),
        };
        let mut found = Vec::new();
        for (key, check) in checks {
            let now = values.as_mut().map(|values| values.remove(&key)).map_err(|error| error.clone());
            let outcome =
                now.as_ref().map(|now| check.compare_with(now.as_ref())).map_err(SourceError::clone);
            if let Some(outdated) = check.answer.judge(outcome, None) {
                check.answer.fail(outdated).await;
            }
            let value = if check.is_dry_run() { now.ok().flatten() } else { Some(check.cached.into_value()) };
            found.extend(value.map(|value| (key, value)));
        }
        Ok(found)
    }

    fn is_dry_run(&self) -> bool {
        self.answer.auditor().is_dry_run()
    }

    fn is_wanted(&self) -> bool {
        if self.is_dry_run() {
            return true;
        }
        if effects::are_likely(&self.answer.claim.engine, &self.answer.entry) {
            self.count_skipped();
            return false;
        }
        self.compare.is_some() || self.answer.entry.stored.serializable(self.cached.value()).is_some()
    }

    fn count_skipped(&self) {
        self.answer.auditor().count(self.answer.name(), |found| found.skipped += 1);
    }

    /// A sample does not ask a source again that has just failed.
    fn needs_more_runs(&self, outcome: &Outcome) -> bool {
        match outcome {
            Ok(comparison) => matches!(comparison, Some(Comparison::Differs(_))),
            Err(error) => {
                error.is_answer.is_none()
                    && self.answer.auditor().is_test()
                    && !self.answer.audit_scope.is_replay()
            }
        }
    }

    /// Whether further runs give `first` again, which is `None` for an error. `None` if no run has told.
    async fn repeats<F: Future<Output = Result<T, E>>>(
        &self,
        first: Option<&T>,
        mut again: impl FnMut() -> F,
    ) -> Option<bool> {
        for run in 1..=RUNS {
            let next = self.load(again()).await?.ok();
            let is_same = match (first, &next) {
                (Some(first), Some(next)) => {
                    !matches!(self.compare(first, next), Some(Comparison::Differs(_)))
                }
                (first, next) => first.is_none() && next.is_none(),
            };
            if !is_same {
                return Some(false);
            }
            if !self.answer.would_fail() || (run >= FEWEST_RUNS && self.began.elapsed() > SLOW) {
                break;
            }
        }
        Some(true)
    }

    /// `None` if the loader was stopped. A sample also survives a loader that hangs or panics.
    ///
    /// This is compiled for each loader, so the work is in the next two functions, which are not.
    fn load<V>(
        &self,
        load: impl Future<Output = Result<V, E>>,
    ) -> impl Future<Output = Option<Result<V, E>>> {
        let (frame, mut limit) = self.prepare_load();
        let mut load = frame.begin(|| load);
        poll_fn(move |context| self.poll_load(&mut load, limit.as_mut(), context))
    }

    /// The frame of a run, and the time limit of a sample.
    fn prepare_load(&self) -> (LoaderFrame, Option<Sleep>) {
        let Answer { claim, audit_scope, reads, .. } = &self.answer;
        // No entry depends on what this loader reads.
        let frame =
            Frame::current().for_audit(audit_scope).choosing(claim.choice()).tracking_in(reads.as_ref());
        claim.count(Count::AuditLoad);
        let is_sample = matches!(self.answer.auditor().settings.mode, Mode::OneIn(_));
        let limit = is_sample.then(|| system_sleep(self.time_limit().saturating_sub(self.began.elapsed())));
        (LoaderFrame::new(frame), limit)
    }

    fn poll_load<R>(
        &self,
        load: &mut (dyn Future<Output = R> + Unpin),
        limit_of_sample: Option<&mut Sleep>,
        context: &mut Context<'_>,
    ) -> Poll<Option<R>> {
        match catch_unwind(AssertUnwindSafe(|| Pin::new(load).poll(context))) {
            Ok(Poll::Ready(output)) => return Poll::Ready(Some(output)),
            Ok(Poll::Pending) => {
                return limit_of_sample
                    .map_or(Poll::Pending, |limit| Pin::new(limit).poll(context).map(|()| None));
            }
            Err(panic) if effects::is_stop(&*panic) && !self.is_dry_run() => self.count_skipped(),
            Err(panic) if limit_of_sample.is_none() => resume_unwind(panic),
            Err(_) => {}
        }
        Poll::Ready(None)
    }

    /// How long all runs of a sample may take together.
    fn time_limit(&self) -> Duration {
        let claim = &self.answer.claim;
        let usual = claim.engine.load_times(claim.counters.as_ref()).usual().unwrap_or(0);
        let timeouts = [claim.policy.soft_timeout, claim.policy.load_timeout];
        let timeouts = timeouts.into_iter().filter(|&timeout| timeout != 0).map(Duration::from_nanos);
        timeouts.fold(MIN_TIMEOUT.max(3 * Duration::from_nanos(usual)), Duration::min)
    }

    /// A function that marks some errors, or returns a stale value for them, has said that the others are
    /// outages.
    fn examine(&self, error: &E) -> SourceError {
        let ErrorCloner { expected, stale_if, print, .. } = self.errors;
        let tells = expected.is_some() || stale_if.is_some() || self.answer.claim.policy.stale_on_error != 0;
        SourceError {
            is_answer: tells.then(|| self.errors.is_expected(error) || !self.errors.allows_stale(error)),
            text: print.map_or_else(|| "Err(..)".to_owned(), |print| print(error)),
        }
    }

    fn compare_with(&self, now: Option<&T>) -> Option<Comparison> {
        now.map_or_else(|| Some(Comparison::gone("nothing")), |now| self.compare(self.cached.value(), now))
    }

    fn compare(&self, one: &T, other: &T) -> Option<Comparison> {
        let form = |value| self.answer.entry.stored.serializable(value as &(dyn Any + Send + Sync));
        self.compare
            .map_or_else(|| Comparison::of(form(one)?, form(other)?), |compare| Some(compare(one, other)))
    }
}
