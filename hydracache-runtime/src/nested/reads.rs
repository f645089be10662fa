//! [`Reads`]: what a running loader has read so far, and what its own writes do to that.

use super::dependencies::Dependencies;
use super::ledger::{Kind, Ledger};
use super::of_cache::Dependency;
use crate::sync::{Arc, Mutex};

/// Behind a lock, because a loader may lend it to other tasks.
#[derive(Debug)]
pub(crate) struct Reads(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// `None` after the loader has ended.
    open: Option<Dependencies>,
    sealed: Option<Arc<Dependencies>>,
    /// The hash of the key that is loaded.
    key: u64,
    has_invalidated: bool,
}

impl Reads {
    /// For the load of the key with this hash, in the cache of `home`.
    pub(crate) fn new(home: &Arc<Ledger>, key: u64) -> Arc<Self> {
        Arc::new(Self(Mutex::new(State { open: Some(Dependencies::new(home)), key, ..State::default() })))
    }

    /// Does nothing after the loader has ended.
    #[inline]
    pub(crate) fn note<R>(&self, work: impl FnOnce(&mut Dependencies) -> R) -> Option<R> {
        self.0.lock().open.as_mut().map(work)
    }

    /// Ends the reading. Later calls return the same.
    pub(crate) fn seal(&self) -> Arc<Dependencies> {
        let mut state = self.0.lock();
        if let Some(mut all) = state.open.take() {
            // A local cache that the loader has built and dropped will not change any more.
            all.caches
                .retain(|cache| !cache.ledger.is_closed() || !cache.cells.iter().all(Dependency::holds));
            for cache in &mut all.caches {
                cache.compact();
                cache.cells.shrink_to_fit();
            }
            all.home().ledger.note_habit(state.key, state.has_invalidated);
            state.sealed = Some(Arc::new(all));
        }
        Arc::clone(state.sealed.as_ref().expect("reads are open or sealed"))
    }

    pub(crate) fn has_key(&self, ledger: &Ledger, key: &str) -> bool {
        self.note(|all| of_key(all, ledger, key).next().is_some()) == Some(true)
    }

    /// Call it before the loader stores a key that it has read. It knows that value, so the write breaks
    /// nothing.
    pub(crate) fn rewrite(&self, ledger: &Ledger, key: &str) {
        self.note(|all| {
            for one in of_key(all, ledger, key) {
                let rewritten = Dependency::from_now(ledger, Kind::RewrittenKey, key);
                if one.holds() {
                    *one = rewritten;
                }
            }
        });
    }

    /// Whether nothing that was read of this cache is invalidated.
    pub(crate) fn hold_in(&self, ledger: &Ledger) -> bool {
        self.note(|all| of_cache(all, ledger).all(|one| one.holds())) == Some(true)
    }

    /// Call it after a write of the loader, if everything held before, and the cache had no other write up to
    /// `stamp`.
    ///
    /// The first time that this breaks a dependency, the value is not stored: the next load will read the new
    /// one. But a loader that does so each time would never be stored.
    pub(crate) fn spare_habit(&self, ledger: &Ledger, stamp: u64) {
        let State { open: Some(all), key, has_invalidated, .. } = &mut *self.0.lock() else { return };
        *has_invalidated |= !of_cache(all, ledger).all(|one| one.holds());
        if *has_invalidated && all.home().ledger.is_habit(*key) {
            of_cache(all, ledger).for_each(|one| one.stamp = stamp);
        }
    }
}

fn of_cache<'a>(all: &'a mut Dependencies, ledger: &Ledger) -> impl Iterator<Item = &'a mut Dependency> {
    let cache = all.caches.iter_mut().find(|cache| std::ptr::eq(&raw const *cache.ledger, ledger));
    cache.into_iter().flat_map(|cache| &mut cache.cells)
}

fn of_key<'a>(
    all: &'a mut Dependencies,
    ledger: &Ledger,
    key: &str,
) -> impl Iterator<Item = &'a mut Dependency> {
    of_cache(all, ledger)
        .filter(move |one| matches!(one.kind, Kind::Key | Kind::RewrittenKey) && one.cell.text() == key)
}
