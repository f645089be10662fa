//! The check of the hits of a bulk call: one run of the loader for all of them.

use std::task::{Context, Poll, ready};

use futures_util::future::BoxFuture;

use super::run::{Check, Trial};
use crate::base::sync::Arc;
use crate::engine::BulkCheck;
use crate::engine::interfaces::answer::{ByPosition, Failure};
use crate::engine::interfaces::loader::{BulkLoader, Cancel};
use crate::entry::Unfinished;

pub(super) struct CheckingMany {
    checks: Vec<(usize, Check)>,
    trial: Option<Trial>,
    verdict: Option<BoxFuture<'static, ByPosition>>,
}

impl CheckingMany {
    /// There must be a check.
    pub(super) fn new(mut checks: Vec<(usize, Check)>) -> Self {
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
        Self { checks, trial: None, verdict: None }
    }

    /// Whether the loader has returned rows. `None` if it was not needed, or was stopped.
    fn poll_loader(&mut self, loader: &mut dyn BulkLoader, context: &mut Context<'_>) -> Poll<Option<bool>> {
        let (first, is_new) = (&self.checks[0].1, self.trial.is_none());
        if is_new && !self.checks.iter().all(|(_, check)| check.is_wanted()) {
            return Poll::Ready(None);
        }
        let trial = self.trial.get_or_insert_with(|| first.trial());
        let returned = ready!(trial.poll(first, context, |context| {
            if is_new {
                loader.start(&self.checks.iter().map(|(at, _)| *at).collect::<Vec<_>>(), first.key(), false);
            }
            loader.poll(context)
        }));
        if returned.is_none() {
            trial.cancel(loader.body());
        }
        Poll::Ready(returned)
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
            let Some(has_rows) = ready!(self.poll_loader(loader, context)) else {
                return Poll::Ready(Ok(self
                    .checks
                    .iter()
                    .map(|(at, check)| (*at, check.cached().entry))
                    .collect()));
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

/// Compares the result of the loader with each cached value. The future counts the outcomes.
fn judge(
    checks: Vec<(usize, Check)>,
    has_rows: bool,
    loader: &mut dyn BulkLoader,
) -> Result<BoxFuture<'static, ByPosition>, Failure> {
    let (first, mut outcomes) = (&checks[0].1, Vec::new());
    if !has_rows && first.is_dry_run() {
        for (_, check) in &checks {
            check.answer.judge(Err(check.examine(loader.error())), None);
        }
        return Err(Failure::Loader);
    }
    let error = (!has_rows).then(|| first.examine(loader.error()));
    for (at, check) in checks {
        let now = if has_rows { loader.take_row(at) } else { None };
        let outcome =
            error.clone().map_or_else(|| Ok(check.compare_with(now.as_ref().map(Unfinished::value))), Err);
        let value =
            if check.is_dry_run() { now.map(Unfinished::without_expiry) } else { check.cached().entry };
        outcomes.push((at, value, check, outcome));
    }
    Ok(Box::pin(async move {
        let mut found = Vec::new();
        for (at, value, check, outcome) in outcomes {
            check.conclude(outcome, None).await;
            found.push((at, value));
        }
        found
    }))
}
