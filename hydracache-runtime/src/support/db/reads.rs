//! Reads of query results, and the loads behind them.

use std::error::Error as StdError;
use std::future::Future;
use std::hash::Hash;

use super::{
    Accepts, Bypass, KeyBuf, PerEntryOptions, ProblemKind, ReadStamp, ReadThrough, Request, ValueHook,
};
use crate::base::error::{CacheResult, Error, key_preview};
use crate::cache::HydraCache;
use crate::cache::bulk;
use crate::cache::key_ops::view::{self, CacheView};
use crate::cache::typed::TypedCache;
use crate::engine::{self};
use crate::entry::options::CacheOptions;
use crate::entry::value::{CacheValue, MemoryValue};
use crate::key::KeyRoom;
use crate::key::tag::Tag;
use crate::load::admit;
use crate::load::background::Adoptable;

/// The hit path: returns the value if it is fresh and accepted. `write` writes the whole key, including the
/// namespace.
///
/// If it returns `None`, continue with [`begin`]. Nothing has been counted then.
#[inline]
pub fn hit<V: MemoryValue>(
    view: &TypedCache<V>,
    write: impl FnOnce(&mut KeyBuf),
    request: &Request<'_>,
) -> Option<V> {
    let mut key = KeyBuf::new();
    write(&mut key);
    view.found(key.as_str(), request.options, request.refresh, request.accepts)
}

/// Returns a cached value for a read that may neither wait for other loads nor store. The value comes from
/// the memory, or from the second tier if such a read may ask it.
pub async fn cached<V: MemoryValue>(view: &TypedCache<V>, key: &str, accepts: Accepts) -> Option<V> {
    if !admit::may_take_unchecked(&view.cache().engine) {
        return view.with_key(key, |_, _| view.found(key, &CacheOptions::new(), None, accepts));
    }
    // An error means that the entry has another type, such as a list instead of a row. That counts as a miss.
    view.get(key).await.unwrap_or_default().filter(|value| accepts(value))
}

/// Looks up a key for a caller that will load it on a miss.
///
/// # Errors
///
/// Invalid options, or a key that is too long.
#[inline]
pub fn begin<V: MemoryValue>(
    view: &TypedCache<V>,
    key: &str,
    request: &Request<'_>,
) -> CacheResult<ReadThrough<V>> {
    view::start(view, key, request)
}

/// Counts a bulk read whose absences are not stored, because it has returned a row for another key. Warns
/// once.
pub fn report_unasked<V: MemoryValue>(view: &TypedCache<V>, key: &str) {
    view.with_key(key, |ops, key| {
        ops.report_problem(ProblemKind::UnaskedKey, &format_args!("it has returned `{}`", key_preview(key)));
    });
}

/// Counts the reads of a view under the name of a query, so that the actuator lists it like a function.
pub fn count_as<V: MemoryValue>(view: &mut TypedCache<V>, query: &str) {
    view.query = view.cache().engine.tally.queries().number(query);
}

/// As [`TypedCache::get_many_or_load`], with additional settings for each entry. Returns each key once.
///
/// # Errors
///
/// As [`TypedCache::get_many_or_load`].
pub async fn get_many_or_load<K, V, E, M, F, Fut>(
    view: &TypedCache<V>,
    keys: impl IntoIterator<Item = K>,
    options: CacheOptions,
    singly: PerEntryOptions<impl Fn(&K) -> Vec<Tag> + Clone + Send + Sync + 'static>,
    loader: F,
) -> CacheResult<Vec<(K, V)>>
where
    K: AsRef<str> + Eq + Hash + Clone + Send + 'static,
    V: CacheValue,
    E: Into<Box<dyn StdError + Send + Sync>>,
    M: IntoIterator<Item = (K, V)>,
    F: FnMut(Vec<K>) -> Fut,
    Fut: Future<Output = Result<M, E>> + Send + 'static,
{
    bulk::get_many_or_load(view, keys, options, singly, loader).await
}

/// Marks the moment before the source is read. Pass it to [`fill_since`] afterwards.
///
/// For reads inside a transaction, call this before the transaction begins: its snapshot may be as old as its
/// start.
pub fn read_stamp(cache: &HydraCache) -> ReadStamp {
    // Inside a loader, the writes of keys must be recorded from now on.
    cache.engine.tracker().begin_read();
    cache.engine.read_stamp()
}

/// Stores a value that was read after `read_stamp`. Returns `false` if the key or one of its tags has changed
/// since.
///
/// # Errors
///
/// Invalid options, or a key that is too long.
pub fn fill_since<V: MemoryValue>(
    view: &TypedCache<V>,
    key: &str,
    read_stamp: ReadStamp,
    value: V,
    request: &Request<'_>,
) -> CacheResult<bool> {
    let options = request.options.clone().tags(request.tags.map_or_default(|tags| tags()));
    // The hook may decide that this value is not stored.
    let Some(options) = ValueHook::apply(request.value_hook, options, &value) else { return Ok(false) };
    let value = view.format().enter(value);
    view.with_key(key, |ops, text| ops.fill_found(text, read_stamp, value, &options))
}

/// Whether the memory has a fresh value under this key, which includes its namespace.
pub fn is_in_memory(cache: &HydraCache, key: &str) -> bool {
    let engine = &cache.engine;
    let key = crate::key::stored::of_caller(key);
    engine.peek_valid(engine.key(&key)).is_some_and(|entry| engine.is_usable_now(&entry))
}

/// Makes work continue in the background if its caller is dropped inside a tokio runtime.
pub fn adoptable<F>(cache: &HydraCache, work: F) -> impl Future<Output = F::Output> + use<F>
where
    F: Future<Output: Send> + Send + 'static,
{
    Adoptable::new(&cache.engine, work)
}

/// Runs a part of a loader in which it queues for a connection. A queued load is cancelled when its last
/// caller leaves. Later parts of the loader continue without callers.
///
/// `is_queued` is asked each time the part has to wait. Pass `|| true` if the part does nothing else than
/// queue.
pub fn queue<F: Future>(part: F, is_queued: impl Fn() -> bool) -> impl Future<Output = F::Output> {
    engine::queue(part, is_queued)
}

/// The error of a load that ran without the cache.
pub fn load_error(key: &str, source: Box<dyn StdError + Send + Sync>) -> Error {
    Error::load(key, source)
}

/// Records an uncached read as a dependency of the enclosing loader. `since` is the start of its
/// transaction. `None` outside a loader.
pub fn bypass<V: MemoryValue>(
    view: &TypedCache<V>,
    key: &str,
    since: Option<ReadStamp>,
    request: &Request<'_>,
) -> Option<Box<Bypass>> {
    let mut bypass = view.with_key(key, |ops, text| {
        let mut room = KeyRoom::new();
        let key = ops
            .key(text, &mut room)
            .inspect_err(|_| crate::engine::context::frame::record_unknown_read())
            .ok();
        Bypass::begin(&ops, key.map(|key| key.as_str()), since.map(|since| since.stamp))
    })?;
    bypass.add_options(request.options, request.value_hook.is_some_and(ValueHook::adds_tags));
    bypass.add_tags(&request.tags.map_or_default(|tags| tags()));
    Some(bypass)
}
