//! Loads that continue after their caller was dropped, within limits.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use event_listener::EventListener;
use smallvec::SmallVec;

use crate::engine::{Claim, DetachedPlace};
use crate::event::Count;
use crate::flights::Dismissal;
use crate::load::task_scope::{InScope, TaskScope};
use crate::sync::{Arc, Handle};
use crate::time::clock::Tick;
use crate::time::sleep::Sleep;

/// A load that the caller polls, and that moves to the tokio runtime if the caller is dropped.
///
/// So the work done is not lost, and callers that wait for the load still get its value. Outside a tokio
/// runtime, and if the cache already has too many such loads, the load is dropped, and one of the waiters
/// loads again. A load that panicked is not moved.
///
/// The load keeps the [`TaskScope`] of its caller, but not the caller's own task-locals. A current-thread
/// runtime that is no longer polled never finishes the load. Other callers then start a second load.
pub(crate) struct Adoptable<F: Future + Send + 'static> {
    load: Option<Pin<Box<F>>>,
    in_poll: bool,
    scope: TaskScope,
    /// Several for a bulk load, none for work other than a load.
    claims: Claims,
}

/// The claims of one loader.
pub(crate) type Claims = SmallVec<[Arc<Claim>; 1]>;

impl<F: Future + Send + 'static> Adoptable<F> {
    pub(crate) fn new(load: F, claims: Claims) -> Self {
        Self { load: Some(Box::pin(load)), in_poll: false, scope: TaskScope::current(), claims }
    }

    /// Work other than a load, such as a transaction. It is detached in the same way, but neither counted nor
    /// limited.
    pub(crate) fn uncounted(work: F) -> Self {
        Self::new(work, Claims::new())
    }
}

impl<F: Future + Send + 'static> Future for Adoptable<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = &mut *self;
        let load = this.load.as_mut().expect("a future must not be polled after it returned `Ready`");
        this.in_poll = true;
        let polled = load.as_mut().poll(context);
        this.in_poll = false;
        if polled.is_ready() {
            this.load = None;
        }
        polled
    }
}

impl<F: Future + Send + 'static> Drop for Adoptable<F> {
    fn drop(&mut self) {
        let Some(load) = self.load.take().filter(|_| !self.in_poll) else { return };
        let Ok(runtime) = Handle::try_current() else { return };
        let place = if self.claims.is_empty() {
            None
        } else {
            let Some(place) = detach(&self.claims) else { return };
            Some(place)
        };
        let scope = std::mem::take(&mut self.scope);
        runtime.spawn(InScope::new(scope, async move {
            drop(load.await);
            drop(place);
        }));
    }
}

/// Marks a load as one without a caller. `None` if it must end instead: it still queues and nobody waits for
/// it, or the cache has too many such loads.
fn detach(claims: &[Arc<Claim>]) -> Option<DetachedPlace> {
    let first = &claims[0];
    // If it has a dismissal, its caller has left earlier, with a stale value. Then the load is a refresh.
    if first.dismissal().is_none() && queues_for_nobody(first, || has_waiters(claims)) {
        first.count(Count::AdoptedEnded);
        return None;
    }
    let Some(place) = first.engine.detached_place() else {
        first.count(Count::AdoptedEnded);
        return None;
    };
    first.count(Count::Adopted);
    let dismissal = Dismissal::new(true);
    for claim in claims {
        claim.detach(&dismissal);
    }
    Some(place)
}

/// Whether a caller waits for any of these claims, besides the one that runs the loader.
pub(crate) fn has_waiters(claims: &[Arc<Claim>]) -> bool {
    claims.iter().any(|claim| claim.has_waiters())
}

/// Whether a load still queues for a connection, and no caller waits for any of its claims.
fn queues_for_nobody(first: &Claim, has_waiters: impl FnOnce() -> bool) -> bool {
    first.is_queued() && !has_waiters()
}

/// Ends a load that no longer has a caller: after the time limit of the cache, when it is dismissed, or when
/// its last waiter leaves while it still queues for a connection.
#[derive(Default)]
pub(crate) struct DetachedLimit(Option<Box<Running>>);

struct Running {
    dismissal: Arc<Dismissal>,
    woken: EventListener,
    timer: Option<Sleep>,
}

impl DetachedLimit {
    /// Ready when a load must end. Pending as long as it has a caller.
    ///
    /// `claim` is its first claim, and `has_waiters` whether a caller waits for any of its claims.
    pub(crate) fn poll(
        &mut self,
        claim: &Claim,
        has_waiters: impl Fn() -> bool,
        context: &mut Context<'_>,
    ) -> Poll<()> {
        let engine = &claim.engine;
        let Some(dismissal) = claim.dismissal() else { return Poll::Pending };
        let running = self.0.get_or_insert_with(|| {
            // A load with a timeout of its own needs no other one.
            let limited = claim.deadline() != Tick::NEVER;
            let until = engine.now().plus(engine.config().detached_load_timeout);
            let timer = (!limited).then(|| engine.sleep_until(until));
            Box::new(Running { dismissal: Arc::clone(dismissal), woken: dismissal.listen(), timer })
        });
        loop {
            // A load whose caller left with a stale value, or never had one, is a refresh. It needs no
            // waiters.
            let needs_waiters = running.dismissal.caller_left;
            if running.dismissal.is_dismissed() || (needs_waiters && queues_for_nobody(claim, &has_waiters)) {
                return Poll::Ready(());
            }
            // Polling it makes this task wake.
            if Pin::new(&mut running.woken).poll(context).is_pending() {
                break;
            }
            running.woken = running.dismissal.listen();
        }
        running.timer.as_mut().map_or(Poll::Pending, |timer| Pin::new(timer).poll(context))
    }
}
