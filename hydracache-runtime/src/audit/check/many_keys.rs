//! The check of the hits of a bulk call: one run of the loader for all of them.

use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

use super::answer::{FurtherRuns, Outcome};
use super::run::{Check, Trial};
use crate::base::sync::Arc;
use crate::engine::BulkCheck;
use crate::engine::interfaces::answer::{ByPosition, Failure};
use crate::engine::interfaces::loader::{BulkLoader, Cancel};
use crate::entry::Unfinished;

pub(super) struct CheckingMany {
    /// Each check with the position of its key in the call.
    checks: Vec<(usize, Check)>,
    /// Set once the loader has begun.
    trial: Option<Trial>,
    /// Set once the loader has returned. The future has taken the checks.
    verdict: Option<BoxFuture<'static, ByPosition>>,
}

/// How the run of the loader has ended.
#[derive(Clone, Copy)]
enum Ended {
    WithRows,
    WithError,
    /// The loader was not started, or was stopped.
    WithoutResult,
}

impl CheckingMany {
    /// `checks` must not be empty.
    pub(super) fn new(mut checks: Vec<(usize, Check)>) -> Self {
        // The loader runs once, in the frame of the first check. So all checks must see what that frame
        // records, and its choice of a source must be right for all keys.
        let first = &checks[0].1.answer;
        let audit_scope = Arc::clone(&first.audit_scope);
        let reads = first.reads.clone();
        for (_, check) in &mut checks {
            check.answer.audit_scope = Arc::clone(&audit_scope);
            check.answer.reads.clone_from(&reads);
        }
        if let Some(choice) = checks[0].1.answer.claim.choice() {
            for other in checks.iter().filter_map(|(_, check)| check.answer.claim.choice()) {
                choice.include(other);
            }
        }
        Self { checks, trial: None, verdict: None }
    }

    /// Polls the loader. The first poll starts it for all keys, unless one of the checks is not wanted.
    fn poll_loader(&mut self, loader: &mut dyn BulkLoader, context: &mut Context<'_>) -> Poll<Ended> {
        let first = &self.checks[0].1;
        let is_new = self.trial.is_none();
        if is_new && !self.checks.iter().all(|(_, check)| check.is_wanted()) {
            return Poll::Ready(Ended::WithoutResult);
        }
        let trial = self.trial.get_or_insert_with(|| first.trial());
        let returned = ready!(trial.poll(first, context, |context| {
            if is_new {
                loader.start(&self.checks.iter().map(|(at, _)| *at).collect::<Vec<_>>(), first.key(), false);
            }
            loader.poll(context)
        }));
        Poll::Ready(match returned {
            Some(true) => Ended::WithRows,
            Some(false) => Ended::WithError,
            None => {
                trial.cancel(loader.body());
                Ended::WithoutResult
            }
        })
    }
}

impl BulkCheck for CheckingMany {
    fn poll(
        &mut self,
        loader: &mut dyn BulkLoader,
        context: &mut Context<'_>,
    ) -> Poll<Result<ByPosition, Failure>> {
        loop {
            if let Some(verdict) = &mut self.verdict {
                return verdict.as_mut().poll(context).map(Ok);
            }
            let has_rows = match ready!(self.poll_loader(loader, context)) {
                Ended::WithRows => true,
                Ended::WithError => false,
                Ended::WithoutResult => {
                    let cached = self.checks.iter().map(|(at, check)| (*at, check.cached().entry));
                    return Poll::Ready(Ok(cached.collect()));
                }
            };
            self.verdict = Some(judge(std::mem::take(&mut self.checks), has_rows, loader)?);
        }
    }

    fn cancel(&mut self, body: &mut dyn Cancel) {
        if let Some(trial) = &mut self.trial {
            trial.cancel(body);
        }
    }
}

/// Compares the result of the loader with each cached value. That happens at once, because a loader has its
/// result only during one poll.
///
/// The future counts the outcomes, and returns what the caller gets: the cached values, or in a dry run the
/// rows of the loader. Only a dry run passes an error of the loader on.
fn judge(
    checks: Vec<(usize, Check)>,
    has_rows: bool,
    loader: &mut dyn BulkLoader,
) -> Result<BoxFuture<'static, ByPosition>, Failure> {
    let first = &checks[0].1;
    if !has_rows && first.is_dry_run() {
        for (_, check) in &checks {
            check.answer.judge(Outcome::Failed(check.examine(loader.error())), FurtherRuns::Missing);
        }
        return Err(Failure::Loader);
    }
    let error = if has_rows { None } else { Some(first.examine(loader.error())) };
    let mut outcomes = Vec::new();
    for (at, check) in checks {
        let now = if has_rows { loader.take_row(at) } else { None };
        let outcome = match &error {
            Some(error) => Outcome::Failed(error.clone()),
            None => check.compare_with(now.as_ref().map(Unfinished::value)),
        };
        let value =
            if check.is_dry_run() { now.map(Unfinished::without_expiry) } else { check.cached().entry };
        outcomes.push((at, value, check, outcome));
    }
    Ok(Box::pin(async move {
        let mut found = Vec::new();
        for (at, value, check, outcome) in outcomes {
            check.conclude(outcome, FurtherRuns::Missing).await;
            found.push((at, value));
        }
        found
    }))
}
