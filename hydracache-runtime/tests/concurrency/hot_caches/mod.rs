//! The thread-local cache: it answers like the store, and nothing in it outlives an invalidation.
//!
//! The store of these tests evicts on request. After that, only the thread-local cache can answer.

#[cfg(feature = "test-util")]
mod behaviour;
mod kept;
mod nested;
mod writes;

use futures_util::FutureExt;
use hydracache_runtime::{HydraCache, LocalBuilder};

use crate::support::forgetful::Forgetful;
use crate::support::function::Function;
use crate::support::source::Row;

/// The row that is cached in each test.
const ROW: Row = Row { key: 1, version: 0 };

/// A function and its store. The thread-local cache has the entry of [`ROW`].
struct Scene {
    function: Function,
    store: Forgetful,
}

impl Scene {
    fn new(settings: impl FnOnce(LocalBuilder) -> LocalBuilder) -> Self {
        let store = Forgetful::default();
        let cache = settings(HydraCache::local()).store(store.clone()).build();
        let scene = Self { function: Function::new(cache), store };
        scene.load(ROW);
        // The first hit fills the thread-local cache.
        assert_eq!(scene.function.get(1), Some(ROW));
        scene
    }

    /// Calls the function with a loader that returns `row`.
    fn load(&self, row: Row) -> Row {
        let call = self.function.call(1, || async move { row });
        call.now_or_never().expect("the loader does not wait")
    }

    /// What this thread gets although the store has no entries.
    fn get_without_store(&self) -> Option<Row> {
        self.store.forget();
        self.function.get(1)
    }
}
