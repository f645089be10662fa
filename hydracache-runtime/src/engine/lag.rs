//! Sources that lag, such as read replicas: they show a write up to `lag` after its invalidation.
//!
//! A value is *provisional* if its load began less than `lag` after a change of its key, tags, function,
//! cache or dependencies, unless [`choose_source`] has given its loader the primary.
//!
//! 1. **Each cache remembers when its names last changed**, see `nested/recent_changes.rs`. With a second
//!    tier the markers tell that too, because the tier reports only those that this process has read.
//! 2. **A provisional value ends `lag` after that change.** That is a limit of use and no expiry, so no stale
//!    window follows it. It is in the [`Near`](crate::tier::Near) of the entry, and so passes to outer
//!    entries.
//! 3. **It stays in its process.** The second tier does not get it, and the owner of a key allows no copy.
//! 4. **A waiter takes it only if it has arrived before that end.**

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use super::{Claim, Engine, EntrySpec, frame};
use crate::error::{Error, ErrorKind};
use crate::nested::Kind;
use crate::sync::Arc;
use crate::tag::TagVersions;
use crate::tier::{Marker, SeenMarkers};
use crate::time::clock::{Clock, Tick, nanos};

/// The markers of a second tier live twice as long.
const MAX_LAG: Duration = Duration::from_hours(24);

/// Returns `primary` if the replica may still lack a write that has invalidated this call, and `replica`
/// otherwise.
///
/// Call it in the body of a function with `lag`, or in a loader with
/// [`CacheOptions::lag`](crate::CacheOptions::lag). Then an invalidation is final although the replica lags.
/// Use its result for each read of the load.
///
/// It returns `primary` whenever the cache cannot tell: outside such a load, in a call that bypasses the
/// cache, inside an annotated write, for a `refresh`, during the first `lag` of the process, and while a
/// second tier does not answer. In a bulk call, one such key is enough.
///
/// ```
/// use std::time::Duration;
/// use hydracache_runtime::{CacheOptions, HydraCache, choose_source};
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let (cache, options) = (HydraCache::local().build(), CacheOptions::new().lag(Duration::from_secs(2)));
/// cache.invalidate_key("user:42").await?;
/// let load = || async { choose_source("primary", "replica").to_owned() };
/// assert_eq!(cache.get_or_insert_with("user:42", options, load).await?, "primary");
/// # Ok(())
/// # }
/// ```
pub fn choose_source<T>(primary: T, replica: T) -> T {
    let is_in_write = frame::with_writes(|_| ()).is_some();
    if frame::source_choice().is_some_and(|choice| choice.takes_replica(is_in_write)) {
        replica
    } else {
        primary
    }
}

/// What [`choose_source`] needs to know about one load, and what it has chosen.
#[derive(Debug)]
pub(crate) struct SourceChoice {
    clock: Arc<dyn Clock>,
    /// Until when the replica may lack a change that this process knows of.
    of_changes: AtomicU64,
    /// The same by the markers of the second tier. Unlimited until they are read.
    of_markers: AtomicU64,
    took_primary: AtomicBool,
    took_replica: AtomicBool,
}

impl SourceChoice {
    fn takes_replica(&self, is_in_write: bool) -> bool {
        let is_settled = !is_in_write && self.primary_until() <= Tick::of(&*self.clock);
        if is_settled { &self.took_replica } else { &self.took_primary }.store(true, Ordering::Relaxed);
        is_settled
    }

    fn primary_until(&self) -> Tick {
        self.unsettled_until().max(Tick::from_raw(self.of_markers.load(Ordering::Relaxed)))
    }

    /// Until when the replica may lack a change that this process knows of.
    pub(crate) fn unsettled_until(&self) -> Tick {
        Tick::from_raw(self.of_changes.load(Ordering::Relaxed))
    }

    pub(crate) fn took_primary(&self) -> bool {
        self.took_primary.load(Ordering::Relaxed)
    }

    /// Whether the loader has read nothing that lags.
    pub(crate) fn took_only_primary(&self) -> bool {
        self.took_primary() && !self.took_replica.load(Ordering::Relaxed)
    }

    /// For the choice of a bulk loader, which also loads the key of `other`.
    pub(crate) fn include(&self, other: &Self) {
        self.of_markers.fetch_max(other.primary_until().raw(), Ordering::Relaxed);
    }

    /// For a key of a bulk load, after its loader has returned.
    pub(crate) fn follow(&self, loader: &Self) {
        self.took_primary.store(loader.took_primary(), Ordering::Relaxed);
        self.took_replica.store(loader.took_replica.load(Ordering::Relaxed), Ordering::Relaxed);
    }
}

/// The lag of one load, for markers that are read after it.
#[derive(Debug)]
pub(crate) struct LagWindow {
    clock: Arc<dyn Clock>,
    began: Tick,
    lag: u64,
}

impl LagWindow {
    /// When the source has all changes that these markers may stand for, if that is after the load began. A
    /// marker that was just created may replace one that was changed and then evicted.
    pub(crate) fn end(&self, markers: impl Iterator<Item = Marker>) -> Option<Tick> {
        let age = markers.filter_map(|marker| marker.age()).min()?;
        Some(Tick::of(&*self.clock).plus(self.lag).minus(nanos(age))).filter(|end| *end > self.began)
    }
}

impl Claim {
    /// Prepares [`choose_source`] for a load with a lag. Call it after the load has begun. Its source may
    /// also have changed at `changed`.
    #[cold]
    pub(crate) fn prepare_choice(
        &self,
        tag_versions: &TagVersions,
        changed: Option<Tick>,
        awaits_markers: bool,
    ) {
        let latest =
            self.engine.latest_change(self.key.as_str(), tag_versions).max(changed.unwrap_or_default());
        let _ = self.choice.set(Box::new(Arc::new(SourceChoice {
            clock: Arc::clone(&self.engine.config.clock),
            of_changes: latest.plus(self.settings.lag).raw().into(),
            of_markers: if awaits_markers { Tick::NEVER } else { Tick::ALWAYS }.raw().into(),
            took_primary: AtomicBool::new(false),
            took_replica: AtomicBool::new(false),
        })));
    }

    /// `None` for a load without a lag.
    #[inline]
    pub(crate) fn choice(&self) -> Option<&Arc<SourceChoice>> {
        self.choice.get()
    }

    /// Records the markers before the load. Only a change chooses the primary, or each new key would.
    pub(crate) fn record_markers(&self, seen: Option<&SeenMarkers>) {
        if let Some(((choice, window), seen)) = self.choice().zip(self.lag_window()).zip(seen) {
            let end = window.end(seen.markers().filter(Marker::is_change)).unwrap_or_default();
            choice.of_markers.store(end.raw(), Ordering::Relaxed);
        }
    }

    /// `None` if the load has no lag, or has read only the primary.
    pub(crate) fn lag_window(&self) -> Option<LagWindow> {
        self.choice().filter(|choice| !choice.took_only_primary())?;
        Some(LagWindow {
            clock: Arc::clone(&self.engine.config.clock),
            began: self.read_stamp.at,
            lag: self.settings.lag,
        })
    }

    /// See [`EntrySpec::settled_at`]. `seen` are the markers before the load.
    #[inline]
    pub(crate) fn settled_at(&self, spec: &EntrySpec, seen: Option<&SeenMarkers>) -> Tick {
        let Some((choice, window)) = self.choice().and_then(|choice| Some((choice, self.lag_window()?)))
        else {
            return Tick::ALWAYS;
        };
        let of_own = match seen {
            Some(seen) => window.end(seen.markers()),
            None => self.engine.second_tier().map(|_| window.began.plus(window.lag)),
        };
        let inner =
            spec.dependencies.iter().flat_map(|all| all.all_copies()).filter_map(|near| near.markers.get());
        let of_markers = of_own.max(window.end(inner.flat_map(SeenMarkers::markers))).unwrap_or_default();
        self.engine.settled_at(self.key.as_str(), spec).max(choice.unsettled_until()).max(of_markers)
    }
}

impl Engine {
    /// See [`EntrySpec::settled_at`]. It knows only the changes that have reached this process.
    pub(crate) fn settled_at(&self, key: &str, spec: &EntrySpec) -> Tick {
        if spec.settings.lag == 0 {
            return Tick::ALWAYS;
        }
        let inner = spec.dependencies.as_ref().map(|all| all.latest_change()).unwrap_or_default();
        self.latest_change(key, &spec.tag_versions).max(inner).plus(spec.settings.lag)
    }

    fn latest_change(&self, key: &str, tag_versions: &TagVersions) -> Tick {
        let changes = self.version_table().recent_changes();
        tag_versions
            .tag_names()
            .map(|tag| changes.latest(Kind::Tag, tag))
            .fold(changes.latest(Kind::Key, key), Tick::max)
    }
}

/// Validates a lag.
pub(crate) fn check_lag(lag: Duration) -> Result<Duration, Error> {
    let why = match lag {
        Duration::ZERO => "has no effect; leave it out for a source that shows each write at once",
        _ if lag > MAX_LAG => {
            "is longer than the maximum of 24 hours; use a `ttl` for a source that is so far behind"
        }
        _ => return Ok(lag),
    };
    Err(Error::new(ErrorKind::InvalidTtl, format!("a `lag` of {lag:?} {why}")))
}
