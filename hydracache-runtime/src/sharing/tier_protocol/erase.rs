//! Removes invalidated values from the tier, so that they do not stay readable there until they expire.
//!
//! No result depends on it, so it runs in the background, after the tier has accepted the invalidation. A
//! record is read first, and its markers second. If they differ, that very record is invalid for good, and is
//! removed by its token. So markers, load locks and newer values stay.
//!
//! | after an invalidation of | the candidates are |
//! |---|---|
//! | a key | its names for each listed type, build and query |
//! | a prefix, the cache, or a namespace by `clear` | found by a scan |
//! | a namespace by any other write, such as `all(..)` | not searched: each such write would scan the server |
//! | a tag | unknown: there is no index from tags to keys |
//!
//! Each further recent build, up to 16, adds one command to the invalidation of a key.

use std::collections::{BTreeSet, HashMap};
use std::mem;
use std::sync::Once;
use std::time::Duration;

use futures_util::future::try_join_all;

use super::client::TierClient;
use super::types::TypeList;
use super::value_names::ValueNames;
use crate::base::error::{CacheResult, Error};
use crate::base::fault_injection::{PlantedBug, planted};
use crate::base::secrets::masked;
use crate::base::sync::{Arc, PlainMutex};
use crate::base::time::clock::Tick;
use crate::base::time::sleep::{first_of, system_sleep};
use crate::invalidation::CacheInvalidation;
use crate::sharing::tier_storage::{Names, Record, StoredValues, Token, Types};

/// The first markers of a record are within this many bytes, unless over 400 functions have made its value.
const BEGINNING: usize = 8 << 10;

/// The names in one request. Other calls share the connection, and wait meanwhile.
const AT_ONCE: usize = 128;

/// Further keys are not erased, so that an outage cannot fill the memory.
const MOST_WAITING: usize = 100_000;

/// A scan reads all names of the server. So the next one waits this many times as long as the last has taken.
const REST_PER_SCAN: u32 = 4;

/// The limit for one step. It is far above a usual `tier_timeout`, because no caller waits.
const TIMEOUT: Duration = Duration::from_secs(5);

/// What waits to be erased. A long scan does not delay keys.
pub(in crate::sharing) struct Erasures {
    client: Arc<TierClient>,
    types: Arc<TypeList>,
    value_names: Arc<ValueNames>,
    keys: Lane,
    /// By the changed markers of functions or of the cache.
    scans: Lane,
    warning: Once,
}

/// Work of which one batch runs at a time, while the next one grows.
#[derive(Default)]
struct Lane {
    waiting: PlainMutex<BTreeSet<String>>,
    /// Held by the running batch. It has the time before which the next one must not begin.
    turn: tokio::sync::Mutex<Option<Tick>>,
}

impl Lane {
    /// Returns whether these begin a new batch, which needs a task.
    fn add(&self, more: impl Iterator<Item = String>) -> bool {
        let mut waiting = self.waiting.lock();
        let before = waiting.len();
        waiting.extend(more.take(MOST_WAITING - before));
        before == 0 && !waiting.is_empty()
    }
}

/// What an invalidation lets the cache erase.
#[derive(Default)]
pub(in crate::sharing) struct Erasable {
    keys: Vec<String>,
    /// The markers of functions or of the cache.
    groups: Vec<String>,
}

impl Erasures {
    pub(super) fn new(client: Arc<TierClient>, types: Arc<TypeList>, value_names: Arc<ValueNames>) -> Self {
        Self {
            client,
            types,
            value_names,
            keys: Lane::default(),
            scans: Lane::default(),
            warning: Once::new(),
        }
    }

    /// Nothing, if the tier cannot find its values.
    pub(in crate::sharing) fn erasable(&self, write: &CacheInvalidation) -> Erasable {
        let mut erasable = Erasable::default();
        if self.client.config.tier.stored_values().is_none() {
            return erasable;
        }
        for one in write.each() {
            match one {
                CacheInvalidation::Key(key) if self.client.names.may_have_value(key) => {
                    erasable.keys.push(key.clone());
                }
                CacheInvalidation::Prefix(_) | CacheInvalidation::Flush => {
                    erasable.groups.extend(self.client.names.of_invalidation(one));
                }
                _ => {}
            }
        }
        erasable
    }

    /// Erases the values of namespaces that were cleared, see [`erase_later`](Self::erase_later).
    pub(in crate::sharing) fn erase_cleared(self: &Arc<Self>, cleared: &[CacheInvalidation]) {
        if self.client.config.tier.stored_values().is_none() {
            return;
        }
        let namespaces = cleared.iter().filter(|one| matches!(one, CacheInvalidation::Namespace(_)));
        let groups = namespaces.flat_map(|namespace| self.client.names.of_invalidation(namespace)).collect();
        self.erase_later(Erasable { keys: Vec::new(), groups });
    }

    /// Erases in the background. Call it after the invalidation was queued, and before its caller can
    /// `drain`.
    pub(in crate::sharing) fn erase_later(self: &Arc<Self>, Erasable { keys, groups }: Erasable) {
        if self.keys.add(keys.into_iter()) {
            let erasures = Arc::clone(self);
            self.client.erase_in_background(async move {
                let _turn = erasures.keys.turn.lock().await;
                let keys = erasures.take_batch(&erasures.keys).await;
                if let Err(error) = erasures.erase_keys(&keys).await {
                    tracing::debug!(error = %masked(&error), "invalidated values stay in the second tier");
                }
            });
        }
        if self.scans.add(groups.into_iter()) {
            self.client.erase_in_background(Arc::clone(self).scan_in_turn());
        }
    }

    /// Takes what waits, and returns it when the tier has accepted all its invalidations.
    async fn take_batch(&self, lane: &Lane) -> BTreeSet<String> {
        let batch = mem::take(&mut *lane.waiting.lock());
        self.client.wait_for_invalidations().await;
        batch
    }

    async fn erase_keys(&self, keys: &BTreeSet<String>) -> CacheResult<()> {
        // The list is read for each batch, because another process may just have added a type or a build.
        let listed =
            in_time(self.client.config.tier.read(Some(&self.client.names.types()), &[])).await?.value;
        let types = self.types.with_own_types(listed.map_or_default(|(stored, _)| Types::read(&stored)));
        let mut names = Vec::new();
        for key in keys {
            names.append(&mut self.value_names.in_all_builds(&types, key));
            if names.len() >= AT_ONCE {
                self.erase_invalid(&mem::take(&mut names), Names::FIRST_MARKERS).await?;
            }
        }
        self.erase_invalid(&names, Names::FIRST_MARKERS).await
    }

    async fn scan_in_turn(self: Arc<Self>) {
        let mut not_before = self.scans.turn.lock().await;
        if let Some(not_before) = *not_before {
            system_sleep(not_before.since(self.client.now())).await;
        }
        let changed = self.take_batch(&self.scans).await;
        let began = self.client.now();
        match self.scan(&changed).await {
            Ok(()) => {
                let now = self.client.now();
                *not_before = Some(now.plus(now.nanos_since(began) * u64::from(REST_PER_SCAN)));
            }
            Err(error) => self.warning.call_once(|| {
                tracing::warn!(
                    error = %masked(&error),
                    "after a `flush` or a `clear`, the invalidated values stay in the second tier until they expire. \
                     Further cases are not logged"
                );
            }),
        }
    }

    /// Erases the values that depend on one of the `changed` markers.
    async fn scan(&self, changed: &BTreeSet<String>) -> CacheResult<()> {
        let is_flush = changed.contains(&self.client.names.all());
        let prefix = self.client.names.start_of_values();
        let mut cursor = 0;
        loop {
            let (mut names, next) = in_time(self.stored_values().scan(&prefix, cursor)).await?;
            names.retain(|name| {
                is_flush
                    || self
                        .client
                        .names
                        .namespace_of_value(name)
                        .is_some_and(|marker| changed.contains(&marker))
            });
            // The marker of each key is left out, or the server would track all of them from now on.
            self.erase_invalid(&names, Names::FIRST_MARKERS - 1).await?;
            if next == 0 {
                return Ok(());
            }
            cursor = next;
        }
    }

    /// Removes each of these records if one of its first `count` markers has changed.
    async fn erase_invalid(&self, names: &[String], count: usize) -> CacheResult<()> {
        for names in names.chunks(AT_ONCE) {
            let beginnings = in_time(self.stored_values().beginnings(names, BEGINNING)).await?;
            let markers_of = |beginning| Record::first_markers(beginning).take(count);
            let wanted: BTreeSet<_> = beginnings.iter().flat_map(markers_of).map(|(name, _)| name).collect();
            if wanted.is_empty() {
                continue;
            }
            let wanted = Vec::from_iter(wanted);
            let read = in_time(self.client.config.tier.read(None, &wanted)).await?;
            let current: HashMap<_, _> = wanted.into_iter().zip(read.markers).collect();
            let mut invalid = Vec::new();
            for (name, beginning) in names.iter().zip(&beginnings) {
                let is_invalid =
                    markers_of(beginning).any(|(marker, seen)| current.get(&marker) != Some(&Some(seen)));
                if is_invalid || planted(PlantedBug::ErasureTakesNewerValue) {
                    invalid.push((name, Token::of(beginning)));
                }
            }
            let mut removals = Vec::new();
            for (name, token) in &invalid {
                removals.push(self.client.config.tier.replace(name, token.as_bytes(), None));
            }
            in_time(try_join_all(removals)).await?;
        }
        Ok(())
    }

    fn stored_values(&self) -> &dyn StoredValues {
        self.client.config.tier.stored_values().expect("nothing is erasable without them")
    }
}

/// A call that the circuit breaker does not count, because its failure must not keep loads from the tier.
async fn in_time<T>(call: impl Future<Output = CacheResult<T>>) -> CacheResult<T> {
    let answer = first_of(call, system_sleep(TIMEOUT)).await;
    answer
        .unwrap_or_else(|| Err(Error::Backend(format!("the second tier did not answer within {TIMEOUT:?}"))))
}
