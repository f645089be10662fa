//! Bulk reads: one look-up and one claim for each key, but one call of the loader for all missing keys.
//!
//! The order prevents deadlocks between two bulk callers with overlapping keys:
//!
//! 1. Join or start the claims of all missing keys.
//! 2. Run the loader for the keys that this call leads, and finish their claims.
//! 3. Only then wait for the claims of others. If one was abandoned, start again with its key. So the loader
//!    may be called more than once and is an `FnMut`.

use std::collections::HashMap;
use std::future::{Future, poll_fn};
use std::hash::{BuildHasher, Hash};
use std::pin::pin;
use std::task::Poll;

use foldhash::fast::RandomState;
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

use crate::cache::key_ops::view::{self, CacheView};
use crate::cache::key_ops::{KeyOps, LoadRequest, ReadThrough};
use crate::engine::{BulkKeys, Claim, Edge, enter, repeated_bulk_load};
use crate::entry::options::CacheOptions;
use crate::error::{CacheResult, Error, ErrorKind};
use crate::event::Count;
use crate::load::detached::{Adoptable, Claims, DetachedLimit, has_waiters};
use crate::load::leader::Leader;
use crate::load::value_hook::ValueHook;
use crate::load::{Call, Check, Failure, Step, finish};
use crate::sync::Arc;
use crate::tag::Tag;
use crate::validity::ReadStamp;

/// A key of a bulk call. It owns its text, because it is sent along with the load.
///
/// Implemented for every type with the required traits, such as `String`, `&'static str` and
/// [`CacheKey`](crate::CacheKey).
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a key of a bulk call",
    label = "a key must own its text",
    note = "use `String`, `hydracache::CacheKey`, or a type that implements `AsRef<str> + Eq + Hash + Clone + Send + 'static`"
)]
pub trait BulkKey: AsRef<str> + Eq + Hash + Clone + Send + 'static {}

#[diagnostic::do_not_recommend]
impl<K: AsRef<str> + Eq + Hash + Clone + Send + 'static> BulkKey for K {}

/// Returns the cached values. Keys without a value are not in the result.
pub(crate) fn get_many<K: BulkKey, T, V: CacheView<T>>(
    view: &V,
    keys: impl IntoIterator<Item = K>,
) -> CacheResult<HashMap<K, T>>
where
    T: Clone + Send + Sync + 'static,
{
    let format = view.format();
    let read = |key: K| {
        let found = view.with_key(key.as_ref(), |ops, text| ops.get(text, &format, |_, value| value.clone()));
        found.map(|found| found.map(|value| (key, value))).transpose()
    };
    distinct(keys).into_iter().filter_map(read).collect()
}

/// Settings of single entries in a bulk load, in addition to the options for all of them.
pub(crate) trait PerEntry<K, T>: Clone + Send + Sync + 'static {
    /// Further tags for the entry of this key.
    fn tags(&self, key: &K) -> Vec<Tag>;

    /// Settings derived from the loaded value.
    fn value_hook(&self) -> Option<&ValueHook<T>>;
}

/// No additional settings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoExtras;

impl<K, T> PerEntry<K, T> for NoExtras {
    fn tags(&self, _: &K) -> Vec<Tag> {
        Vec::new()
    }

    fn value_hook(&self) -> Option<&ValueHook<T>> {
        None
    }
}

/// Returns the cached values and loads the others.
pub(crate) async fn get_many_or_load<K, T, V, E, M, F, Fut>(
    view: &V,
    keys: impl IntoIterator<Item = K>,
    options: CacheOptions,
    per_entry: impl PerEntry<K, T>,
    mut loader: F,
) -> CacheResult<Vec<(K, T)>>
where
    K: BulkKey,
    T: Clone + Send + Sync + 'static,
    V: CacheView<T>,
    E: Into<Box<dyn std::error::Error + Send + Sync>>,
    M: IntoIterator<Item = (K, T)>,
    F: FnMut(Vec<K>) -> Fut,
    Fut: Future<Output = Result<M, E>> + Send + 'static,
{
    let keys = distinct(keys);
    let (mut found, mut pending) = (Vec::new(), Vec::with_capacity(keys.len()));
    for key in keys {
        let tags = || per_entry.tags(&key);
        let value_hook = per_entry.value_hook();
        match view::start(
            view,
            key.as_ref(),
            &LoadRequest { value_hook, tags: Some(&tags), ..LoadRequest::new(&options) },
        )? {
            ReadThrough::Hit(value) | ReadThrough::HitAndRefresh(value, _) => found.push((key, value)),
            ReadThrough::Miss(call) => pending.push((key, call)),
        }
    }
    if let Some((keys, checks)) = take_checks(&mut pending) {
        let (first, count) = (keys[0].as_ref().to_owned(), keys.len());
        let checked = Box::pin(Check::run_all(checks, loader(keys))).await;
        found.extend(checked.map_err(|error| Error::load_many(&first, count, error.into()))?);
    }
    let loaded = drive_many(pending, |leaders| {
        let (first, count) = (leaders[0].1.key(), leaders.len());
        let (view, options, per_entry) = (view.clone(), options.clone(), per_entry.clone());
        let store_extra = move |key: K, value: T, read_stamp| {
            let format = view.format();
            let options = options.clone().tags(per_entry.tags(&key));
            let Some(options) = ValueHook::apply(per_entry.value_hook(), options, &value) else {
                return view.with_key(key.as_ref(), |ops: KeyOps<'_>, text: &str| {
                    ops.refuse_found(text, read_stamp)
                });
            };
            let fill =
                |ops: KeyOps<'_>, text: &str| ops.fill_found(text, read_stamp, value, &format, &options);
            view.with_key(key.as_ref(), fill)
        };
        let batch = Batch::new(leaders);
        let claims = batch.claims();
        let loading = batch.begin(&mut loader);
        let loading = async move {
            let load_error = |error: E| Error::load_many(first.as_str(), count, error.into());
            loading.await.map(|values| values.into_iter().collect()).map_err(load_error)
        };
        let load = batch.run(loading, store_extra);
        Adoptable::new(load, claims)
    });
    let (mut loaded, failure) = loaded.await;
    match failure {
        None => {
            loaded.extend(found);
            Ok(loaded)
        }
        Some(Failure::Loader(error) | Failure::Cache(error)) => Err(error),
    }
}

type Checks<K, T> = Vec<(K, Check<T>)>;

/// Takes out the calls that are hits which the audit checks. `None` if there are none.
pub(crate) fn take_checks<K: Clone, T: Clone + Send + Sync + 'static, E>(
    pending: &mut Vec<(K, Call<T, E>)>,
) -> Option<(Vec<K>, Checks<K, T>)> {
    let mut checks = Vec::new();
    pending
        .retain_mut(|(key, call)| call.take_check().map(|check| checks.push((key.clone(), check))).is_none());
    (!checks.is_empty()).then(|| (checks.iter().map(|(key, _)| key.clone()).collect(), checks))
}

/// Drives the calls of all missing keys. Returns the loaded values and the first failure. `run` must run the
/// loader for all the keys that this call leads.
pub(crate) async fn drive_many<K, T, E, Fut>(
    mut pending: Vec<(K, Call<T, E>)>,
    mut run: impl FnMut(Vec<(K, Leader<T, E>)>) -> Fut,
) -> (Vec<(K, T)>, Option<Failure<E>>)
where
    T: Clone + Send + Sync + 'static,
    Fut: Future<Output = Result<Vec<(K, T)>, Failure<E>>>,
{
    let (mut found, mut failure) = (Vec::new(), None);
    while !pending.is_empty() {
        let (mut leaders, mut waiting, mut wait) = (Vec::with_capacity(pending.len()), Vec::new(), None);
        let mut beside = Vec::new();
        for (key, mut call) in pending {
            let step = if call.claim_free_key() { Some(Step::Leads) } else { call.next_in_bulk() };
            match step {
                None => {}
                Some(Step::Done(Ok(loaded))) => found.push((key, loaded.into_value())),
                // No further load: in a cycle, each one would lead to more of them.
                Some(Step::Done(Err(Failure::Cache(error)))) if error.kind() == ErrorKind::LoadCycle => {
                    return (found, Some(Failure::Cache(error)));
                }
                Some(Step::Done(Err(error))) => _ = failure.get_or_insert(error),
                Some(Step::Leads) => {
                    beside.extend(call.beside_bulk_load());
                    leaders.push((key, call.leader(None)));
                }
                Some(Step::Wait(first_finished)) => {
                    wait.get_or_insert(first_finished);
                    waiting.push((key, call));
                }
            }
        }
        pending = waiting;
        if !leaders.is_empty() && leaders[0].1.engine().second_tier().is_some() {
            leaders = look_in_tier(leaders, &mut found).await;
            if leaders.is_empty() {
                continue;
            }
        }
        if !leaders.is_empty() {
            if !beside.is_empty()
                && let Some(cycle) = repeated_bulk_load(claims_of(&leaders), &beside)
            {
                leaders[0].1.count(Count::Cycle);
                return (found, Some(Failure::Cache(cycle)));
            }
            let _edge = Edge::lead(leaders[0].1.claim());
            match run(leaders).await {
                Ok(values) => found.extend(values),
                Err(error) => _ = failure.get_or_insert(error),
            }
        } else if let Some(first_finished) = wait {
            first_finished.await;
        }
    }
    (found, failure)
}

fn claims_of<K, T, E>(leaders: &[(K, Leader<T, E>)]) -> impl Iterator<Item = &Arc<Claim>> + Clone
where
    T: Clone + Send + Sync + 'static,
{
    leaders.iter().map(|(_, leader)| leader.claim())
}

/// Looks for all keys in the second tier at once. Moves the values that it has to `found`, and returns the
/// others.
async fn look_in_tier<K, T, E>(
    leaders: Vec<(K, Leader<T, E>)>,
    found: &mut Vec<(K, T)>,
) -> Vec<(K, Leader<T, E>)>
where
    T: Clone + Send + Sync + 'static,
{
    let (keys, leaders): (Vec<K>, Vec<_>) = leaders.into_iter().unzip();
    let look = |(at, mut leader): (usize, Leader<T, E>)| async move {
        (at, leader.look_in_tier(false).await.ok_or(leader))
    };
    let mut looking: FuturesUnordered<_> = leaders.into_iter().enumerate().map(look).collect();
    let mut results: Vec<_> = keys.iter().map(|_| None).collect();
    while let Some((at, result)) = looking.next().await {
        results[at] = Some(result);
    }
    let mut missing = Vec::new();
    for (key, result) in keys.into_iter().zip(results) {
        match result.expect("all look-ups have ended") {
            Ok(loaded) => found.push((key, loaded.into_value())),
            Err(leader) => missing.push((key, leader)),
        }
    }
    missing
}

/// What a loader returned, by key.
pub(crate) type Values<K, T> = HashMap<K, T, RandomState>;

/// The claims that one call of the loader serves.
pub(crate) struct Batch<K, T, E> {
    leaders: Vec<(K, Leader<T, E>)>,
    /// Represents all claims of the batch in deadlock detection, because one loader serves them all.
    first: Arc<Claim>,
    #[allow(dead_code, reason = "it acts when it is dropped")]
    keys: Option<BulkKeys>,
    /// Taken before the source is read. Used for values of keys that were not requested.
    read_stamp: ReadStamp,
}

impl<K: Eq + Hash + Clone, T: Clone + Send + Sync + 'static, E> Batch<K, T, E> {
    pub(crate) fn new(leaders: Vec<(K, Leader<T, E>)>) -> Self {
        let first = Arc::clone(leaders[0].1.claim());
        let keys = BulkKeys::new(claims_of(&leaders));
        let read_stamp = first.engine.read_stamp();
        Self { leaders, first, keys, read_stamp }
    }

    pub(crate) fn claims(&self) -> Claims {
        self.leaders.iter().map(|(_, leader)| Arc::clone(leader.claim())).collect()
    }

    /// Calls the closure that creates the loader's future. Like the loader itself it is covered by deadlock
    /// detection.
    pub(crate) fn begin<F>(&self, loader: impl FnOnce(Vec<K>) -> F) -> F {
        enter(&self.first, || loader(self.leaders.iter().map(|(key, _)| key.clone()).collect()))
    }

    /// Runs the loader and finishes all claims. Values of keys that were not requested are passed to
    /// `store_extra`.
    pub(crate) async fn run(
        self,
        loading: impl Future<Output = Result<Values<K, T>, E>>,
        mut store_extra: impl FnMut(K, T, ReadStamp) -> CacheResult<bool>,
    ) -> Result<Vec<(K, T)>, Failure<E>> {
        let mut loading = pin!(loading);
        let mut detached = DetachedLimit::default();
        // The leaders cannot be borrowed while the loader runs, because `K` may not be `Sync`.
        let claims = self.claims();
        let has_waiters = || has_waiters(&claims);
        let loaded = poll_fn(|context| match enter(&self.first, || loading.as_mut().poll(context)) {
            Poll::Ready(loaded) => Poll::Ready(Some(loaded)),
            Poll::Pending => detached.poll(&self.first, has_waiters, context).map(|()| None),
        });
        let loaded = loaded.await;
        claims.iter().for_each(|claim| claim.share_reads(&self.first));
        let mut values = match loaded {
            None => return Err(Failure::Cache(self.leaders[0].1.end_without_caller())),
            Some(Ok(values)) => values,
            Some(Err(error)) => {
                // All keys have the same error, so it is recorded once.
                let shared = self.leaders[0].1.share(&error);
                self.leaders.into_iter().for_each(|(_, mut leader)| leader.fail(shared.clone()));
                return Err(Failure::Loader(error));
            }
        };
        let (mut found, mut absent) = (Vec::with_capacity(self.leaders.len()), Vec::new());
        for (key, mut leader) in self.leaders {
            match values.remove(&key) {
                Some(value) => {
                    if let Ok(loaded) = finish(&mut leader, &tracing::Span::none(), Ok(value)) {
                        found.push((key, loaded.into_value()));
                    }
                }
                None => absent.push(leader),
            }
        }
        // A fill has no dependencies.
        for (key, value) in values.into_iter().filter(|_| !self.first.has_read()) {
            if let Err(error) = store_extra(key, value, self.read_stamp) {
                self.first.report_obstacle(crate::event::Obstacle::NotStored, &error);
            }
        }
        // After the other keys are stored: an absent key refuses all fills of its shard that began earlier.
        absent.into_iter().for_each(Leader::finish_without_value);
        Ok(found)
    }
}

/// Removes duplicate keys and keeps the order.
pub(crate) fn distinct<K: Eq + Hash>(keys: impl IntoIterator<Item = K>) -> Vec<K> {
    let keys = keys.into_iter();
    let (expected, hasher) = (keys.size_hint().0, RandomState::default());
    let mut distinct: Vec<K> = Vec::with_capacity(expected);
    let mut places = HashTable::with_capacity(expected);
    for key in keys {
        let hash_at = |&at: &usize| hasher.hash_one(&distinct[at]);
        if let Entry::Vacant(place) = places.entry(hasher.hash_one(&key), |&at| distinct[at] == key, hash_at)
        {
            place.insert(distinct.len());
            distinct.push(key);
        }
    }
    distinct
}
