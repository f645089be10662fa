//! The runner of a batch: collects keys, runs the query, and publishes its outcome.

use std::collections::HashSet;
use std::future::{Future, poll_fn};
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use foldhash::fast::RandomState;
use futures_util::FutureExt as _;
use tokio::sync::Semaphore;
use tokio::task;

use super::batcher::{Batch, Batcher, Group, Member, Outcome, Rows};
use super::{Address, Next, Reason};
use crate::base::sync::Arc;
use crate::base::time::sleep::{Sleep, first_of, system_sleep};
use crate::load::bulk::Values;

/// How often a runner yields while its batch grows.
const MAX_YIELDS: usize = 8;

/// With this many other queries running, the source is busy, and a runner collects for up to [`WHILE_BUSY`].
const BUSY_FROM: usize = 4;
const WHILE_BUSY: Duration = Duration::from_millis(50);

/// How many callers repeat a failed query at a time.
const TURNS: usize = 16;

/// Dropping it sends the members to another batch, unless they have their outcome.
pub(super) struct Runner<'a, K, V> {
    batcher: &'a Batcher<K, V>,
    group: &'a Group,
    batch: Arc<Batch<K, V>>,
}

/// The address that a call gives the key of another one. Its key expression may panic for that.
pub(super) fn address_of<K>(address: impl Fn(&K) -> Option<Address>, foreign: &K) -> Option<Address> {
    catch_unwind(AssertUnwindSafe(|| address(foreign))).ok()?
}

impl<'a, K: Eq + Hash + Clone, V: Clone> Runner<'a, K, V> {
    pub(super) fn new(batcher: &'a Batcher<K, V>, group: &'a Group, batch: Arc<Batch<K, V>>) -> Self {
        Self { batcher, group, batch }
    }

    /// Lets the members see whether `step` is polled.
    pub(super) fn watched<F: Future + Unpin>(&self, mut step: F) -> impl Future<Output = F::Output> {
        poll_fn(move |context| self.batch.progress.poll(context, |context| step.poll_unpin(context)))
    }

    /// Waits for members, and closes the batch. Returns those whose keys mean the same to this call.
    pub(super) async fn collect(
        &self,
        reason: Reason,
        address: impl Fn(&K) -> Option<Address>,
    ) -> Vec<Arc<Member<K>>> {
        match reason {
            Reason::Renewal(longest) => self.wait_until(|| false, longest).await,
            _ => self.collect_misses().await,
        }
        self.verified(self.batcher.close(self.group, &self.batch), address)
    }

    /// Refuses the members whose keys have other addresses here, as with a key expression that treats the
    /// probe differently from other keys. Returns the rest.
    fn verified(
        &self,
        members: Vec<Arc<Member<K>>>,
        address: impl Fn(&K) -> Option<Address>,
    ) -> Vec<Arc<Member<K>>> {
        let (same, others): (Vec<_>, Vec<_>) = members.into_iter().partition(|member| {
            member.keys.iter().all(|(key, theirs)| address_of(&address, key).as_ref() == Some(theirs))
        });
        self.batch.refuse(&others);
        same
    }

    async fn collect_misses(&self) {
        for _ in 0..MAX_YIELDS {
            let before = self.batch.keys();
            yield_once().await;
            if self.batch.keys() == before {
                break;
            }
        }
        // The running queries may be waiting for the loader around this call.
        if !self.batch.claim.as_ref().is_some_and(|claim| claim.has_parent()) {
            self.wait_until(|| self.batcher.others_running(self.group) < BUSY_FROM, WHILE_BUSY).await;
        }
    }

    /// Returns earlier if the batch is full.
    async fn wait_until(&self, is_time: impl Fn() -> bool, longest: Duration) {
        let is_ready = || self.batch.is_full() || is_time();
        let ready = async {
            loop {
                let changed = self.batch.changed.listen();
                if is_ready() {
                    return;
                }
                changed.await;
            }
        };
        if !is_ready() {
            first_of(ready, system_sleep(longest)).await;
        }
    }

    /// Runs one query for this call and its members. It fails after `timeout` nanoseconds, unless that is 0.
    pub(super) async fn run<E, F: Future<Output = Result<Values<K, V>, E>>>(
        &self,
        own: &Member<K>,
        members: Vec<Arc<Member<K>>>,
        timeout: u64,
        address: impl Fn(&K) -> Option<Address>,
        source: impl Fn(Vec<K>) -> F,
    ) -> Next<K, V> {
        let mut keys: Vec<K> = own.keys.iter().map(|(key, _)| key.clone()).collect();
        let wanted: HashSet<K, RandomState> = keys.iter().cloned().collect();
        let mut foreign = HashSet::with_capacity_and_hasher(self.batch.keys(), RandomState::default());
        for member in &members {
            let theirs = member.keys.iter().map(|(key, _)| key);
            keys.extend(
                theirs.filter(|key| !wanted.contains(key) && foreign.insert((*key).clone())).cloned(),
            );
            own.claim.iter().zip(&member.claim).for_each(|(own, theirs)| own.load_for(theirs));
        }
        let (count, began_in) = (keys.len(), task::try_id());
        let limit = (timeout != 0).then(|| own.engine().sleep_until(own.engine().now().plus(timeout)));
        let Some(values) = succeeding(|| source(keys), limit).await else {
            let turns = Arc::new(Semaphore::new(TURNS));
            self.batch.finish(Outcome::Failed(Arc::clone(&turns)));
            return Next::Alone(Some(turns));
        };
        if task::try_id() != began_in {
            // The load around this call has outlived its caller, and may have lost the task-locals of the
            // key.
            self.verified(members, address);
        }
        own.claim.iter().for_each(|claim| claim.divide_dependency_limit(count));
        let are_private = own.claim.as_ref().is_some_and(|claim| claim.has_read_private());
        let rows = Arc::new(Rows { values, are_private });
        self.batch.finish(Outcome::Rows(Arc::clone(&rows)));
        // With the values that nobody has asked for, as without a batch.
        let kept = rows.values.iter().filter(|(key, _)| !foreign.contains(key));
        Next::Return(kept.map(|(key, value)| (key.clone(), value.clone())).collect())
    }
}

impl<K, V> Drop for Runner<'_, K, V> {
    fn drop(&mut self) {
        self.batcher.leave(self.group, &self.batch);
        self.batch.progress.release();
    }
}

/// `None` after an error, a panic or the `limit`. The key of any caller may have caused it.
async fn succeeding<T, E, F: Future<Output = Result<T, E>>>(
    query: impl FnOnce() -> F,
    mut limit: Option<Sleep>,
) -> Option<T> {
    let mut query = pin!(async { query().await.ok() });
    poll_fn(|context| match catch_unwind(AssertUnwindSafe(|| query.as_mut().poll(context))) {
        Ok(Poll::Pending) => {
            limit.as_mut().map_or(Poll::Pending, |limit| limit.poll_unpin(context).map(|()| None))
        }
        polled => polled.unwrap_or(Poll::Ready(None)),
    })
    .await
}

/// Lets the other futures of a `join`, and the other tasks of the thread, run first. It works in any
/// executor.
async fn yield_once() {
    let mut has_yielded = false;
    poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
