//! `get_or_load` of the manual API and of `hydracache-db`: builds the request, and converts the result.

use std::error::Error as StdError;

use super::KeyOps;
use crate::base::error::{CacheResult, Error};
use crate::base::platform::MaybeSend;
use crate::base::sync::{Arc, Handle};
use crate::engine::LoadMode;
use crate::entry::cached::Origin;
use crate::entry::content::AnyValue;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::CacheOptions;
use crate::entry::refresh_options::RefreshOptions;
use crate::entry::type_info::value_as;
use crate::entry::value::{Format, MemoryValue, ValueFormat};
use crate::key::tag::Tag;
use crate::key::{Key, KeyRoom};
use crate::load::driver::{Closure, Driver, Returns};
use crate::load::error_sharing::ErrorCloner;
use crate::load::refresh::Refresh;
use crate::load::value_hook::{EntryOverrides, ValueHook};
use crate::load::{Call, Execution, Loaded, Miss, ReadAction, Request, Run, decide, look_up};

/// Whether a read accepts a value.
pub type Accepts = fn(&AnyValue) -> bool;

/// The parameters of a read that may load, except the key.
#[allow(missing_debug_implementations, reason = "it consists of closures")]
pub struct LoadRequest<'a> {
    /// Tags, time to live and other settings that are known before the load.
    pub options: &'a CacheOptions,
    /// Refresh-ahead, stale windows and timeouts.
    pub refresh: Option<&'a RefreshOptions>,
    /// Settings derived from the loaded value.
    pub value_hook: Option<&'a ValueHook>,
    /// Additional tags. Only computed if the value is loaded.
    pub tags: Option<&'a dyn Fn() -> Vec<Tag>>,
    /// Which cached values the caller accepts. A value that is not accepted is loaded again.
    pub accepts: Accepts,
    /// The load runs in the task of the caller, on its database connection. So there is no background
    /// refresh, and the caller never waits for the load of another one, which may need this connection.
    pub in_place: bool,
}

impl<'a> LoadRequest<'a> {
    pub(crate) fn new(options: &'a CacheOptions) -> Self {
        Self { options, refresh: None, value_hook: None, tags: None, accepts: |_| true, in_place: false }
    }

    pub(crate) fn with_refresh(options: &'a CacheOptions, refresh: &'a RefreshOptions) -> Self {
        Self { refresh: Some(refresh), ..Self::new(options) }
    }

    /// For an `Option<T>`, so that `none_ttl` and `skip_none` apply.
    pub(crate) fn optional<T: 'static>(options: &'a CacheOptions) -> Self {
        fn mark_none<T: 'static>(value: &AnyValue, overrides: &mut EntryOverrides) {
            overrides.none(value_as::<Option<T>>(value).is_none());
        }
        Self { value_hook: Some(const { &ValueHook::Function(mark_none::<T>) }), ..Self::new(options) }
    }

    fn errors(&self) -> ErrorCloner<Error> {
        let stale_if = self.refresh.and_then(|refresh| refresh.stale_if).map(|allows| allows.0);
        ErrorCloner { stale_if, expected: self.options.expected_error, ..ErrorCloner::OWN }
    }
}

/// A read that has looked up its key. It does not borrow the key, so the future of the caller keeps no key
/// buffer.
#[allow(missing_debug_implementations, reason = "it consists of closures")]
pub struct ReadThrough<T> {
    pub(crate) started: Started,
    pub(crate) format: ValueFormat<T>,
}

pub(crate) struct Started {
    pub(crate) found: HitOrCall,
    pub(crate) errors: ErrorCloner<Error>,
    adopts: bool,
}

pub(crate) enum HitOrCall {
    /// A cached value, and the refresh that the caller must start, if one is due.
    Hit(Loaded, Option<Box<Refresh>>),
    Miss(Call),
}

impl KeyOps<'_> {
    /// Looks up a key for a caller that will load it on a miss.
    ///
    /// If the cached value has another type, it is counted as a type mismatch and the load replaces it.
    pub(crate) fn start(
        &self,
        text: &str,
        format: &'static Format,
        request: &LoadRequest<'_>,
    ) -> CacheResult<Started> {
        let mut room = KeyRoom::new();
        let key = self.key(text, &mut room)?;
        let policy = match request.refresh {
            None => LoadPolicy::NONE,
            Some(refresh) => {
                LoadPolicy::new(refresh, self.engine.entry_maker().resolve_ttl(request.options.ttl)?)
                    .map_err(|error| error.about(text))?
            }
        };
        let lookup = look_up(self, key, Some(&policy));
        // These three are closures, because a plain hit needs none of them. A refresh in the background needs
        // a tokio runtime, and a loader that is not tied to its caller.
        let background = || !request.in_place && Handle::try_current().is_ok();
        let miss = || Miss::new(self, key, self.namespace_version(), lookup.absent_since());
        let call = |miss| self.call(miss, format, request, &policy);
        let found = match decide(self, key, &lookup, format, Some(&policy), request.accepts, background) {
            ReadAction::Value { entry, refreshes, .. } => {
                let refresh = if refreshes {
                    Some(Box::new(Refresh { call: call(miss())?, entry: Arc::clone(entry) }))
                } else {
                    self.offer(key, entry);
                    None
                };
                HitOrCall::Hit(Loaded { entry: lookup.into_entry(), origin: Origin::LOADED }, refresh)
            }
            ReadAction::Error(shared, entry) => match (ErrorCloner::OWN.clone_out)(&shared) {
                Some(error) => {
                    self.hit(key, entry);
                    return Err(error);
                }
                // The cached error has another type, as that of an annotated function does. So this call
                // loads.
                None => HitOrCall::Miss(call(miss())?),
            },
            ReadAction::Rejected(entry) => HitOrCall::Miss(call(miss())?.rejecting(entry)),
            ReadAction::Check(entry) => HitOrCall::Miss(call(miss().checking(entry))?),
            ReadAction::Load => HitOrCall::Miss(call(miss())?),
        };
        let adopts = request.options.adopts || policy.soft_timeout != 0;
        Ok(Started { found, errors: request.errors(), adopts })
    }

    /// The call that loads a key which has missed. Fails if its options are invalid.
    fn call(
        &self,
        miss: Miss,
        format: &'static Format,
        given: &LoadRequest<'_>,
        policy: &LoadPolicy,
    ) -> CacheResult<Call> {
        let request = Request {
            function: None,
            version: self.version,
            format,
            value_hook: ValueHook::of_manual_load(given.value_hook, given.options, format),
            mode: if given.in_place { LoadMode::WithoutWaiting } else { LoadMode::Shared },
        };
        let tags = given.tags.map_or_default(|tags| tags());
        Call::new(miss, given.options, &tags, policy, request)
            .map_err(|invalid| invalid.1.about(invalid.0.key.as_str()))
    }
}

impl HitOrCall {
    #[inline]
    fn into_run(self, execution: Execution) -> (Run, Option<Box<Refresh>>) {
        match self {
            Self::Hit(found, refresh) => (Run::hit(found), refresh),
            Self::Miss(call) => (Run::miss(call, execution), None),
        }
    }
}

impl<T: MemoryValue> ReadThrough<T> {
    /// Returns the cached value, or loads it. With [`CacheOptions::adopt`], the load outlives its caller.
    ///
    /// # Errors
    ///
    /// The error of the loader or of the cache.
    pub fn or_load<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn StdError + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>> + MaybeSend + 'static,
    {
        let returns = self.returns();
        let (run, refresh) = self.started.found.into_run(Execution::of_owned(self.started.adopts));
        let mut driver = Driver::adoptable(run, Closure::new(loader, None), returns);
        if let Some(refresh) = refresh {
            driver.refresh(refresh);
        }
        driver
    }

    /// As [`or_load`](Self::or_load), for a loader that borrows from its caller. It never moves to the
    /// background.
    ///
    /// # Errors
    ///
    /// The error of the loader or of the cache.
    pub fn or_load_in_place<E, F, Fut>(self, loader: F) -> impl Future<Output = CacheResult<T>>
    where
        E: Into<Box<dyn StdError + Send + Sync>>,
        F: FnOnce() -> Fut,
        Fut: Future<Output = Result<T, E>>,
    {
        let returns = self.returns();
        // A load in place cannot run in the background, so no refresh is started.
        let (run, _refresh) = self.started.found.into_run(Execution::InPlace);
        Driver::in_place(run, Closure::new(loader, None), returns)
    }

    /// How the driver converts results: an error of the loader gets its key, and the caller gets a
    /// `CacheResult` as it is.
    fn returns<E: Into<Box<dyn StdError + Send + Sync>>>(
        &self,
    ) -> Returns<Result<T, E>, T, Error, CacheResult<T>> {
        Returns {
            split: with_key,
            join: |result, _| result,
            format: self.format,
            errors: self.started.errors,
            report: None,
        }
    }
}

/// Adds the key to an error of the loader.
fn with_key<T, E: Into<Box<dyn StdError + Send + Sync>>>(
    key: Key<'_>,
    result: Result<T, E>,
) -> CacheResult<T> {
    match result {
        Ok(value) => Ok(value),
        Err(error) => Err(Error::load(key.as_str(), error.into())),
    }
}
