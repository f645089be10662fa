//! Sources that lag, such as read replicas: they show a write up to `lag` after its invalidation.
//!
//! A value is *provisional* if its load began less than `lag` after a change of its key, tags, function,
//! cache or dependencies, unless [`choose_source`] has given its loader the primary.
//!
//! 1. **Each cache remembers when its names last changed**, see `dependency/recent_changes.rs`. With a second
//!    tier the markers tell that too, because the tier reports only those that this process has read.
//! 2. **A provisional value ends `lag` after the first such change.** That is a limit of use and no expiry,
//!    so no stale window follows it. It is in the [`Near`](crate::lease::Near) of the entry, and so passes to
//!    outer entries.
//! 3. **It stays in its process.** The second tier does not get it, and the owner of a key allows no copy.
//! 4. **A waiter takes it only if it has arrived before that end.**

use std::panic::Location;

use super::context::frame;
use super::{Claim, Engine, EntrySpec, SourceChoice};
use crate::base::sync::Arc;
use crate::base::time::clock::{Clock, Tick, nanos};
use crate::dependency::{Changed, Kind};
use crate::key::tag::EntryTags;
use crate::lease::{Marker, SeenMarkers};
use crate::problem::{ProblemKind, report};

/// Only two changes of a name are known. If both are recent, an earlier one may be missing too, and its lag
/// may be almost over. Such a value is used for one of this many parts of the lag. Not using it at all would
/// send each read of a busy tag to the source.
const PARTS_OF_LAG: u64 = 10;

/// Returns `primary` if the replica may still lack a write that has invalidated this call, and `replica`
/// otherwise.
///
/// Call it in the body of a function with `lag`, or in a loader with
/// [`CacheOptions::lag`](crate::CacheOptions::lag). Then an invalidation is final although the replica lags.
/// Use its result for each read of the load: after it has
/// returned `primary`, the value counts as current.
///
/// It returns `primary` whenever the cache cannot tell: outside such a load, in a call that bypasses the
/// cache, inside an annotated write, for a `refresh`, during the first `lag` of the process, and
/// while a second tier does not answer. In a bulk call, one such key is enough.
///
/// ```
/// # use hydracache_runtime as hydracache;
/// use std::time::Duration;
/// use hydracache::{CacheOptions, HydraCache, choose_source};
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let (cache, options) = (HydraCache::local().build(), CacheOptions::new().lag(Duration::from_secs(2)));
/// cache.invalidate_key("user:42").await?;
/// let load = || async { choose_source("primary", "replica").to_owned() };
/// assert_eq!(cache.get_or_insert_with("user:42", options, load).await?, "primary");
/// # Ok(())
/// # }
/// ```
#[track_caller]
pub fn choose_source<T>(primary: T, replica: T) -> T {
    let Some(choice) = frame::source_choice() else {
        warn_without_lag(Location::caller());
        return primary;
    };
    // A write may be reading its own result back, which the replica cannot have yet.
    let is_in_write = frame::with_writes(|_| ()).is_some();
    if choice.takes_replica(is_in_write) { replica } else { primary }
}

/// Reports a [`choose_source`] inside a load that has no lag. Outside a load, the call is no mistake.
fn warn_without_lag(place: &'static Location<'static>) {
    if let Some(load) = frame::parent()
        && load.options.settings.lag == 0
    {
        report!(
            load.engine.tally.profile(load.counters.as_ref()).problems,
            ProblemKind::SourceWithoutLag,
            load.tags.namespace_name(),
            "`choose_source` at {place} runs inside a load without a `lag`, so it returns the primary"
        );
    }
}

/// The lag of one load.
#[derive(Debug)]
pub(crate) struct Lag {
    clock: Arc<dyn Clock>,
    began: Tick,
    length: u64,
}

impl Lag {
    fn new(engine: &Engine, length: u64, began: Tick) -> Self {
        Self { clock: Arc::clone(&engine.config.clock), began, length }
    }

    /// The end of a value that may lack these changes. `None` if the source had them all when the load began.
    fn end(&self, changes: &mut dyn Iterator<Item = Changed>) -> Option<Tick> {
        changes.filter_map(|changed| self.end_by_name(changed)).min()
    }

    /// As [`end`](Self::end), for the changes of one name.
    fn end_by_name(&self, changed: Changed) -> Option<Tick> {
        if let Some(previous) = changed.previous
            && let Some(end) = self.shown_at(previous)
        {
            // Both known changes are recent, see `PARTS_OF_LAG`.
            let short_end = self.began.plus(self.length.div_ceil(PARTS_OF_LAG));
            return Some(end.min(short_end));
        }
        self.shown_at(changed.latest)
    }

    /// When the source shows a change at the latest. `None` if it did so when the load began.
    fn shown_at(&self, change: Tick) -> Option<Tick> {
        let shown = change.plus(self.length);
        if shown > self.began { Some(shown) } else { None }
    }

    /// As [`end`](Self::end), for the markers of the second tier.
    pub(crate) fn end_by_markers(&self, markers: impl Iterator<Item = Marker>) -> Option<Tick> {
        self.end(&mut markers.filter_map(|marker| self.changes_by(marker)))
    }

    /// The changes that a marker may stand for. Even a marker that was only created counts as one change,
    /// because it may replace one that was changed and then evicted.
    fn changes_by(&self, marker: Marker) -> Option<Changed> {
        let latest = self.time_of(marker)?;
        // A marker tells only its last change. There may have been another one just before.
        let previous = if marker.is_change() { Some(latest) } else { None };
        Some(Changed { latest, previous })
    }

    /// When a marker was made, by the clock of the cache. `None` if it does not tell, or is too old to
    /// matter.
    fn time_of(&self, marker: Marker) -> Option<Tick> {
        let age = nanos(marker.age()?);
        let now = Tick::of(&*self.clock);
        // The lag is added first, because the marker may be older than the start of the clock.
        let shown = now.plus(self.length).minus(age);
        if shown > self.began { Some(now.minus(age)) } else { None }
    }
}

/// A load whose source may lag.
#[derive(Clone, Copy)]
pub(crate) struct LaggingLoad<'a> {
    pub(in crate::engine) claim: &'a Claim,
}

impl LaggingLoad<'_> {
    /// Prepares [`choose_source`] for a load with a lag. Call it after the load has taken its read stamp:
    /// then the load either sees the time of a change here, or is discarded by that change.
    ///
    /// `changed` is a further time at which the source may have changed. `awaits_markers` says that
    /// [`record_markers`](Self::record_markers) will tell what the second tier knows.
    #[cold]
    pub(crate) fn prepare_choice(self, tags: &EntryTags, changed: Option<Tick>, awaits_markers: bool) {
        let changes = changes_of(&self.claim.engine, self.claim.key.as_str(), tags, awaits_markers);
        let latest = changes.map(|one| one.latest).max().max(changed);
        let unsettled_until =
            latest.map_or(Tick::ALWAYS, |latest| latest.plus(self.claim.options.settings.lag));
        let start = self.claim.engine.tracker().version_table().recent_changes().start();
        let of_start = start.map_or(Tick::ALWAYS, |start| start.latest.plus(self.claim.options.settings.lag));
        let choice = SourceChoice::new(
            Arc::clone(&self.claim.engine.config.clock),
            unsettled_until,
            of_start,
            awaits_markers,
        );
        self.claim.set_choice(choice);
    }

    /// Tells [`choose_source`] the markers before the load. Only a marker that an invalidation has made
    /// counts. If created ones counted too, each new key would be read from the primary.
    pub(crate) fn record_markers(self, seen: Option<&SeenMarkers>) {
        let Some(choice) = self.claim.choice() else { return };
        let Some(lag) = self.lag() else { return };
        let Some(seen) = seen else { return };
        let latest = seen.markers().filter(Marker::is_change).filter_map(|marker| lag.time_of(marker)).max();
        choice.record_markers(latest.map_or(Tick::ALWAYS, |latest| latest.plus(lag.length)));
    }

    /// `None` if the load has no lag, or has read only the primary.
    pub(crate) fn lag(self) -> Option<Lag> {
        if self.claim.choice()?.took_only_primary() {
            return None;
        }
        Some(Lag::new(&self.claim.engine, self.claim.options.settings.lag, self.claim.read_stamp.at))
    }

    /// The end of the outcome of the load, if it is provisional. `seen` are the markers before the load.
    pub(crate) fn provisional_until(self, spec: &EntrySpec, seen: Option<&SeenMarkers>) -> Option<Tick> {
        let choice = self.claim.choice()?;
        let lag = self.lag()?;
        let by_own_markers = match seen {
            Some(seen) => lag.end_by_markers(seen.markers()),
            // Without its markers, another process may have changed the key just before the load.
            None if self.claim.engine.uses_second_tier() => Some(lag.began.plus(lag.length)),
            None => None,
        };
        let by_changes =
            end_by_changes(&self.claim.engine, self.claim.key.as_str(), spec, lag.began, seen.is_some());
        let unsettled_until = choice.unsettled_until();
        let by_choice = if unsettled_until > lag.began { Some(unsettled_until) } else { None };
        let inner =
            spec.dependencies.iter().flat_map(|all| all.all_copies()).filter_map(|near| near.markers.get());
        let by_inner_markers = lag.end_by_markers(inner.flat_map(SeenMarkers::markers));
        [by_changes, by_choice, by_own_markers, by_inner_markers].into_iter().flatten().min()
    }
}

/// The end of a value whose source was read after `began`, if it is provisional by the changes that have
/// reached this process.
pub(crate) fn provisional_until(engine: &Engine, key: &str, spec: &EntrySpec, began: Tick) -> Option<Tick> {
    end_by_changes(engine, key, spec, began, false)
}

/// The end of a value by the recorded changes of its key, its tags and its dependencies.
///
/// `has_markers` says that the caller also asks the markers of the second tier, which know the time
/// before this process.
fn end_by_changes(
    engine: &Engine,
    key: &str,
    spec: &EntrySpec,
    began: Tick,
    has_markers: bool,
) -> Option<Tick> {
    if spec.settings.lag == 0 {
        return None;
    }
    let lag = Lag::new(engine, spec.settings.lag, began);
    let inner = spec.dependencies.iter().flat_map(|all| all.changes(has_markers));
    lag.end(&mut changes_of(engine, key, &spec.tags, has_markers).chain(inner))
}

/// When a key and its tags may have changed. Without markers, the start of the recording counts as a
/// change, because nothing is known of the time before it.
fn changes_of(
    engine: &Engine,
    key: &str,
    tags: &EntryTags,
    has_markers: bool,
) -> impl Iterator<Item = Changed> {
    let changes = engine.tracker().version_table().recent_changes();
    let of_tags = tags.names().flat_map(|tag| changes.of(Kind::Tag, tag));
    let start = if has_markers { None } else { changes.start() };
    changes.of(Kind::Key, key).chain(of_tags).chain(start)
}
