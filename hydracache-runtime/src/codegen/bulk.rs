//! Bulk functions: one entry and one flight for each key, and one call of the function for all missing keys.

use std::collections::{BTreeMap, HashMap};
use std::future::{Future, ready};
use std::hash::{BuildHasher, Hash};
use std::marker::PhantomData;

use super::function::Values;
use super::load::into_user_error;
use super::locate::{Missed, bypass_key, no_cache, ops_of};
use super::request::Request;
use super::{CachedFn, Entries, Returned, ValueOf};
use crate::cache::bulk::distinct;
use crate::engine::LoadMode;
use crate::entry::cached::Origin;
use crate::entry::options::CacheOptions;
use crate::entry::validity::ReadStamp;
use crate::error::CacheResult;
use crate::functions::call_site::CallSite;
use crate::key::{KeyBuf, StoreKey};
use crate::load::bulk::{self, Batch};
use crate::load::error_sharing::ErrorCloner;
use crate::load::{LoaderFrame, Miss, ReadAction, decide, look_up};
use crate::sync::block_on;

/// The entry of one key in a bulk call: its value, or what a load of it needs. `Mode` is [`Awaited`] or
/// [`Blocking`], like the function that owns the entries.
#[derive(Debug)]
pub struct BulkEntry<V, Mode> {
    mode: PhantomData<fn() -> Mode>,
    values: Values<V>,
    found: Option<V>,
    at: Missed,
    options: CacheOptions,
}

/// The entries of an async function.
#[derive(Debug)]
pub struct Awaited;

/// The entries of a blocking function.
#[derive(Debug)]
pub struct Blocking;

/// Entries that a blocking bulk function can share.
#[diagnostic::on_unimplemented(
    message = "a blocking function cannot share the entries of an async function",
    label = "this function would block the thread that runs the loads it waits for",
    note = "make this function `async`, or remove `entries` so that it has its own"
)]
pub trait CanBlock {}

impl CanBlock for Blocking {}

impl<F: CachedFn> Entries<'_, F> {
    /// Finds the entry of a key, and its value if `looks` is true. A key that cannot be cached is counted as
    /// a bypass.
    pub fn in_bulk<K, Mode>(
        self,
        looks: bool,
        write_key: impl FnOnce(K, &mut KeyBuf),
        of_key: K,
        options: impl FnOnce() -> CacheOptions,
    ) -> BulkEntry<ValueOf<F>, Mode> {
        let values = self.function.describe().values;
        let mut at = self.skip(write_key, of_key);
        let found = at.as_mut().ok().filter(|_| looks).and_then(|at| at.look(&values));
        let options = if found.is_none() { options() } else { CacheOptions::new() };
        BulkEntry { mode: PhantomData, values, found, at, options }
    }
}

impl Miss {
    /// The fresh value, if there is one.
    fn look<V: Clone + Send + Sync + 'static>(&mut self, values: &Values<V>) -> Option<V> {
        let (ops, key) = (ops_of(&self.missing, values.site), self.missing.key.as_ref());
        let lookup = look_up(&ops, key, None);
        match decide(&ops, key, &lookup, &values.format, None, |_| true, || false) {
            ReadAction::Value { value, .. } => return Some(value.clone()),
            ReadAction::Check(entry) => self.extras().checked = Some(entry.clone()),
            _ => self.missing.absent_since = lookup.absent_since(),
        }
        None
    }
}

impl<V: Clone + Send + Sync + 'static, Mode> BulkEntry<V, Mode> {
    /// The entry for a call that uses the cache only if `holds` is true. It must not have looked for its
    /// value otherwise.
    #[must_use]
    pub fn when(self, holds: bool) -> Self {
        let Some(at) = self.at.as_ref().ok().filter(|_| !holds) else { return self };
        let bypass = bypass_key(
            &ops_of(&at.missing, self.values.site),
            Some(at.missing.key.as_str()),
            at.case_variants(),
        );
        Self { at: Err(bypass), ..self }
    }

    /// Stores a value that the function returned for a key that was not requested.
    fn fill(self, value: V, read_stamp: ReadStamp) -> CacheResult<bool> {
        let site = self.values.site;
        let Ok(at) = &self.at else { return Err(no_cache(site)) };
        let Some(options) = self.values.with_value(self.options.tags(at.case_variants()), &value) else {
            return ops_of(&at.missing, site).refuse_found(at.missing.key.as_str(), read_stamp);
        };
        ops_of(&at.missing, site).fill_found(
            at.missing.key.as_str(),
            read_stamp,
            value,
            &self.values.format,
            &options,
        )
    }
}

/// The return value of a bulk function.
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not hold values by key",
    label = "a bulk function returns the values of its keys",
    note = "return a `HashMap` or a `BTreeMap` of keys and values, or a `Vec` of values with `by = |value| value.id`"
)]
pub trait Collection {
    /// The type of one value.
    type Value;
}

impl<K, V, S> Collection for HashMap<K, V, S> {
    type Value = V;
}

impl<K, V> Collection for BTreeMap<K, V> {
    type Value = V;
}

impl<V> Collection for Vec<V> {
    type Value = V;
}

/// A map by the keys of a bulk function.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a map with keys of the type `{K}`",
    label = "a bulk function returns the values of its keys",
    note = "the keys of the map are what `bulk` names, such as `HashMap<u64, User>` for `ids: &[u64]`; a `Vec` of values \
            needs `by = |value| value.id`"
)]
pub trait MapOf<K>: Collection {
    /// The entries of the map.
    fn pairs(self) -> Vec<(K, Self::Value)>;

    /// A map of these entries.
    fn of_pairs(pairs: Vec<(K, Self::Value)>) -> Self;
}

impl<K: Eq + Hash, V, S: BuildHasher + Default> MapOf<K> for HashMap<K, V, S> {
    fn pairs(self) -> Vec<(K, V)> {
        self.into_iter().collect()
    }

    fn of_pairs(pairs: Vec<(K, V)>) -> Self {
        pairs.into_iter().collect()
    }
}

impl<K: Ord, V> MapOf<K> for BTreeMap<K, V> {
    fn pairs(self) -> Vec<(K, V)> {
        self.into_iter().collect()
    }

    fn of_pairs(pairs: Vec<(K, V)>) -> Self {
        pairs.into_iter().collect()
    }
}

/// How a bulk function returns its values: as a map or as a list.
pub trait Form<K, V> {
    /// The type of the collection.
    type All;

    /// The keys with their values.
    fn split(&self, all: Self::All) -> Vec<(K, V)>;

    /// A collection of these values.
    fn gather(&self, pairs: Vec<(K, V)>) -> Self::All;
}

/// Values in a map.
#[derive(Debug)]
pub struct Map<M>(PhantomData<fn() -> M>);

/// For functions that return a map.
pub fn map<K, M: MapOf<K>>() -> Map<M> {
    Map(PhantomData)
}

impl<K, M: MapOf<K>> Form<K, M::Value> for Map<M> {
    type All = M;

    fn split(&self, all: M) -> Vec<(K, M::Value)> {
        all.pairs()
    }

    fn gather(&self, pairs: Vec<(K, M::Value)>) -> M {
        M::of_pairs(pairs)
    }
}

/// Values in a list.
#[derive(Debug)]
pub struct List<By>(By);

/// For functions that return a list. `by` returns the key of a value.
pub fn list<K, V, By: Fn(&V) -> K>(by: By) -> List<By> {
    List(by)
}

impl<K, V, By: Fn(&V) -> K> Form<K, V> for List<By> {
    type All = Vec<V>;

    fn split(&self, all: Vec<V>) -> Vec<(K, V)> {
        all.into_iter().map(|value| ((self.0)(&value), value)).collect()
    }

    fn gather(&self, pairs: Vec<(K, V)>) -> Vec<V> {
        pairs.into_iter().map(|(_, value)| value).collect()
    }
}

/// The type of one key.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a key of a bulk function",
    label = "the keys of a bulk function are cloned and compared",
    note = "derive `Clone`, `PartialEq`, `Eq` and `Hash` for it"
)]
pub trait BulkArgument: Eq + Hash + Clone {}

#[diagnostic::do_not_recommend]
impl<K: Eq + Hash + Clone> BulkArgument for K {}

/// The keys of a call, owned by it.
pub fn keys_of<K: BulkArgument>(keys: &[K]) -> Vec<K> {
    keys.to_vec()
}

/// One call of a bulk function.
#[derive(Debug)]
pub struct Bulk<K, Entry, E> {
    /// The keys.
    pub keys: Vec<K>,
    /// Finds the entry of a key. The second argument tells whether to look for its value.
    pub entry: Entry,
    /// How errors are shared.
    pub error_cloner: ErrorCloner<E>,
    /// The function.
    pub site: &'static CallSite,
}

/// Returns the cached values, and loads the missing ones with one call. In the order of the keys.
pub async fn load_many<R, K, V, Mode, Fut>(
    bulk: Bulk<K, impl Fn(&K, bool) -> BulkEntry<V, Mode>, R::Error>,
    form: impl Form<K, V, All = R::Value>,
    mut loader: impl FnMut(Vec<K>) -> Fut,
) -> R::Output
where
    R: Returned,
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Fut: Future<Output = R::Output>,
{
    R::join(load::<R, K, V, Mode, Fut>(bulk, &form, &mut loader).await, || Origin::LOADED)
}

/// Like [`load_many`], on a thread that may block.
pub fn load_many_blocking<R, K, V, Mode>(
    bulk: Bulk<K, impl Fn(&K, bool) -> BulkEntry<V, Mode>, R::Error>,
    form: impl Form<K, V, All = R::Value>,
    mut loader: impl FnMut(Vec<K>) -> R::Output,
) -> R::Output
where
    R: Returned,
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Mode: CanBlock,
{
    let loaded = block_on(load::<R, K, V, Mode, _>(bulk, &form, &mut |keys| ready(loader(keys))));
    R::join(loaded, || Origin::LOADED)
}

async fn load<R, K, V, Mode, Fut>(
    bulk: Bulk<K, impl Fn(&K, bool) -> BulkEntry<V, Mode>, R::Error>,
    form: &impl Form<K, V, All = R::Value>,
    loader: &mut impl FnMut(Vec<K>) -> Fut,
) -> Result<R::Value, R::Error>
where
    R: Returned,
    K: BulkArgument,
    V: Clone + Send + Sync + 'static,
    Fut: Future<Output = R::Output>,
{
    let Bulk { keys, entry, error_cloner, site } = bulk;
    let (entry, reloads) = (&entry, Request::take(site) == Some(Request::Refresh));
    let mode = if reloads { LoadMode::ForceReload } else { LoadMode::Shared };
    let params = distinct(keys);
    let (mut found, mut pending, mut uncached) =
        (HashMap::with_capacity(params.len()), Vec::new(), Vec::new());
    for key in &params {
        let mut entry = entry(key, !reloads);
        if let Some(value) = entry.found.take() {
            found.insert(key.clone(), value);
            continue;
        }
        match entry.values.call(entry.at, entry.options, error_cloner, mode) {
            Ok(call) => pending.push((key.clone(), call)),
            Err(bypass) => uncached.push((key.clone(), bypass)),
        }
    }
    let mut load = |keys| values_of::<R, K, V>(form, loader(keys));
    let store_extra = |key: K, value, read_stamp| entry(&key, false).fill(value, read_stamp);
    let keep = |batch: Batch<K, V, R::Error>, loading| batch.run(loading, store_extra);
    let loading = bulk::load_many(pending, |_: &StoreKey, keys| load(keys), keep);
    found.extend(loading.await.map_err(|failure| into_user_error(failure, error_cloner))?);
    if !uncached.is_empty() {
        let keys = uncached.iter().map(|(key, _)| key.clone()).collect();
        found.extend(LoaderFrame::bypassing().begin(|| load(keys)).await?);
        for (key, bypassed) in uncached {
            bypassed.finish(found.get(&key));
        }
    }
    let pairs = params.into_iter().filter_map(|key| found.remove(&key).map(|value| (key, value)));
    Ok(form.gather(pairs.collect()))
}

/// No closure names the error here: the compiler could not prove such a future `Send` for `Box<dyn Error>`.
async fn values_of<R: Returned, K: BulkArgument, V>(
    form: &impl Form<K, V, All = R::Value>,
    loading: impl Future<Output = R::Output>,
) -> Result<bulk::Values<K, V>, R::Error> {
    Ok(form.split(R::split(loading.await)?).into_iter().collect())
}
