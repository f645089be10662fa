//! Bulk loads: one call and one claim for each key, but one run of the loader for all missing keys.
//!
//! The order prevents deadlocks between two bulk callers with overlapping keys:
//!
//! 1. Join or start the claims of all missing keys.
//! 2. Run the loader for the keys that this call leads, and commit their outcomes.
//! 3. Only then wait for the claims of others, each in turn. If one returns nothing, start again with its
//!    key. So the loader may be called more than once and is an `FnMut`.

use std::collections::{HashMap, HashSet, VecDeque};
use std::future::poll_fn;
use std::hash::Hash;
use std::pin::pin;
use std::task::{Context, Poll};

use foldhash::fast::RandomState;
use futures_util::stream::{FuturesUnordered, StreamExt as _};

use super::audit::Check;
use super::call::{Step, Unanswered};
use super::leader::Found;
use super::limits::{Stopped, within_limits};
use super::loader::Watched;
use super::{Call, Failure, Leader, LoaderFrame, Loading};
use crate::engine::flights::Cancellation;
use crate::engine::{Claim, cycle};
use crate::entry::Entry;
use crate::entry::validity::ReadStamp;
use crate::entry::value::MemoryValue;
use crate::error::{CacheResult, SharedError};
use crate::event::{Count, Obstacle};
use crate::key::StoreKey;
use crate::sync::Arc;

/// What a loader returned, by key.
pub(crate) type Values<K, T> = HashMap<K, T, RandomState>;

type Leaders<K, T, E> = Vec<(K, Leader<T, E>)>;

/// The options of a bulk function that are about the whole load. The manual API has none of them.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct BulkOptions {
    /// Whether the load timeout and the stale values of the keys apply. They do not if the entries belong to
    /// a function of one key.
    pub(crate) uses_policy: bool,
    /// Whether a key that the loader leaves out is stored as absent.
    pub(crate) caches_absence: bool,
}

/// Steps 3 to 5 for the keys that missed. `loader` also gets the stored form of its first key. `keep` wraps
/// [`BulkLoad::run`], and so decides what happens to a load if the caller gives up.
pub(crate) async fn load_many<K, T, E, F, R>(
    calls: Vec<(K, Call<T, E>)>,
    options: BulkOptions,
    mut loader: impl FnMut(&StoreKey, Vec<K>) -> F,
    mut keep: impl FnMut(BulkLoad<K, T, E>, Loading<F>) -> R,
) -> Result<Vec<(K, T)>, Failure<E>>
where
    K: Eq + Hash + Clone,
    T: MemoryValue,
    F: Future<Output = Result<Values<K, T>, E>>,
    R: Future<Output = Result<Vec<(K, T)>, Failure<E>>>,
{
    let Some((_, first)) = calls.first() else { return Ok(Vec::new()) };
    let (unanswered, clone_out, watched) =
        (Unanswered::new(&first.own), first.request.error_cloner.clone_out, Watched::new());
    let mut keys = Keys::new(calls, options, watched.share());
    let mut all = pin!(async move {
        while !keys.waiting.is_empty() || !keys.checks.is_empty() {
            if let Some(first) = keys.checks.first().map(|(_, check)| check.key().clone()) {
                let checks = std::mem::take(&mut keys.checks);
                let checked: Vec<K> = checks.iter().map(|(key, _)| key.clone()).collect();
                let load = async { loader(&first, checked).await };
                keys.found.extend(Box::pin(Check::run_all(checks, load)).await?);
            }
            let leaders = poll_fn(|context| keys.poll_leaders(context)).await;
            let leaders = keys.look_in_tier(leaders).await;
            if !leaders.is_empty() {
                let fallbacks = keys.fallbacks_of(&leaders);
                let running = {
                    let load = BulkLoad::new(leaders, options)?;
                    let loading = load.begin(&mut loader);
                    keep(load, loading)
                };
                keys.found.extend(or_stale(running.await, &fallbacks)?);
            }
        }
        match keys.failure {
            None => Ok(keys.found),
            Some(Failure::Cache(error)) => Err(Failure::Cache(error)),
            Some(Failure::Loader(shared)) => Err(Failure::Loader(
                shared.as_ref().and_then(clone_out).expect("the error was copied before"),
            )),
        }
    });
    unanswered.answer(poll_fn(|context| watched.poll(context, |context| all.as_mut().poll(context))).await)
}

/// Loads the keys again whose entries are due, unless they are being loaded. Nobody gets the outcome.
pub(crate) async fn refresh_many<K, T, E, F>(
    calls: Vec<(K, Call<T, E>, Arc<Entry>)>,
    options: BulkOptions,
    loader: impl FnOnce(&StoreKey, Vec<K>) -> F,
) where
    K: Eq + Hash + Clone,
    T: MemoryValue,
    F: Future<Output = Result<Values<K, T>, E>>,
{
    let leaders = calls.into_iter().filter_map(|(key, call, entry)| Some((key, call.refresh_leader(entry)?)));
    let leaders: Leaders<K, T, E> = leaders.collect();
    let leaders = Keys::new(Vec::new(), options, Watched::new()).look_in_tier(leaders).await;
    let Some(load) = (!leaders.is_empty()).then(|| BulkLoad::new(leaders, options).ok()).flatten() else {
        return;
    };
    // The callers already have values, so the cache must stop a refresh that hangs.
    let cancellation = Cancellation::new(false);
    load.claims.iter().for_each(|claim| claim.detach(&cancellation));
    let loading = load.begin(loader);
    drop(load.run(loading, |_, _, _| Ok(false)).await);
}

/// The loaded values, or stale ones in place of a failure if each key has one.
fn or_stale<K: Clone, T: MemoryValue, E>(
    loaded: Result<Vec<(K, T)>, Failure<E>>,
    fallbacks: &[(K, Call<T, E>)],
) -> Result<Vec<(K, T)>, Failure<E>> {
    loaded.or_else(|failure| {
        let stale =
            |(key, call): &(K, Call<T, E>)| Some((key.clone(), call.stale_after(&failure)?.into_value()));
        fallbacks.iter().map(stale).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty()).ok_or(failure)
    })
}

/// The keys of one bulk call.
struct Keys<K, T, E> {
    waiting: VecDeque<(K, Call<T, E>)>,
    /// Whether each of them has claimed its key or joined a flight.
    have_claimed: bool,
    /// Values that the audit checks.
    checks: Vec<(K, Check<T, E>)>,
    found: Vec<(K, T)>,
    /// The first failure of another caller's load. The error itself may not be `Send`.
    failure: Option<Failure<Option<SharedError>>>,
    /// The calls that lead a load, if they may return stale values.
    leading: Vec<(K, Call<T, E>)>,
    options: BulkOptions,
    watched: Watched,
}

impl<K: Eq + Hash + Clone, T: MemoryValue, E> Keys<K, T, E> {
    fn new(mut calls: Vec<(K, Call<T, E>)>, options: BulkOptions, watched: Watched) -> Self {
        let mut checks = Vec::new();
        calls.retain_mut(|(key, call)| {
            call.take_check().map(|check| checks.push((key.clone(), check))).is_none()
        });
        let (waiting, found, leading) = (calls.into(), Vec::new(), Vec::new());
        Self { waiting, have_claimed: false, checks, found, failure: None, leading, options, watched }
    }

    /// The calls of these leaders; empty without stale values.
    fn fallbacks_of(&mut self, leaders: &Leaders<K, T, E>) -> Vec<(K, Call<T, E>)> {
        let mut calls = std::mem::take(&mut self.leading);
        if !calls.is_empty() {
            let keys: HashSet<&K, RandomState> = leaders.iter().map(|(key, _)| key).collect();
            calls.retain(|(key, _)| keys.contains(key));
        }
        calls
    }

    /// Waits until this call leads a key or has all answers. Returns all keys that it leads by then.
    fn poll_leaders(&mut self, context: &mut Context<'_>) -> Poll<Leaders<K, T, E>> {
        // A leader is large, and most calls with `batch` have one key. `push` would make room for four.
        let mut leaders = Vec::with_capacity(if self.have_claimed { 0 } else { self.waiting.len() });
        while self.have_claimed && leaders.is_empty() && !self.waiting.is_empty() {
            if !self.poll_next_key(&mut leaders, context) {
                return Poll::Pending;
            }
        }
        self.have_claimed = true;
        for _ in 0..self.waiting.len() {
            if !self.poll_next_key(&mut leaders, context) {
                self.waiting.rotate_left(1);
            }
        }
        Poll::Ready(leaders)
    }

    /// Returns `false` if the first key still waits.
    fn poll_next_key(&mut self, leaders: &mut Leaders<K, T, E>, context: &mut Context<'_>) -> bool {
        let call = &mut self.waiting[0].1;
        let polled = if call.claim_free_key() { Poll::Ready(Step::Leads) } else { call.poll_claim(context) };
        let Poll::Ready(step) = polled else { return false };
        let (key, mut call) = self.waiting.pop_front().expect("it was just polled");
        match step {
            Step::Absent => {}
            Step::Leads => {
                self.watched.show_in(&call.own);
                leaders.push((key.clone(), call.leader()));
                if self.options.uses_policy && call.own.policy.keep() > 0 {
                    self.leading.push((key, call));
                }
            }
            Step::Done(Ok(loaded)) => self.found.push((key, loaded.into_value())),
            Step::Done(Err(failure)) => {
                self.failure.get_or_insert_with(|| match failure {
                    Failure::Loader(error) => Failure::Loader((call.request.error_cloner.share)(&error)),
                    Failure::Cache(error) => Failure::Cache(error),
                });
            }
        }
        true
    }

    /// Looks for all keys in the second tier at once, if there is one. Returns those that it does not have.
    async fn look_in_tier(&mut self, leaders: Leaders<K, T, E>) -> Leaders<K, T, E> {
        if leaders.first().is_none_or(|(_, first)| first.claim.engine.second_tier().is_none()) {
            return leaders;
        }
        let (keys, leaders): (Vec<K>, Vec<_>) = leaders.into_iter().unzip();
        let look = |(at, mut leader): (usize, Leader<T, E>)| async move {
            let found = leader.look_in_tier(false).await;
            (at, found.map(|found| (leader.check_of(&found), found)).ok_or(leader))
        };
        let mut results: Vec<_> =
            leaders.into_iter().enumerate().map(look).collect::<FuturesUnordered<_>>().collect().await;
        results.sort_by_cached_key(|(at, _)| *at);
        let mut missing = Vec::new();
        for (key, (_, result)) in keys.into_iter().zip(results) {
            match result {
                Ok((Some(check), _)) => self.checks.push((key, check)),
                Ok((None, found)) => self.found.push((key, found.into_value())),
                Err(leader) => missing.push((key, leader)),
            }
        }
        missing
    }
}

/// The claims that one run of the loader serves.
pub(crate) struct BulkLoad<K, T, E> {
    leaders: Leaders<K, T, E>,
    /// The youngest one is first. It stands for the loader.
    claims: Vec<Arc<Claim>>,
    /// Taken before the source is read. Used for values of keys that were not requested.
    read_stamp: ReadStamp,
    options: BulkOptions,
}

impl<K: Eq + Hash + Clone, T: MemoryValue, E> BulkLoad<K, T, E> {
    fn new(leaders: Leaders<K, T, E>, options: BulkOptions) -> Result<Self, Failure<E>> {
        let mut claims: Vec<_> = leaders.iter().map(|(_, leader)| Arc::clone(&leader.claim)).collect();
        let youngest = (0..claims.len()).max_by_key(|&at| claims[at].id()).unwrap_or(0);
        claims.swap(0, youngest);
        if let Some(cycle) = cycle(&claims) {
            claims[0].count(Count::Cycle);
            return Err(Failure::Cache(cycle));
        }
        claims[0].lead_batch(&claims[1..]);
        for claim in &claims {
            claims[0].load_for(claim);
        }
        Ok(Self { read_stamp: claims[0].engine.read_stamp(), leaders, claims, options })
    }

    pub(crate) fn claims(&self) -> Vec<Arc<Claim>> {
        self.claims.clone()
    }

    fn begin<F>(&self, loader: impl FnOnce(&StoreKey, Vec<K>) -> F) -> Loading<F> {
        let (keys, first) =
            (self.leaders.iter().map(|(key, _)| key.clone()).collect(), &self.leaders[0].1.claim.key);
        LoaderFrame::of(&self.claims[0], true).begin(|| loader(first, keys))
    }

    /// Runs the loader and commits all outcomes. Values of keys that were not requested are passed to
    /// `store_extra`.
    pub(crate) async fn run(
        self,
        mut loading: Loading<impl Future<Output = Result<Values<K, T>, E>>>,
        mut store_extra: impl FnMut(K, T, ReadStamp) -> CacheResult<bool>,
    ) -> Result<Vec<(K, T)>, Failure<E>> {
        let Self { leaders, claims, read_stamp, options } = self;
        let loaded = within_limits(&mut loading, &claims, options.uses_policy).await;
        if let Some((_, leader)) = leaders.iter().find(|(_, leader)| Arc::ptr_eq(&leader.claim, &claims[0])) {
            leader.check_context();
        }
        claims[0].divide_dependency_limit(claims.len());
        for claim in &claims {
            claim.follow_loader(&claims[0]);
        }
        let mut values = match loaded {
            Ok(Ok(values)) => values,
            Ok(Err(error)) => {
                // All keys have the same error, so it is recorded once.
                let failed = leaders[0].1.examine(loading.span(), &error);
                for (_, mut leader) in leaders {
                    leader.commit_failure(failed.clone());
                }
                return Err(Failure::Loader(error));
            }
            Err(Stopped::WithoutCaller(error)) => return Err(Failure::Cache(error)),
            Err(Stopped::AtLoadTimeout) => {
                let errors = leaders.into_iter().map(|(_, mut leader)| leader.time_out(loading.span()));
                return Err(Failure::Cache(errors.reduce(|first, _| first).expect("a load has a key")));
            }
        };
        // A fill has no dependencies, does not know of the writes around its load, and had no say in its
        // source.
        let stores_extras =
            !claims[0].has_read() && leaders[0].1.writes.is_empty() && claims[0].choice().is_none();
        let (mut found, mut absent) = (Vec::with_capacity(leaders.len()), Vec::new());
        for (key, mut leader) in leaders {
            match values.remove(&key) {
                Some(value) => found.push((key, leader.commit_value(value, Found::Nowhere).into_value())),
                None => absent.push(leader),
            }
        }
        // It may be the row of an absent key, in a source that ignores case.
        let has_unasked = !values.is_empty();
        if has_unasked && options.caches_absence && !absent.is_empty() {
            claims[0].report_obstacle(
                Obstacle::UnaskedKey,
                &format_args!("it has returned {} of them", values.len()),
            );
        }
        for (key, value) in values.into_iter().filter(|_| stores_extras) {
            if let Err(error) = store_extra(key, value, read_stamp) {
                claims[0].report_obstacle(Obstacle::NotStored, &error);
            }
        }
        // After the other keys are stored: an absent key refuses all fills of its shard that began earlier.
        for leader in absent {
            leader.commit_absence(options.caches_absence && !has_unasked);
        }
        Ok(found)
    }
}
