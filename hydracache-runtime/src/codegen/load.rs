//! The load of an annotated function after a miss: detached, in the task of the caller, or blocking.

use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::{Either, FutureExt as _};

use super::audit::{Again, Once, Runs};
use super::audit_arguments::AuditedCall;
use super::function::Values;
use super::loader_probe::{InPlace, Outlives};
use super::locate::{Missed, ops_of};
use super::named_loader::ArgumentsToSend;
use super::request::Request;
use super::{CachedFn, Description, ErrorOf, OutputOf, Returned, ValueOf};
use crate::engine::{Initiator, LoadMode, Missing};
use crate::entry::cached::Origin;
use crate::entry::options::CacheOptions;
use crate::entry::value::MemoryValue;
use crate::error::{Error, LoadError};
use crate::event::Obstacle;
use crate::functions::call_site::CallSite;
use crate::key::{KeyBuf, StoreKey};
use crate::load::error_sharing::ErrorCloner;
use crate::load::value_hook::ValueHook;
use crate::load::{self, Answer, Bypass, Call, Failure, KeyOps, Leader, Loaded, LoaderFrame, Loading};
use crate::tag::Tag;

/// A call that must load.
pub struct Load<F, R = Once> {
    function: F,
    miss: Missed,
    request: Option<Request>,
    runs: PhantomData<R>,
}

impl<F> Load<F> {
    #[inline]
    pub(super) fn new(function: F, miss: Missed, request: Option<Request>) -> Self {
        Self { function, miss, request, runs: PhantomData }
    }

    /// Lets the audit run the body twice.
    #[inline]
    pub fn again(self) -> Load<F, Again> {
        Load { function: self.function, miss: self.miss, request: self.request, runs: PhantomData }
    }
}

impl<F, R> std::fmt::Debug for Load<F, R> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Load").field("miss", &self.miss).finish_non_exhaustive()
    }
}

impl<V: MemoryValue> Values<V> {
    /// The load of a key that was missed. `Err` if the call bypasses the cache.
    #[inline]
    pub(super) fn call<E>(
        &self,
        miss: Missed,
        mut options: CacheOptions,
        error_cloner: ErrorCloner<E>,
        mode: LoadMode,
    ) -> Result<Call<V, E>, Bypassed<V>> {
        load::before_body(self.site);
        let miss = match miss {
            Ok(miss) => miss,
            Err(None) => return Err(Bypassed(None)),
            Err(bypass) => {
                self.configure(&mut options);
                return Err(self.bypassed(bypass, &options));
            }
        };
        if let Some(tag) = miss.case_variants() {
            options.tags.push(Tag::from(tag));
        }
        let (policy, Self { site, format, compare, .. }) = (self.configure(&mut options), *self);
        let (version, value_hook) = (site.version(), self.value_hook(&options));
        let request =
            load::Request { function: Some(site), version, format, value_hook, compare, error_cloner, mode };
        Call::new(miss, (&options, &[]), &policy, request)
            .map_err(|invalid| self.bypassed(bypass_invalid(site, &invalid.0, mode, &invalid.1), &options))
    }

    #[cold]
    fn bypassed(&self, mut bypass: Option<Box<Bypass>>, options: &CacheOptions) -> Bypassed<V> {
        if let Some(bypass) = &mut bypass {
            bypass.add_options(options, self.site.has_tags_of_value());
        }
        Bypassed(bypass.map(|bypass| (bypass, self.value_hook(options))))
    }
}

/// A call that runs without the cache. Empty if no loader is interested in it.
pub(super) struct Bypassed<V>(Option<(Box<Bypass>, Option<ValueHook<V>>)>);

impl<V: MemoryValue> Bypassed<V> {
    pub(super) fn finish(self, value: Option<&V>) {
        if let (Some((bypass, hook)), Some(value)) = (self.0, value) {
            bypass.finish(hook.as_ref(), value);
        }
    }

    fn answer<E>(self, result: Result<V, E>) -> Answer<V, E> {
        self.finish(result.as_ref().ok());
        result.map(Loaded::uncached).map_err(Failure::Loader)
    }
}

/// A call whose options are invalid runs without the cache.
#[cold]
fn bypass_invalid(
    site: &'static CallSite,
    missing: &Missing,
    mode: LoadMode,
    error: &Error,
) -> Option<Box<Bypass>> {
    let ops = ops_of(missing, site);
    ops.report_obstacle(Obstacle::InvalidCall, error);
    if mode == LoadMode::ForceReload {
        // The new value cannot be stored, but it shows that the cached one is outdated.
        KeyOps::raw(&missing.engine).remove(missing.key.as_str(), Initiator::Caller).fire();
    }
    Bypass::begin(&ops, Some(missing.key.as_str()), None)
}

/// Separates what a function returns into value and error.
pub(super) fn split<R: Returned>(_: &StoreKey, output: R::Output) -> Result<R::Value, R::Error> {
    R::split(output)
}

/// Converts an error of the cache into the error type of the function.
///
/// # Panics
///
/// If the error type cannot hold it. This happens only for a load that needs its own key without end, which
/// would overflow the stack without the cache.
pub(super) fn into_user_error<E>(failure: Failure<E>, error_cloner: ErrorCloner<E>) -> E {
    match failure {
        Failure::Loader(error) => error,
        Failure::Cache(error) => match error_cloner.convert {
            Some(convert) => convert(LoadError::from(error)),
            None => panic!(
                "{error} (an error type with `From<hydracache::LoadError>` would be returned instead of this panic)"
            ),
        },
    }
}

impl Outlives {
    /// Loads. The load continues if the caller is dropped.
    pub fn run<F, L: FnOnce() -> Fut, Fut>(
        self,
        load: Load<F, impl Runs<L>>,
        options: CacheOptions,
        loader: L,
    ) -> impl Future<Output = OutputOf<F>>
    where
        F: CachedFn<Returned: Returned<Error: 'static> + 'static>,
        Fut: Future<Output = OutputOf<F>> + Send + 'static,
    {
        load.begin(options, loader, |lead, loading: Loading<Fut>| {
            lead.run_adoptable(loading, split::<F::Returned>)
        })
    }
}

impl InPlace {
    /// Loads in the task of the caller.
    pub fn run<F, L: FnOnce() -> Fut, Fut>(
        self,
        load: Load<F, impl Runs<L>>,
        options: CacheOptions,
        loader: L,
    ) -> impl Future<Output = OutputOf<F>>
    where
        F: CachedFn,
        Fut: Future<Output = OutputOf<F>>,
    {
        load.run(options, loader)
    }
}

impl<F: CachedFn, R> Load<F, R> {
    /// Lets the owner of the key run the function, if that is another node of the cluster. `write` adds the
    /// arguments that are part of the key.
    #[inline]
    #[must_use]
    pub fn at_owner(mut self, write: impl FnOnce(&mut ArgumentsToSend)) -> Self {
        // A refresh wants a new value.
        if let Some(missed) = self.miss.as_mut().ok().filter(|_| self.request != Some(Request::Refresh)) {
            Request::report_key(self.request, missed.missing.key.as_str());
            missed.find_owner(self.function.describe().values.site, write);
        }
        self
    }

    /// Lets `describe` tell the audit about the arguments, if the cache has one.
    #[inline]
    #[must_use]
    pub fn audited(mut self, describe: impl FnOnce(&mut AuditedCall)) -> Self {
        if let Ok(miss) = &mut self.miss
            && let Some(mut call) = miss.audited_call(self.function.describe().values.site)
        {
            describe(&mut call);
            miss.extras().arguments = Some(Box::new(call.arguments));
        }
        self
    }

    /// For a key that may read a task-local. `write_key` writes it again before the load continues in the
    /// background. The load is cancelled if that gives another key.
    #[must_use]
    pub fn keyed_by(mut self, write_key: impl Fn(&mut KeyBuf) + Send + 'static) -> Self {
        if let Ok(miss) = &mut self.miss {
            miss.keyed_by(write_key);
        }
        self
    }

    /// Loads in the task of the caller. The load is cancelled with it.
    pub fn run<L: FnOnce() -> Fut, Fut>(
        self,
        options: CacheOptions,
        loader: L,
    ) -> impl Future<Output = OutputOf<F>>
    where
        R: Runs<L>,
        Fut: Future<Output = OutputOf<F>>,
    {
        let site = self.function.describe().values.site;
        self.begin(options, loader, move |lead, loading: Loading<Fut>| WithCaller {
            load: Box::pin(lead.run(loading, split::<F::Returned>)),
            is_waiting: false,
            site,
        })
    }

    /// Loads on the calling thread, or waits there for another caller that loads the same key.
    #[inline(never)]
    pub fn run_blocking<L: FnOnce() -> OutputOf<F>>(self, options: CacheOptions, loader: L) -> OutputOf<F>
    where
        R: Runs<L>,
    {
        let (request, Description { values, error_cloner }) = (self.request, self.function.describe());
        let result = match &mut values.call(self.miss, options, error_cloner, mode(request)) {
            Ok(call) => load::run_blocking(call, (loader, R::COPY), F::Returned::split),
            Err(bypassed) => {
                let result = F::Returned::split(LoaderFrame::bypassing().call(loader));
                Bypassed(bypassed.0.take()).answer(result)
            }
        };
        finish::<F>(request, error_cloner, result)
    }

    /// Begins an async load. `run` runs the loader if this call is the leader.
    #[inline(never)]
    fn begin<L: FnOnce() -> Fut, Fut, Run>(
        self,
        options: CacheOptions,
        loader: L,
        run: impl FnOnce(Leader<ValueOf<F>, ErrorOf<F>>, Loading<Fut>) -> Run,
    ) -> impl Future<Output = OutputOf<F>>
    where
        R: Runs<L>,
        Fut: Future<Output = OutputOf<F>>,
        Run: Future<Output = Answer<ValueOf<F>, ErrorOf<F>>>,
    {
        let (request, Description { values, error_cloner }) = (self.request, self.function.describe());
        let loading = match values.call(self.miss, options, error_cloner, mode(request)) {
            Ok(call) => Either::Left(load::run(call, (loader, R::COPY), split::<F::Returned>, run)),
            Err(bypassed) => {
                let loading = LoaderFrame::bypassing().begin(loader);
                Either::Right(loading.map(|output| bypassed.answer(F::Returned::split(output))))
            }
        };
        loading.map(move |result| finish::<F>(request, error_cloner, result))
    }
}

#[inline]
fn mode(request: Option<Request>) -> LoadMode {
    if request == Some(Request::Refresh) { LoadMode::ForceReload } else { LoadMode::Shared }
}

/// A load that is cancelled with its caller. If all callers time out before the source answers, the cache is
/// never filled. So the first cancellation is logged.
struct WithCaller<Run> {
    load: Pin<Box<Run>>,
    site: &'static CallSite,
    is_waiting: bool,
}

impl<Run: Future> Future for WithCaller<Run> {
    type Output = Run::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Run::Output> {
        let polled = self.load.as_mut().poll(context);
        self.is_waiting = polled.is_pending();
        polled
    }
}

impl<Run> Drop for WithCaller<Run> {
    fn drop(&mut self) {
        if self.is_waiting && !std::thread::panicking() {
            log_lost_load(self.site);
        }
    }
}

fn log_lost_load(site: &CallSite) {
    if !site.settings().contains(&("adopt", "false")) && site.loses_first_load() {
        tracing::warn!(
            "a load of {site} has ended because its caller gave up; add `adopt = \"clone\"` to let such loads continue, or \
             `adopt = false` to accept it"
        );
    }
}

/// The return value of a call that loaded.
#[inline]
fn finish<F: CachedFn>(
    request: Option<Request>,
    error_cloner: ErrorCloner<ErrorOf<F>>,
    result: Answer<ValueOf<F>, ErrorOf<F>>,
) -> OutputOf<F> {
    let origin = result.as_ref().map_or(Origin::LOADED, Loaded::origin);
    let result = result.map(Loaded::into_value).map_err(|failure| into_user_error(failure, error_cloner));
    Request::finish::<F::Returned>(request, result, None, || origin)
}
