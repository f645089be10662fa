//! Loads without a caller: background refreshes, and loads that continue after their caller was dropped.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};

use super::limits::queues_for_nobody;
use super::request::{SameKey, has_its_key};
use super::{Answer, Call, Leader, Loading, Split};
use crate::engine::flights::Cancellation;
use crate::engine::{CarriedContext, Claim, DetachedPlace, Engine, Frame, TaskScope};
use crate::entry::Entry;
use crate::entry::value::MemoryValue;
use crate::event::Count;
use crate::sync::{Arc, Handle};

/// What a load takes along when it leaves the task of its caller.
#[derive(Default)]
struct Background {
    scope: TaskScope,
    context: CarriedContext,
    /// A key may depend on a task-local that was not carried. Then the loader would read other data too.
    key_check: Option<(SameKey, Arc<Claim>)>,
}

impl Background {
    /// Call it in the context of the caller.
    fn new(engine: &Engine) -> Self {
        let context = CarriedContext::capture(&engine.config().context_hooks);
        Self { scope: TaskScope::current(), context, key_check: None }
    }

    fn of<T, E>(leader: &Leader<T, E>) -> Self {
        let same_key = leader.extras.as_ref().and_then(|extras| extras.same_key.clone());
        let key_check = same_key.map(|same_key| (same_key, Arc::clone(&leader.claim)));
        Self { key_check, ..Self::new(&leader.claim.engine) }
    }

    fn enter<R>(&self, work: impl FnOnce() -> R) -> Option<R> {
        Frame::EMPTY.in_scope(self.scope.clone()).enter(|| self.context.enter(work))
    }

    /// `place` is released when the load has returned.
    fn spawn<F: Future + Send + 'static>(
        mut self,
        runtime: &Handle,
        mut load: Pin<Box<F>>,
        place: Option<DetachedPlace>,
    ) {
        runtime.spawn(poll_fn(move |context| {
            let (key_check, _held) = (self.key_check.take(), &place);
            let polled = self.enter(|| {
                let has_key = key_check.is_none_or(|(same_key, claim)| has_its_key(&same_key, &claim));
                has_key.then(|| load.as_mut().poll(context).map(drop))
            });
            polled.flatten().unwrap_or(Poll::Ready(()))
        }));
    }
}

impl<T: MemoryValue, E: 'static> Call<T, E> {
    /// Refreshes `entry` in the tokio runtime of the caller, unless the key is being loaded.
    pub(crate) fn refresh<F>(
        self,
        entry: Arc<Entry>,
        loader: impl FnOnce() -> F,
        split: Split<F::Output, T, E>,
    ) where
        F: Future + Send + 'static,
    {
        let Ok(runtime) = Handle::try_current() else { return };
        // The refresh is not part of a loader or a write around the caller.
        Frame::EMPTY.in_scope(TaskScope::current()).enter(|| {
            let Some(leader) = self.refresh_leader(entry) else { return };
            // The caller already has its value, so a panic of the loader fails only the refresh.
            let Ok(loading) = catch_unwind(AssertUnwindSafe(|| leader.begin(loader))) else { return };
            Background::of(&leader).spawn(&runtime, Box::pin(leader.run(loading, split)), None);
        });
    }

    /// The same on a thread that may block.
    pub(crate) fn refresh_blocking(
        mut self,
        entry: Arc<Entry>,
        loader: impl FnOnce() -> Result<T, E> + Send + 'static,
    ) {
        let same_key = self.extras.as_mut().and_then(|extras| extras.same_key.take());
        // The load begins on its own thread. If it began here, other callers would join a load that may wait
        // for a free thread.
        spawn_blocking_refresh(&Arc::clone(&self.own.engine), move || {
            let has_key = same_key.is_none_or(|same_key| has_its_key(&same_key, &self.own));
            drop(
                has_key
                    .then(|| self.refresh_leader(entry))
                    .flatten()
                    .map(|mut leader| leader.run_blocking(loader)),
            );
        });
    }
}

/// Runs a refresh in the tokio runtime of the caller, if there is one.
pub(crate) fn spawn_refresh(engine: &Engine, refresh: impl Future + Send + 'static) {
    if let Ok(runtime) = Handle::try_current() {
        Background::new(engine).spawn(&runtime, Box::pin(refresh), None);
    }
}

/// Runs a refresh on a thread that may block: one of tokio's, or a new one.
pub(crate) fn spawn_blocking_refresh(engine: &Engine, refresh: impl FnOnce() + Send + 'static) {
    let background = Background::new(engine);
    let refresh = move || _ = background.enter(refresh);
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        runtime.spawn_blocking(refresh);
    } else if let Err(error) = std::thread::Builder::new().name("hydracache-refresh".into()).spawn(refresh) {
        tracing::warn!(%error, "a value could not be refreshed");
    }
}

impl<T: MemoryValue, E: 'static> Leader<T, E> {
    /// As [`run`](Self::run), for a load that continues if its caller is dropped.
    pub(crate) fn run_adoptable<F: Future + Send + 'static>(
        self,
        loading: Loading<F>,
        split: Split<F::Output, T, E>,
    ) -> impl Future<Output = Answer<T, E>> {
        let (background, claims) = (Background::of(&self), vec![Arc::clone(&self.claim)]);
        Adoptable { load: Some(Box::pin(self.run(loading, split))), in_poll: false, background, claims }
    }
}

/// A load that the caller polls, and that moves to the tokio runtime if the caller is dropped.
///
/// So the work done is not lost, and callers that wait for the load still get its value. Outside a tokio
/// runtime, and if the cache already has too many such loads, the load is dropped, and one of the waiters
/// loads again. A load that panicked is not moved.
///
/// A current-thread runtime that is no longer polled never finishes the load. Other callers then start a
/// second load.
pub(crate) struct Adoptable<F: Future + Send + 'static> {
    load: Option<Pin<Box<F>>>,
    in_poll: bool,
    background: Background,
    /// Several for a bulk load, with the one that stands for the loader first.
    claims: Vec<Arc<Claim>>,
}

impl<F: Future + Send + 'static> Adoptable<F> {
    /// Work without claims, such as a transaction, is neither counted nor limited.
    pub(crate) fn new(engine: &Engine, work: F, claims: Vec<Arc<Claim>>) -> Self {
        Self { load: Some(Box::pin(work)), in_poll: false, background: Background::new(engine), claims }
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
        std::mem::take(&mut self.background).spawn(&runtime, load, place);
    }
}

/// Marks a load as one without a caller. `None` if it must be cancelled instead: it still queues and has no
/// waiter, or the cache has too many such loads.
fn detach(claims: &[Arc<Claim>]) -> Option<DetachedPlace> {
    let first = &claims[0];
    // If it is already detached, its caller has returned a stale value, and the load is a refresh.
    if first.cancellation().is_none() && queues_for_nobody(claims) {
        first.count(Count::AdoptedEnded);
        return None;
    }
    let Some(place) = first.engine.detached_place() else {
        first.count(Count::AdoptedEnded);
        return None;
    };
    first.count(Count::Adopted);
    let cancellation = Cancellation::new(true);
    for claim in claims {
        claim.detach(&cancellation);
    }
    Some(place)
}
