//! The thread-local cache: it answers like the store, and nothing in it outlives an invalidation.

#[cfg(feature = "test-util")]
mod behaviour;
mod kept;
mod nested;
mod writes;

use futures_util::FutureExt;
use hydracache_runtime::{HydraCache, LocalBuilder};

use crate::support::function::Function;
use crate::support::source::Row;

/// The row that is cached in each test.
const ROW: Row = Row { key: 1, version: 0 };

/// A function whose entry of [`ROW`] is in the thread-local cache.
struct Scene {
    function: Function,
}

impl Scene {
    fn new(settings: impl FnOnce(LocalBuilder) -> LocalBuilder) -> Self {
        let scene = Self { function: Function::new(settings(HydraCache::local()).build()) };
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

    /// What this thread gets without asking the store.
    fn get_without_store(&self) -> Option<Row> {
        self.function.get_thread_local(1)
    }
}
