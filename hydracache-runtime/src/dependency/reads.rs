//! [`Reads`]: what a running loader has read so far.

use super::dependencies::Dependencies;
use super::names::Kind;
use super::single::Dependency;
use super::version_table::KeyVersionTable;
use crate::base::sync::{Arc, Mutex};

/// The record of a running loader. It is behind a lock, because the loader may lend it to other tasks.
#[derive(Debug)]
pub(crate) struct Reads(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// `None` after the loader has returned.
    open: Option<Dependencies>,
    sealed: Option<Arc<Dependencies>>,
    /// The keys that a read without a loader has found absent, with the address of their cache.
    absent: foldhash::HashMap<(usize, String), (Arc<KeyVersionTable>, Dependency)>,
    has_written: bool,
}

impl Reads {
    /// For a load in the cache of `home`.
    pub(crate) fn new(home: &Arc<KeyVersionTable>) -> Arc<Self> {
        Arc::new(Self(Mutex::new(State { open: Some(Dependencies::new(home)), ..State::default() })))
    }

    /// Calls `work` with the dependencies so far. Does nothing after the loader has returned.
    #[inline]
    pub(crate) fn track<R>(&self, work: impl FnOnce(&mut Dependencies) -> R) -> Option<R> {
        self.0.lock().open.as_mut().map(work)
    }

    /// Stops the tracking, and returns the dependencies. Later calls return the same ones.
    pub(crate) fn seal(&self) -> Arc<Dependencies> {
        let mut state = self.0.lock();
        if let Some(mut all) = state.open.take() {
            // Absent keys become dependencies only now, because `fills_absent` could still have replaced
            // them.
            for (version_table, one) in std::mem::take(&mut state.absent).into_values() {
                all.of_cache(&version_table).add(one.kind, &one.version, one.stamp);
            }
            for cache in &mut all.caches {
                cache.compact();
                cache.versions.shrink_to_fit();
            }
            state.sealed = Some(Arc::new(all));
        }
        Arc::clone(state.sealed.as_ref().expect("reads are open or sealed"))
    }

    /// Tracks a key that had no value at `stamp`.
    pub(crate) fn record_absent(&self, version_table: &Arc<KeyVersionTable>, key: &str, stamp: u64) {
        let one = Dependency { kind: Kind::Key, version: version_table.version(Kind::Key, key), stamp };
        let State { open: Some(all), absent, .. } = &mut *self.0.lock() else { return };
        all.of_cache(version_table).add_flush(stamp);
        // If the key was found absent before, the earlier stamp stays, which breaks first.
        absent
            .entry((Arc::as_ptr(version_table).addr(), key.to_owned()))
            .or_insert((Arc::clone(version_table), one));
    }

    /// Call it before the loader stores a key. Returns whether it has found that key absent. Then its own
    /// write breaks nothing, because it knows the value (cache-aside).
    pub(crate) fn fills_absent(&self, version_table: &Arc<KeyVersionTable>, key: &str) -> bool {
        let mut state = self.0.lock();
        let Some((_, one)) = state.absent.get_mut(&(Arc::as_ptr(version_table).addr(), key.to_owned()))
        else {
            return false;
        };
        // The new dependency is taken before the old one is checked, so a change in between breaks one of
        // them. A broken one stays.
        let rewritten = Dependency::from_now(version_table, Kind::RewrittenKey, key);
        if one.holds() {
            *one = rewritten;
        }
        true
    }

    pub(crate) fn record_write(&self) {
        self.0.lock().has_written = true;
    }

    /// Whether the loader has changed a cache after its first read.
    pub(crate) fn has_written(&self) -> bool {
        self.0.lock().has_written
    }
}
