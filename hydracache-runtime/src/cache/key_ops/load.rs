//! The first steps of a `get_or_load`: look up the key and decide between a hit, a refresh and a load.

use super::KeyOps;
use super::read_through::{BackgroundRefresh, ReadThrough};
use crate::engine::{Claim, LoadMode, Missing};
use crate::entry::Entry;
use crate::entry::load_policy::LoadPolicy;
use crate::entry::options::{CacheOptions, RefreshOptions};
use crate::entry::value::ValueFormat;
use crate::error::{CacheResult, Error};
use crate::key::KeyRoom;
use crate::load::error_sharing::Sharing;
use crate::load::value_hook::ValueHook;
use crate::load::{Audited, Call, LoadParams, Verdict, decide, look_up};
use crate::sync::{Arc, Handle};
use crate::tag::Tag;

impl KeyOps<'_> {
    /// Looks up a key for a caller that will load it on a miss.
    ///
    /// If the cached value has another type, it is counted as a type mismatch and the load replaces it.
    pub(crate) fn start<T: Clone + Send + Sync + 'static>(
        &self,
        text: &str,
        format: ValueFormat<T>,
        request: &LoadRequest<'_, T>,
    ) -> CacheResult<ReadThrough<T>> {
        let mut room = KeyRoom::new();
        let key = self.key(text, &mut room)?;
        let policy = match request.refresh {
            None => LoadPolicy::NONE,
            Some(refresh) => LoadPolicy::new(refresh, self.engine.resolve_ttl(request.options.ttl)?)
                .map_err(|error| error.about(text))?,
        };
        let looked = look_up(self, key, Some(&policy));
        let accepts = |value: &T| request.accepts.is_none_or(|accepts| accepts(value));
        let background = || !request.in_place && Handle::try_current().is_ok();
        let checking =
            |hit| self.call(self.missing(key, looked.absent_since()), format, request, &policy, hit);
        let call = || checking(None);
        Ok(match decide(self, key, &looked, &format, Some(&policy), accepts, background) {
            Verdict::Value { value, refreshes: false, .. } => {
                self.offer(key, &looked, &format);
                ReadThrough::Hit(value.clone())
            }
            Verdict::Value { value, entry, .. } => ReadThrough::HitAndRefresh(
                value.clone(),
                Box::new(BackgroundRefresh { call: call()?, entry: Arc::clone(entry) }),
            ),
            Verdict::Error(shared, entry) => {
                let Some(error) = (Sharing::OWN.unshare)(&shared) else {
                    return call().map(ReadThrough::Miss);
                };
                self.hit(key, entry);
                return Err(error);
            }
            Verdict::Rejected(entry) => ReadThrough::Miss(call()?.rejecting(Arc::clone(entry))),
            Verdict::Check(entry) => ReadThrough::Miss(checking(Some(Arc::clone(entry)))?),
            Verdict::Load => ReadThrough::Miss(call()?),
        })
    }

    fn call<T: Clone + Send + Sync + 'static>(
        &self,
        missing: Missing,
        format: ValueFormat<T>,
        request: &LoadRequest<'_, T>,
        policy: &LoadPolicy,
        hit: Option<Arc<Entry>>,
    ) -> CacheResult<Call<T, Error>> {
        let (arrival, key) = (self.engine.arrive(), missing.key.as_str());
        let mut spec = self.spec(key, request.options)?;
        if let Some(tags) = request.tags {
            self.engine.validity.take_cells(&mut spec.cells, &tags()).map_err(|error| error.about(key))?;
        }
        let claim = Claim::new::<T>(missing, spec.cells, spec.settings, policy, false);
        let params = LoadParams {
            format,
            value_hook: request.value_hook.cloned(),
            sharing: Sharing::OWN,
            mode: if request.in_place { LoadMode::WithoutWaiting } else { LoadMode::Shared },
            at_owner: None,
            audit: self.engine.auditor().map(|_| Box::new(Audited { function: None, compare: None, hit })),
        };
        Ok(Call::new(claim, arrival, params))
    }
}

/// The parameters of a read that may load.
pub(crate) struct LoadRequest<'a, T> {
    pub(crate) options: &'a CacheOptions,
    pub(crate) refresh: Option<&'a RefreshOptions>,
    pub(crate) value_hook: Option<&'a ValueHook<T>>,
    /// Further tags. Only computed if the value is loaded.
    pub(crate) tags: Option<&'a dyn Fn() -> Vec<Tag>>,
    /// Which cached values the caller accepts. `None`: all. A value that is not accepted is loaded again.
    pub(crate) accepts: Option<fn(&T) -> bool>,
    /// The load runs in the task of the caller, on its database connection. So there is no background
    /// refresh, and the caller never waits for the load of another one.
    pub(crate) in_place: bool,
}

impl<'a, T> LoadRequest<'a, T> {
    pub(crate) fn new(options: &'a CacheOptions) -> Self {
        Self { options, refresh: None, value_hook: None, tags: None, accepts: None, in_place: false }
    }
}

impl<'a, T> LoadRequest<'a, Option<T>> {
    /// For an `Option`, so that `none_ttl` and `skip_none` apply.
    pub(crate) fn optional(options: &'a CacheOptions) -> Self {
        Self {
            value_hook: Some(&ValueHook::Function(|value, overrides| overrides.none(value.is_none()))),
            ..Self::new(options)
        }
    }
}
