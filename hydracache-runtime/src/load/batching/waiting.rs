//! How long a caller waits for a merged query, and how it loads beside one that takes too long.
//!
//! Up to `max_extra_loads` callers load beside it at a time. If all of those wait for a lock that a further
//! caller holds, that caller waits until its `wait_timeout`, and then all callers run their own queries. If
//! the runner is no longer polled, the others start another query.
//!
//! If the source hangs, a call fails after a little more than twice the `load_timeout`, or three times if
//! another call is loading its key.

use std::future::{Future, pending, poll_fn};
use std::hash::Hash;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use super::batcher::{Batch, Group, Handover, Member, Outcome, keys_of};
use super::share::Rows;
use super::{Address, Caller, Next, Reason, Wait, alone};
use crate::base::sync::{Arc, Ordering};
use crate::base::time::clock::{Tick, nanos};
use crate::base::time::sleep::first_of;
use crate::engine::flights::Watcher;
use crate::engine::schedule::{hedge_delay, leaves_at, poll_delay};
use crate::engine::{Claim, Edge, Engine};
use crate::event::Count;
use crate::load::bulk::Values;
use crate::scheduler::{ExtraLoad, Permit};

/// How long a member waits for a query while the usual time of one is not known, in nanoseconds.
const FIRST_HEDGE_DELAY: u64 = 1_500_000_000;

/// How many callers of a batch hedge after the first hedge delay.
const FIRST_HEDGES: usize = 4;

/// What has ended the wait of a member.
enum Waited<K, V> {
    Outcome(Outcome<K, V>),
    /// The member may run its own query: with a permit as a hedge, or without one at its deadline.
    Turn(Option<Permit>),
}

impl<K, V, A> Caller<K, V, A>
where
    K: Eq + Hash + Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
    A: Fn(&K) -> Option<Address>,
{
    /// Waits for the runner, as a waiter does for a load of its key: until the batch has an outcome, until
    /// the caller may hedge, or until the `deadline`.
    pub(super) async fn wait(
        &self,
        group: &Group,
        batch: Arc<Batch<K, V>>,
        own: &Member<K>,
        reason: Reason,
        deadline: Tick,
    ) -> Next<K, V> {
        // The query may need a key that this call has claimed. If the wait would be such a deadlock, the call
        // loads alone.
        let Ok(_edge) = batch.claim.as_deref().map(Edge::join).transpose() else { return Next::Alone };
        let engine = own.engine();
        let mut watcher = Watcher::default();
        // The hedge delay counts from the end of the window, when the merged query is expected to begin.
        let leaves_at = deadline.min(self.hedges_at(
            own,
            reason,
            own.place(),
            engine.now().plus(nanos(self.limits.window)),
        ));
        let mut outcome = pin!(batch.outcome(own));
        let mut timeout = engine.sleep_until(leaves_at);
        let mut permit = None;
        // Ready with the permit for a query of its own, or without one at the deadline.
        let mut poll_turn = |context: &mut Context<'_>| {
            std::task::ready!(Pin::new(&mut timeout).poll(context));
            if leaves_at == deadline {
                return Poll::Ready(None);
            }
            permit
                .get_or_insert_with(|| permit_until(engine, own.claim.as_deref(), deadline))
                .as_mut()
                .poll(context)
        };
        let waited = poll_fn(|context| {
            if let Poll::Ready(outcome) = outcome.as_mut().poll(context) {
                return Poll::Ready(Waited::Outcome(outcome));
            }
            // A caller that never hedges does not leave a parked runner, whose query may have begun. Only the
            // wait timeout ends its wait.
            if !own.never_hedges() {
                let pause = || engine.sleep_until(engine.now().plus(poll_delay(batch.keys() as u64)));
                let is_runner_parked = watcher.poll(&batch.progress, pause, context).is_ready();
                if is_runner_parked {
                    self.batcher.abandon(group, &batch);
                } else if watcher.wakes_before(leaves_at) {
                    // The watcher wakes this call first, so it needs no timer yet.
                    return Poll::Pending;
                }
            }
            poll_turn(context).map(Waited::Turn)
        });
        let turn = match waited.await {
            // The runner's own query has overtaken the merged one, so that is not worth taking over. The
            // members still wait for their turns, so that they do not all load at once.
            Waited::Outcome(Outcome::Cancelled(handover)) if batch.is_overtaken.load(Ordering::Acquire) => {
                if let Some(handover) = &handover
                    && let Some(handover) = handover.downcast_ref::<Handover<K, V>>()
                {
                    handover.cancel();
                }
                poll_fn(poll_turn).await
            }
            Waited::Outcome(outcome) => return after(outcome, &batch, own),
            Waited::Turn(turn) => turn,
        };
        let Some(permit) = turn else {
            if let Some(claim) = &own.claim {
                claim.count(Count::WaitTimeout);
            }
            return Next::Alone;
        };
        Next::Hedge(Arc::clone(&batch), permit)
    }

    /// Loads alone beside a merged query that takes too long, because that query may need a lock or a
    /// connection that this caller holds. The rows of the merged query are still taken if they come first.
    pub(super) async fn hedge<E, F: Future<Output = Result<Values<K, V>, E>>>(
        &self,
        batch: &Batch<K, V>,
        own: &Member<K>,
        query: impl FnOnce() -> F,
    ) -> Result<Values<K, V>, E> {
        let mut merged = pin!(async {
            match batch.outcome(own).await {
                Outcome::Rows(rows) => {
                    if let Next::Return(values) = take(&rows, own, batch.claim.as_deref()) {
                        return values;
                    }
                }
                // Nobody may poll this query again, and this call keeps it alive through the batch. So it is
                // dropped now, or it would keep its connection meanwhile.
                Outcome::Cancelled(Some(handover)) => {
                    if let Some(handover) = handover.downcast_ref::<Handover<K, V>>() {
                        handover.cancel();
                    }
                }
                _ => {}
            }
            // The merged query has nothing for this caller, so only its own query can end the call.
            pending().await
        });
        let mut query = pin!(async { alone(own, query).await });
        poll_fn(|context| match merged.as_mut().poll(context) {
            Poll::Ready(values) => Poll::Ready(Ok(values)),
            Poll::Pending => query.as_mut().poll(context),
        })
        .await
    }

    /// When a caller begins a query of its own beside the merged one, which began at `began`.
    ///
    /// The number of such callers doubles with each hedge delay. So a query that is merely large causes few
    /// others, and a caller that holds its lock is still reached soon.
    pub(super) fn hedges_at(&self, own: &Member<K>, reason: Reason, place: usize, began: Tick) -> Tick {
        // A query with a timeout ends by itself.
        let longest = if self.load_timeout == 0 { self.wait_timeout } else { u64::MAX };
        let usual_time = own.claim.as_deref().and_then(|claim| claim.timer().usual_time());
        // A background refresh holds no lock that the query could need.
        if own.never_hedges() || matches!(reason, Reason::Renewal(_)) {
            return Tick::NEVER;
        }
        let delay = match usual_time {
            Some(_) => hedge_delay(usual_time, longest),
            None if self.load_timeout == 0 => FIRST_HEDGE_DELAY,
            None => return Tick::NEVER,
        };
        // The first 4 callers wait for one delay, the next 4 for two, the next 8 for three, and so on.
        let delays = 1 + (place / FIRST_HEDGES + 1).next_power_of_two().ilog2();
        let wait = delay.saturating_mul(delays.into());
        began.plus(wait.min(longest.max(delay)))
    }

    /// When a caller stops waiting for merged queries. As for the load of a key, it does not leave just as
    /// the query times out. So the members take turns after that timeout, and do not all load at once.
    pub(super) fn wait_deadline(&self, now: Tick) -> Tick {
        let of_query = if self.load_timeout == 0 { Tick::NEVER } else { now.plus(self.load_timeout) };
        leaves_at(now.plus(self.wait_timeout), of_query)
    }
}

/// What a member does with the outcome of its batch.
fn after<K: Eq + Hash + Clone, V: Clone>(
    outcome: Outcome<K, V>,
    batch: &Batch<K, V>,
    own: &Member<K>,
) -> Next<K, V> {
    match outcome {
        Outcome::Rows(rows) => take(&rows, own, batch.claim.as_deref()),
        Outcome::Failed => own.part.get().cloned().map_or(Next::Alone, Next::Retry),
        Outcome::Abandoned => Next::AnotherBatch,
        // The running query is taken over, because another merged query would be dropped with the next caller
        // that runs out of time.
        Outcome::Cancelled(Some(handover)) if !own.has_read() => Next::TakeOver(handover),
        Outcome::Cancelled(_) => Next::Alone,
    }
}

/// Takes the values of a member, and makes its load depend on what the query has read.
fn take<K: Eq + Hash + Clone, V: Clone>(
    rows: &Rows<K, V>,
    own: &Member<K>,
    runner: Option<&Claim>,
) -> Next<K, V> {
    // Private rows are only for the runner. A load that has reads of its own cannot take over those of the
    // runner as well.
    if rows.are_private || own.has_read() {
        return Next::Alone;
    }
    let Some(found) = rows.of(keys_of(own)) else { return Next::Alone };
    if let Some(own) = &own.claim
        && let Some(runner) = runner
    {
        own.follow_loader(runner);
    }
    Next::Return(found)
}

/// The permit for a query beside a slow one. `None` at the deadline: all those queries may be waiting for a
/// lock that this caller holds.
pub(super) fn permit_until<'a>(
    engine: &'a Engine,
    claim: Option<&'a Claim>,
    deadline: Tick,
) -> Wait<'a, Option<Permit>> {
    Box::pin(first_of(
        crate::engine::ExtraLoads::next_permit(engine, ExtraLoad::Hedge, claim),
        engine.sleep_until(deadline),
    ))
}
