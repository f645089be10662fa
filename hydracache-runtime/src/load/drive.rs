//! Runs a [`Call`] to its end in an async task.

use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::task::Poll;

use crate::engine::Edge;
use crate::flights::Dismissal;
use crate::key::StoreKey;
use crate::load::leader::{Leader, Loading};
use crate::load::{Body, Call, Check, Failure, Loaded, Step, claim};
use crate::sync::Handle;

/// A call that has not ended in its first poll.
#[allow(clippy::large_enum_variant, reason = "it is moved into a box at once")]
enum Rest<T, E, L, F> {
    /// It waits for another caller, and may still need its loader.
    Waits(Step<T, E>, L),
    /// Its own load waits. The call holds the edge, because it does not wait for a load that continues
    /// without it.
    Leads(Leader<T, E>, Loading<F>, Option<Edge>),
    /// It is a hit that the audit checks, perhaps with a copy of the loader.
    Checks(Check<T>, Option<L>, L),
}

impl<T: Clone + Send + Sync + 'static, E> Call<T, E> {
    /// Steps 3 to 6. `split` separates what the loader returns into value and error. `run` wraps
    /// [`Leader::run`] for a load that waits, and so decides what happens to it if the caller gives up.
    ///
    /// A load that ends in its first poll stays on the stack. Everything that waits is boxed, so that the
    /// future of the caller stays small.
    #[inline]
    pub(crate) fn drive<L: FnOnce() -> F, F: Future, R: Future<Output = Result<Loaded<T>, Failure<E>>>>(
        self,
        (loader, copy): Body<L>,
        split: fn(&StoreKey, F::Output) -> Result<T, E>,
        run: impl FnOnce(Leader<T, E>, Loading<F>) -> R,
    ) -> impl Future<Output = Result<Loaded<T>, Failure<E>>> {
        let (mut unpolled, mut start, mut waiting) = (Some(self), Some((loader, run)), None);
        poll_fn(move |context| {
            if let (Some(call), Some((loader, run))) = (&mut unpolled, start.take()) {
                let rest = match call.take_check().ok_or_else(|| claim(call)) {
                    Ok(check) => Rest::Checks(check, copy.map(|copy| copy(&loader)), loader),
                    Err(Step::Leads) => {
                        let (mut leader, edge) = (call.leader(None), Edge::lead(&call.own));
                        let loading = if leader.may_look_elsewhere() {
                            leader.begin_loader(loader)
                        } else {
                            match leader.poll_first(loader, split, context) {
                                Ok(result) => return Poll::Ready(call.or_stale(result)),
                                Err(loading) => loading,
                            }
                        };
                        Rest::Leads(leader, loading, edge)
                    }
                    Err(step) => Rest::Waits(step, loader),
                };
                waiting = unpolled.take().map(|call| Box::pin(call.go_on(rest, split, run)));
            }
            waiting
                .as_mut()
                .expect("a future must not be polled after it returned `Ready`")
                .as_mut()
                .poll(context)
        })
    }

    async fn go_on<L: FnOnce() -> F, F: Future, R: Future<Output = Result<Loaded<T>, Failure<E>>>>(
        mut self,
        rest: Rest<T, E, L, F>,
        split: fn(&StoreKey, F::Output) -> Result<T, E>,
        run: impl FnOnce(Leader<T, E>, Loading<F>) -> R,
    ) -> Result<Loaded<T>, Failure<E>> {
        let (_edge, load) = match rest {
            Rest::Leads(leader, loading, edge) => (edge, run(leader, loading)),
            Rest::Checks(check, again, loader) => {
                let key = &self.own.key;
                let run = |loader: L| async move { split(key, Box::pin(loader()).await) };
                return Box::pin(check.run(run(loader), again.map(run))).await.map_err(Failure::Loader);
            }
            Rest::Waits(mut step, loader) => {
                loop {
                    match step {
                        Step::Done(result) => return result,
                        Step::Wait(waiting) => waiting.await,
                        Step::Leads => break,
                    }
                    step = claim(&mut self);
                }
                let (leader, edge) = (self.leader(None), Edge::lead(&self.own));
                let loading = leader.begin_loader(loader);
                (edge, run(leader, loading))
            }
        };
        self.run_with_fallback(pin!(load)).await
    }

    /// Waits for the call's own load. Returns a stale value instead if the load fails or exceeds the soft
    /// timeout.
    ///
    /// After a soft timeout the caller drops `load`. It then continues detached, see
    /// [`detached`](super::detached).
    async fn run_with_fallback<F>(&mut self, mut load: Pin<&mut F>) -> Result<Loaded<T>, Failure<E>>
    where
        F: Future<Output = Result<Loaded<T>, Failure<E>>>,
    {
        // Without a tokio runtime the load could not continue detached, so the soft timeout does not apply.
        let soft_deadline = self.soft_deadline.filter(|_| Handle::try_current().is_ok());
        let mut timer = soft_deadline.map(|deadline| self.own.engine.sleep_until(deadline));
        let loaded = poll_fn(|context| {
            if let Poll::Ready(result) = load.as_mut().poll(context) {
                return Poll::Ready(result);
            }
            let expired = timer.as_mut().is_some_and(|timer| Pin::new(timer).poll(context).is_ready());
            if expired {
                timer = None;
            }
            match self.stale_after_soft_timeout(expired) {
                Some(stale) => {
                    // The caller has a value and does not give up, so others wait for the load as long as
                    // usual.
                    self.own.detach(&Dismissal::new(false));
                    Poll::Ready(Ok(stale))
                }
                None => Poll::Pending,
            }
        });
        let result = loaded.await;
        self.or_stale(result)
    }
}
