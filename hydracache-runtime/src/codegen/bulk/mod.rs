//! Bulk functions: one entry and one flight for each key, and one call of the function for all missing keys.

mod entry;
mod forms;
mod renewal;

use std::future::{Future, ready};

use foldhash::fast::RandomState;
use futures_util::future::Either;

use self::entry::Found;
use super::load::into_user_error;
use super::request::Request;
use super::return_type::Returned;
use crate::cache::bulk::distinct;
use crate::engine::{LoadMode, frame};
use crate::entry::cached::Origin;
use crate::entry::load_policy::LoadPolicy;
use crate::event::Count;
use crate::functions::call_site::CallSite;
use crate::functions::runtime::with_function;
use crate::key::StoreKey;
use crate::load::batching::{Caller, Reason};
use crate::load::bulk::{self, BulkLoad, BulkOptions, Values};
use crate::load::error_sharing::ErrorCloner;
use crate::load::{LoaderFrame, is_extra_run};
use crate::sync::block_on;

pub use entry::{Awaited, Blocking, BulkEntry, CanBlock, Look};
pub use forms::{
    BatchArgument, BulkArgument, Collection, Form, List, Map, MapOf, OneOf, OptionProbe, keys_of, list, map,
    one, option_probe,
};
pub use forms::{IsNoOption, IsOption};
pub use renewal::{Renewal, no_renewal};

/// One call of a bulk function.
#[derive(Debug)]
pub struct Bulk<K, Entry, Renew, E> {
    /// The keys.
    pub keys: Vec<K>,
    /// Finds the entry of a key.
    pub entry: Entry,
    /// Prepares the refresh of the keys that are due.
    pub renew: Renew,
    /// Whether a key that the function leaves out is cached.
    pub caches_absence: bool,
    /// How errors are shared.
    pub error_cloner: ErrorCloner<E>,
    /// The function.
    pub site: &'static CallSite,
}

/// Returns the cached values, and loads the missing ones with one call. In the order of the keys.
pub async fn load_many<R, K, V, Mode, Fut>(
    mut bulk: Bulk<K, impl Fn(&K, Look) -> BulkEntry<V, Mode>, impl Fn(Vec<K>) -> Option<Renewal>, R::Error>,
    form: impl Form<K, V, All = R::Value>,
    mut loader: impl FnMut(Vec<K>) -> Fut,
) -> R::Output
where
    R: Returned,
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Fut: Future<Output = R::Output>,
{
    let (keys, site) = (std::mem::take(&mut bulk.keys), bulk.site);
    let source = |keys, reason| values_of::<R, K, V>(&form, loader(counted(site, keys, reason)));
    output::<R, K, V>(&form, bulk.call(keys, source).await)
}

/// Like [`load_many`], for a function with `batch`: concurrent calls share one of up to `max_keys` keys.
pub async fn load_in_batch<R, K, V, Mode, Fut>(
    max_keys: usize,
    mut bulk: Bulk<K, impl Fn(&K, Look) -> BulkEntry<V, Mode>, impl Fn(Vec<K>) -> Option<Renewal>, R::Error>,
    form: impl Form<K, V, All = R::Value>,
    loader: impl Fn(Vec<K>) -> Fut,
) -> R::Output
where
    R: Returned,
    K: BatchArgument,
    V: Clone + Send + Sync + 'static,
    Fut: Future<Output = R::Output>,
{
    let (keys, site, bulk) = (std::mem::take(&mut bulk.keys), bulk.site, &bulk);
    let (form, loader) = (&form, &loader);
    let source = move |keys, reason| {
        let source = move |keys| values_of::<R, K, V>(form, loader(counted(site, keys, reason)));
        let caller = with_function(site, |state| {
            let address = move |key: &K| (bulk.entry)(key, Look::Address).into_address();
            let (batcher, policy) = state.map(|state| (state.batchers.get(), state.load_policy(site)))?;
            let LoadPolicy { wait_timeout, load_timeout, .. } = *policy;
            Some(Caller { batcher, max_keys, wait_timeout, load_timeout, address })
        });
        match caller {
            Some(caller) => Either::Left(caller.load(keys, reason, source)),
            None => Either::Right(source(keys)),
        }
    };
    output::<R, K, V>(form, bulk.call(keys, source).await)
}

/// Like [`load_many`], on a thread that may block.
pub fn load_many_blocking<R, K, V, Mode>(
    bulk: Bulk<K, impl Fn(&K, Look) -> BulkEntry<V, Mode>, impl Fn(Vec<K>) -> Option<Renewal>, R::Error>,
    form: impl Form<K, V, All = R::Value>,
    mut loader: impl FnMut(Vec<K>) -> R::Output,
) -> R::Output
where
    R: Returned,
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Mode: CanBlock,
{
    block_on(load_many::<R, K, V, Mode, _>(bulk, form, |keys| ready(loader(keys))))
}

impl<K, V, Mode, Entry, Renew, E> Bulk<K, Entry, Renew, E>
where
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Entry: Fn(&K, Look) -> BulkEntry<V, Mode>,
    Renew: Fn(Vec<K>) -> Option<Renewal>,
{
    /// The keys that have a value, with their values.
    async fn call<F: Future<Output = Result<Values<K, V>, E>>>(
        &self,
        keys: Vec<K>,
        mut source: impl FnMut(Vec<K>, Reason) -> F,
    ) -> Result<Vec<(K, V)>, E> {
        let (look, mode, reason) = match Request::take(self.site) {
            Some(Request::Renew) => {
                Box::pin(self.renew(keys, source)).await;
                return Ok(Vec::new());
            }
            Some(Request::Refresh) => (Look::Skip, LoadMode::ForceReload, Reason::Refresh),
            _ if self.caches_absence || self.site.refresh_options().has_windows() => {
                (Look::InWindows, LoadMode::Shared, Reason::Miss)
            }
            _ => (Look::Fresh, LoadMode::Shared, Reason::Miss),
        };
        let keys = if keys.len() > 1 { distinct(keys) } else { keys };
        let mut found = Values::with_capacity_and_hasher(keys.len(), RandomState::default());
        let mut due = Vec::new();
        let (mut pending, mut uncached, mut cache) = (Vec::new(), Vec::new(), None);
        for key in &keys {
            let entry = (self.entry)(key, look);
            match entry.found {
                Found::Value(value) => _ = found.insert(key.clone(), value),
                Found::Due(value) => {
                    found.insert(key.clone(), value);
                    due.push(key.clone());
                    cache = entry.at.ok().map(|at| at.missing.engine);
                }
                Found::Absence => {}
                _ => match entry.values.call(entry.at, entry.options, self.error_cloner, mode) {
                    Ok(call) => {
                        // A call is large, and `push` would make room for four.
                        pending.reserve_exact(usize::from(pending.is_empty()));
                        pending.push((key.clone(), call));
                    }
                    Err(bypass) => uncached.push((key.clone(), bypass)),
                },
            }
        }
        if let Some((cache, renewal)) = cache.and_then(|cache| Some((cache, (self.renew)(due)?))) {
            renewal.begin(&cache);
        }
        if !pending.is_empty() {
            let store_extra =
                |key: K, value, read_stamp| (self.entry)(&key, Look::Skip).fill(value, read_stamp);
            let keep = |load: BulkLoad<K, V, E>, loading| load.run(loading, store_extra);
            // Boxed, so that a hit has a small future. glibc is also much slower for blocks above 1 KiB.
            let loading = Box::pin(bulk::load_many(
                pending,
                self.options(),
                |_: &StoreKey, keys| source(keys, reason),
                keep,
            ));
            found.extend(loading.await.map_err(|failure| into_user_error(failure, self.error_cloner))?);
        }
        if !uncached.is_empty() {
            let keys = uncached.iter().map(|(key, _)| key.clone()).collect();
            let reason = if reason == Reason::Refresh { reason } else { Reason::Bypass };
            found.extend(LoaderFrame::bypassing().begin(|| source(keys, reason)).await?);
            for (key, bypassed) in uncached {
                bypassed.finish(found.get(&key));
            }
        }
        Ok(keys.into_iter().filter_map(|key| found.remove(&key).map(|value| (key, value))).collect())
    }

    /// Loads the keys again that still have an entry.
    async fn renew<F: Future<Output = Result<Values<K, V>, E>>>(
        &self,
        keys: Vec<K>,
        source: impl FnOnce(Vec<K>, Reason) -> F,
    ) {
        let due = |key: K| {
            let BulkEntry { values, at, options, .. } = (self.entry)(&key, Look::Skip);
            let entry =
                at.as_ref().ok().and_then(|at| at.missing.engine.peek_valid(at.missing.key.as_ref()))?;
            Some((key, values.call(at, options, self.error_cloner, LoadMode::Shared).ok()?, entry))
        };
        let calls: Vec<_> = keys.into_iter().filter_map(due).collect();
        let wait = calls.iter().map(|(_, call, entry)| renewal::longest_wait(call.claim(), entry)).min();
        let reason = Reason::Renewal(wait.unwrap_or_default());
        bulk::refresh_many(calls, self.options(), |_: &StoreKey, keys| source(keys, reason)).await;
    }

    fn options(&self) -> BulkOptions {
        BulkOptions { uses_policy: !self.site.shares_entries(), caches_absence: self.caches_absence }
    }
}

/// Counts a run of the body with these keys.
fn counted<K>(site: &'static CallSite, keys: Vec<K>, reason: Reason) -> Vec<K> {
    if is_extra_run() {
        return keys;
    }
    with_function(site, |state| {
        if let Some(counters) = state.map(|state| state.counters()) {
            counters.increment(Count::BulkQuery);
            counters.increment_by(Count::BulkKey, keys.len() as u64);
        }
    });
    if reason == Reason::Miss {
        frame::parent().inspect(|claim| claim.count_query());
    }
    keys
}

/// No closure names the error here: the compiler could not prove such a future `Send` for `Box<dyn Error>`.
async fn values_of<R: Returned, K: BulkArgument, V>(
    form: &impl Form<K, V, All = R::Value>,
    loading: impl Future<Output = R::Output>,
) -> Result<Values<K, V>, R::Error> {
    Ok(form.split(R::split(loading.await)?).into_iter().collect())
}

fn output<R: Returned, K, V>(
    form: &impl Form<K, V, All = R::Value>,
    pairs: Result<Vec<(K, V)>, R::Error>,
) -> R::Output {
    R::join(pairs.map(|pairs| form.gather(pairs)), || Origin::LOADED)
}
