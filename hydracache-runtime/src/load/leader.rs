//! The leader of a load: polls its loader within the time limits, and ends the claim if there is no value.

use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use tracing::Span;

use crate::engine::{Claim, Engine, EntrySettings, EntrySpec, LoadMode, TierWrite, enter};
use crate::entry::Entry;
use crate::entry::content::of_error;
use crate::error::SharedError;
use crate::error::preview;
use crate::error::{Error, ErrorKind};
use crate::event::{CacheEventKind, Count};
use crate::flights::{Dismissal, FlightResult};
use crate::key::StoreKey;
use crate::load::detached::{Claims, DetachedLimit};
use crate::load::open_claim::OpenClaim;
use crate::load::{Failure, LoadParams, Loaded, finish, load};
use crate::nested::Written;
use crate::sync::Arc;
use crate::tag::Cells;
use crate::time::clock::Tick;

/// Default weight of a cached error, in bytes, in a cache bounded in bytes.
const FAILURE_WEIGHT: u32 = 64;

/// The caller that must run the loader of a claim.
///
/// If it is dropped before the claim is finished, the claim counts as abandoned or panicked, and one of the
/// waiters becomes the leader of a new one.
pub(crate) struct Leader<T, E> {
    pub(super) claim: OpenClaim,
    pub(super) params: LoadParams<T, E>,
    /// The caller wants a new value, so one from the second tier will not do.
    pub(super) reloads: bool,
    /// What the second tier has allowed after a look-up without a value.
    pub(super) tier_write: TierWrite,
}

/// The future of a loader. It is on the heap, because it cannot move after a poll, but its load may move to
/// another task.
pub(crate) struct Loading<F> {
    future: Pin<Box<F>>,
    /// The span of the load, if the future was just polled.
    polled_in: Option<Span>,
}

impl<T: Clone + Send + Sync + 'static, E> Leader<T, E> {
    /// The leader of a claim that has just begun. `refreshes` is the entry that callers get during a
    /// background refresh.
    #[inline]
    pub(super) fn new(
        claim: Arc<Claim>,
        params: LoadParams<T, E>,
        refreshes: Option<Arc<Entry>>,
        reloads: bool,
    ) -> Self {
        let claim = OpenClaim::new(claim, refreshes);
        if claim.engine.second_tier().is_none() && params.at_owner.is_none() {
            claim.begin_load();
        }
        Self { claim, params, reloads, tier_write: TierWrite::default() }
    }

    /// Creates the future of the loader and polls it once. `Err` if it waits: pass that to
    /// [`run`](Self::run), and poll the result at once.
    #[inline]
    pub(super) fn poll_first<F: Future>(
        &mut self,
        loader: impl FnOnce() -> F,
        split: impl Fn(&StoreKey, F::Output) -> Result<T, E>,
        context: &mut std::task::Context<'_>,
    ) -> Result<Result<Loaded<T>, Failure<E>>, Loading<F>> {
        let span = self.claim.span();
        let polled = load(&self.claim, &span, || {
            let mut future = Box::pin(loader());
            match future.as_mut().poll(context) {
                Poll::Ready(output) => Ok(split(&self.claim.key, output)),
                Poll::Pending => Err(future),
            }
        });
        match polled {
            Ok(result) => Ok(finish(self, &span, result)),
            Err(future) => Err(Loading { future, polled_in: Some(span) }),
        }
    }

    /// Finds the value elsewhere, or runs the loader. `split` separates what the loader returns into value
    /// and error.
    pub(crate) async fn run<F: Future>(
        mut self,
        mut loading: Loading<F>,
        split: impl Fn(&StoreKey, F::Output) -> Result<T, E>,
    ) -> Result<Loaded<T>, Failure<E>> {
        // Boxed, so that the futures of other caches stay small.
        if self.may_look_elsewhere()
            && let Some(found) = Box::pin(self.look_elsewhere()).await
        {
            let key = self.key();
            return Box::pin(self.check_found(found, async move { split(&key, loading.future.await) })).await;
        }
        let was_polled = loading.polled_in.is_some();
        let span = loading.polled_in.take().unwrap_or_else(|| self.claim.span());
        match self.run_loader(loading.future.as_mut(), was_polled, split, &span).await {
            Ok(result) => finish(&mut self, &span, result),
            Err(Ended::AtLoadTimeout) => {
                note_failure(&span);
                self.time_out()
            }
            Err(Ended::WithoutCaller) => Err(Failure::Cache(self.end_without_caller())),
        }
    }

    /// Polls the loader in the current task. Stops it at the load timeout, and at the limits for loads
    /// without a caller.
    async fn run_loader<F: Future>(
        &self,
        mut loader: Pin<&mut F>,
        mut was_polled: bool,
        split: impl Fn(&StoreKey, F::Output) -> Result<T, E>,
        span: &Span,
    ) -> Result<Result<T, E>, Ended> {
        if self.claim.refreshes.is_some() {
            // The callers already have a value, so the cache must end a refresh that hangs. It cannot end
            // blocking ones.
            self.claim.detach(&Dismissal::new(false));
        }
        let deadline = self.claim.deadline();
        let mut timer = (deadline != Tick::NEVER).then(|| self.claim.engine.sleep_until(deadline));
        let mut detached = DetachedLimit::default();
        poll_fn(|context| {
            let poll = || loader.as_mut().poll(context).map(|output| split(&self.claim.key, output));
            // A loader that yields would never let other tasks run if it were polled again at once.
            if !std::mem::take(&mut was_polled)
                && let Poll::Ready(result) = load(&self.claim, span, poll)
            {
                return Poll::Ready(Ok(result));
            }
            if let Some(timer) = &mut timer
                && Pin::new(timer).poll(context).is_ready()
            {
                return Poll::Ready(Err(Ended::AtLoadTimeout));
            }
            detached
                .poll(&self.claim, || self.claim.has_waiters(), context)
                .map(|()| Err(Ended::WithoutCaller))
        })
        .await
    }

    /// Counts a load that the cache ends because it has no caller. Dropping the leader then finishes the
    /// claim.
    pub(crate) fn end_without_caller(&self) -> Error {
        self.claim.count(Count::AdoptedEnded);
        let message =
            format!("loading `{}` was ended, because nobody waited for it", preview(self.claim.key.as_str()));
        Error::new(ErrorKind::LoadTimeout, message)
    }

    /// Calls the closure that creates the loader's future. Like the loader itself it is covered by deadlock
    /// detection.
    pub(crate) fn begin_loader<F>(&self, loader: impl FnOnce() -> F) -> Loading<F> {
        Loading { future: Box::pin(enter(&self.claim, loader)), polled_in: None }
    }

    pub(crate) fn claim(&self) -> &Arc<Claim> {
        &self.claim
    }

    /// What the load needs to continue without its caller.
    pub(crate) fn claims(&self) -> Claims {
        Claims::from_elem(Arc::clone(&self.claim), 1)
    }

    pub(crate) fn key(&self) -> StoreKey {
        self.claim.key.clone()
    }

    pub(crate) fn engine(&self) -> Arc<Engine> {
        Arc::clone(&self.claim.engine)
    }

    pub(crate) fn count(&self, count: Count) {
        self.claim.count(count);
    }

    /// Finishes the claim with the error of the loader.
    #[cold]
    pub(super) fn fail_with(&mut self, span: &Span, error: E) -> Failure<E> {
        note_failure(span);
        let shared = self.share(&error);
        self.fail(shared);
        Failure::Loader(error)
    }

    /// Finishes the claim without a value and without an error: a bulk loader returned nothing for this key.
    pub(crate) fn finish_without_value(mut self) {
        self.note_no_value();
        if self.ends_tentative(&self.claim.cells) {
            self.claim.finish(None, FlightResult::Abandoned);
            return;
        }
        let is_write = self.params.mode == LoadMode::ForceReload;
        let claim = Arc::clone(&self.claim);
        let _writing = is_write.then(|| claim.engine.writing(Written::Value(claim.key.as_str())));
        self.tier_write.discard();
        self.claim.finish(None, FlightResult::Absent);
    }

    /// See [`Claim::ends_tentative`]. A `refresh` is asked to store its value, so it does.
    #[inline]
    pub(super) fn ends_tentative(&self, cells: &Cells) -> bool {
        let mode = self.params.mode;
        mode != LoadMode::ForceReload && self.claim.ends_tentative(cells, mode == LoadMode::InWrite)
    }

    fn note_no_value(&self) {
        let (copy_use, markers) = self.tier_write.of_copy(false);
        self.claim.note_no_value(|| self.claim.engine.near(self.claim.read_stamp.at, &copy_use, markers));
    }

    /// Records an error for operators, and copies it for the waiters.
    pub(crate) fn share(&self, error: &E) -> Option<SharedError> {
        // `Display` and `Clone` are user code, so deadlock detection covers them too.
        enter(&self.claim, || {
            self.claim.record_failure(|| self.params.sharing.print.map(|print| print(error)));
            (self.params.sharing.share)(error)
        })
    }

    /// Finishes the claim with an error. `shared` is the copy for the waiters, if the error can be copied.
    pub(crate) fn fail(&mut self, shared: Option<SharedError>) {
        self.note_no_value();
        self.claim.record_end();
        self.claim.count(Count::LoadFailure);
        self.claim.emit(CacheEventKind::LoadFailed, None);
        if self.ends_tentative(&self.claim.cells) {
            self.claim.finish(None, FlightResult::Abandoned);
            return;
        }
        self.claim.back_off();
        let entry = shared.as_ref().and_then(|shared| self.error_entry(shared));
        self.claim.finish(entry.as_ref(), FlightResult::Failed(shared));
    }

    fn time_out(mut self) -> Result<Loaded<T>, Failure<E>> {
        let limit = Duration::from_nanos(self.claim.policy.load_timeout);
        let key = preview(self.claim.key.as_str());
        let message = format!("loading `{key}` took longer than its limit of {limit:?}");
        let error = Error::new(ErrorKind::LoadTimeout, message);
        self.claim.record_failure(|| Some(error.to_string()));
        self.note_no_value();
        self.claim.record_end();
        self.claim.count(Count::LoadTimeout);
        self.claim.emit(CacheEventKind::LoadFailed, None);
        self.claim.back_off();
        self.claim.finish(None, FlightResult::Refused(error.clone()));
        Err(Failure::Cache(error))
    }

    /// The entry that caches the error. `None` if errors are not cached, or if the store holds a value that
    /// this call may return instead.
    fn error_entry(&self, error: &SharedError) -> Option<Arc<Entry>> {
        let claim = self.claim();
        let Claim { engine, settings, policy, .. } = &**claim;
        let ttl = settings.errors?;
        let now = engine.now();
        if engine.peek_valid(claim.key.as_ref()).is_some_and(|older| now < older.end(policy.keep())) {
            return None;
        }
        let weight = Some(settings.weight.unwrap_or(FAILURE_WEIGHT));
        let settings = EntrySettings { ttl: Some(ttl), weight, ..*settings };
        let (copy_use, markers) = self.tier_write.of_copy(false);
        let spec = EntrySpec {
            cells: claim.cells.clone(),
            settings,
            copy_use,
            markers,
            dependencies: claim.dependencies(),
        };
        engine.entry(claim.key.as_str(), of_error(Arc::clone(error)), claim.read_stamp, spec).ok()
    }
}

/// Marks the span of a failed load. The field has this name in `tracing-opentelemetry`.
fn note_failure(span: &Span) {
    span.record("otel.status_code", "ERROR");
}

/// Why the cache ended a load.
enum Ended {
    AtLoadTimeout,
    WithoutCaller,
}
