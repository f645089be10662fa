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
        self.note(|all| named(all, ledger, Kind::Key, key).next().is_some()) == Some(true)
    }

    /// Call it before the loader stores a key that it has read. It knows that value, so the write breaks nothing.
    pub(crate) fn rewrite(&self, ledger: &Ledger, key: &str) {
        self.note(|all| {
            for one in named(all, ledger, Kind::Key, key) {
                let rewritten = Dependency::from_now(ledger, Kind::RewrittenKey, key);
                if one.holds() {
                    *one = rewritten;
                }
            }
        });
    }

    /// Call it before the loader invalidates a key or tag. Returns whether to [`renew`](Self::renew) it afterwards.
    ///
    /// The first time, its value is not stored: the next load will read the new one. But a loader that invalidates what
    /// it reads each time would never be stored.
    pub(crate) fn is_own_habit(&self, ledger: &Ledger, kind: Kind, text: &str) -> bool {
        let State { open: Some(all), key, has_invalidated, .. } = &mut *self.0.lock() else { return false };
        let held = named(all, ledger, kind, text).map(|one| one.holds()).min();
        *has_invalidated |= held.is_some();
        held == Some(true) && all.home().ledger.is_habit(*key)
    }

    /// Lets only the changes after `stamp` count.
    pub(crate) fn renew(&self, ledger: &Ledger, kind: Kind, text: &str, stamp: u64) {
        self.note(|all| named(all, ledger, kind, text).for_each(|one| one.stamp = stamp));
    }
}

fn named<'a>(
    all: &'a mut Dependencies,
    ledger: &Ledger,
    kind: Kind,
    text: &str,
) -> impl Iterator<Item = &'a mut Dependency> {
    let cache = all.caches.iter_mut().find(|cache| std::ptr::eq(&raw const *cache.ledger, ledger));
    let is_kind = move |other| other == kind || (kind, other) == (Kind::Key, Kind::RewrittenKey);
    cache
        .into_iter()
        .flat_map(|cache| &mut cache.cells)
        .filter(move |one| is_kind(one.kind) && one.cell.text() == text)
}
