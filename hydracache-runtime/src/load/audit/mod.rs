//! One check of the [audit](crate::audit): runs the loader for an answer that the cache has, and compares.
//!
//! Such a load claims no key and stores nothing. Otherwise it would replace the entry that is under
//! suspicion.

mod finding;

use std::any::Any;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::Poll;
use std::time::{Duration, Instant};

use self::finding::{Answer, name_of};
use super::key_ops::Function;
use super::loaded::Loaded;
use super::loader::LoaderFrame;
use super::request::{Failure, Request};
use crate::audit::{Auditor, Compare, Comparison, Mode};
use crate::engine::frame::audit_scope;
use crate::engine::{Claim, Engine, Frame};
use crate::entry::Entry;
use crate::entry::cached::Source;
use crate::entry::value::MemoryValue;
use crate::event::Count;
use crate::key::KeyRef;
use crate::sync::Arc;
use crate::time::sleep::{first_of, system_sleep};

/// How long a sample waits for a source that is usually fast. Its caller could have the answer already.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// Whether the next hit of a cache may be checked, for paths that cannot load.
#[inline]
pub(crate) fn may_be_due(engine: &Engine) -> bool {
    engine.auditor().is_some_and(|auditor| auditor.is_due() || audit_scope().is_some())
}

/// Whether to check this answer.
#[inline]
pub(super) fn is_due(engine: &Engine, function: Option<&dyn Function>, key: KeyRef<'_>) -> bool {
    engine.auditor().is_some_and(|auditor| is_due_for(auditor, engine, function, key))
}

#[inline(never)]
fn is_due_for(auditor: &Auditor, engine: &Engine, function: Option<&dyn Function>, key: KeyRef<'_>) -> bool {
    // In a dry run, each call runs its loader anyway.
    auditor.is_dry_run()
        || (audit_scope().map_or_else(|| auditor.is_due(), |audit_scope| audit_scope.is_new(key.hash()))
            && auditor.admits(name_of(function, key.as_str()), engine.now())
            && function.is_none_or(Function::is_audited))
}

pub(super) struct Check<T> {
    answer: Answer,
    compare: Option<Compare<T>>,
    cached: Loaded<T>,
    began: Instant,
}

impl<T: MemoryValue> Check<T> {
    pub(super) fn new<E>(
        claim: &Arc<Claim>,
        request: &Request<T, E>,
        entry: Arc<Entry>,
        source: Source,
    ) -> Self {
        let cached = Loaded::new(Arc::clone(&entry), source, claim.engine.now().since(entry.created));
        let answer = Answer::new(claim, entry, source, request.function);
        Self { answer, compare: request.compare, cached, began: Instant::now() }
    }

    pub(super) fn key(&self) -> &crate::key::StoreKey {
        &self.answer.claim.key
    }

    /// Returns the cached value, or in a dry run the result of `load`. `again` runs the loader once more.
    pub(super) async fn run<E, F: Future<Output = Result<T, E>>>(
        self,
        load: F,
        again: Option<F>,
    ) -> Result<Loaded<T>, Failure<E>> {
        if !self.is_wanted() {
            return Ok(self.cached);
        }
        // An error says nothing about the cached value.
        let Some(now) = self.load(load).await? else { return Ok(self.cached) };
        let (comparison, mut is_repeatable) = (self.compare_with(Some(&now)), None);
        // A dry run must not add to the load of the source.
        if let (Some(Comparison::Differs(_)), Some(again)) =
            (&comparison, again.filter(|_| !self.is_dry_run()))
        {
            let third = self.load(again).await?;
            is_repeatable =
                third.map(|third| !matches!(self.compare(&now, &third), Some(Comparison::Differs(_))));
        }
        self.answer.judge(comparison, is_repeatable).await;
        Ok(if self.is_dry_run() { Loaded::uncached(now) } else { self.cached })
    }

    /// As [`run`](Self::run), for the hits of a bulk call.
    pub(super) async fn run_all<K: Clone + Eq + std::hash::Hash, E, M: IntoIterator<Item = (K, T)>>(
        mut checks: Vec<(K, Self)>,
        load: impl Future<Output = Result<M, E>>,
    ) -> Result<Vec<(K, T)>, Failure<E>> {
        let (audit_scope, reads) =
            (Arc::clone(&checks[0].1.answer.audit_scope), checks[0].1.answer.reads.clone());
        for (_, check) in &mut checks {
            check.answer.audit_scope = Arc::clone(&audit_scope);
            check.answer.reads.clone_from(&reads);
        }
        let first = &checks[0].1;
        let load = async {
            load.await.map(|values| values.into_iter().collect::<std::collections::HashMap<_, _>>())
        };
        let mut values = if first.is_wanted() { first.load(load).await? } else { None };
        let mut found = Vec::new();
        for (key, check) in checks {
            let now = values.as_mut().map(|values| values.remove(&key));
            check.answer.judge(now.as_ref().and_then(|now| check.compare_with(now.as_ref())), None).await;
            let value = if check.is_dry_run() { now.flatten() } else { Some(check.cached.into_value()) };
            found.extend(value.map(|value| (key, value)));
        }
        Ok(found)
    }

    fn is_dry_run(&self) -> bool {
        self.answer.auditor().is_dry_run()
    }

    fn is_wanted(&self) -> bool {
        self.is_dry_run()
            || self.compare.is_some()
            || self.answer.entry.stored.serializable(self.cached.value()).is_some()
    }

    /// `None` if the loader fails, except in a dry run. A sample also survives a loader that hangs or panics.
    async fn load<V, E>(&self, load: impl Future<Output = Result<V, E>>) -> Result<Option<V>, Failure<E>> {
        let Answer { claim, audit_scope, reads, .. } = &self.answer;
        // No entry depends on what this loader reads.
        let mut load = LoaderFrame::new(Frame::current().for_audit(audit_scope).tracking_in(reads.as_ref()))
            .begin(|| load);
        let is_sample = matches!(self.answer.auditor().settings.mode, Mode::OneIn(_));
        claim.count(Count::AuditLoad);
        let load = poll_fn(|context| {
            let mut poll = || Pin::new(&mut load).poll(context).map(Some);
            if is_sample { catch_unwind(AssertUnwindSafe(poll)).unwrap_or(Poll::Ready(None)) } else { poll() }
        });
        let result = if is_sample {
            first_of(load, system_sleep(self.time_limit().saturating_sub(self.began.elapsed())))
                .await
                .flatten()
        } else {
            load.await
        };
        result.filter(|result| result.is_ok() || self.is_dry_run()).transpose().map_err(Failure::Loader)
    }

    /// How long all runs of a sample may take together.
    fn time_limit(&self) -> Duration {
        let claim = &self.answer.claim;
        let usual = claim.engine.load_times(claim.counters.as_ref()).usual().unwrap_or(0);
        let timeouts = [claim.policy.soft_timeout, claim.policy.load_timeout];
        let timeouts = timeouts.into_iter().filter(|&timeout| timeout != 0).map(Duration::from_nanos);
        timeouts.fold(MIN_TIMEOUT.max(3 * Duration::from_nanos(usual)), Duration::min)
    }

    fn compare_with(&self, now: Option<&T>) -> Option<Comparison> {
        now.map_or_else(|| Some(Comparison::gone()), |now| self.compare(self.cached.value(), now))
    }

    fn compare(&self, one: &T, other: &T) -> Option<Comparison> {
        let form = |value| self.answer.entry.stored.serializable(value as &(dyn Any + Send + Sync));
        self.compare
            .map_or_else(|| Comparison::of(form(one)?, form(other)?), |compare| Some(compare(one, other)))
    }
}
