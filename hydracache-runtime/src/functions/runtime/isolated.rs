//! Runtimes for tests.

use std::future::Future;

use super::{Runtime, RuntimeBuilder};
use crate::cache::HydraCache;
use crate::functions::call_site::CacheChoice;
use crate::functions::submitted;
use crate::functions::test_failure::TestFailure;

impl Runtime {
    /// A runtime for one test: an empty local cache for each name that the annotated functions of the program
    /// use.
    ///
    /// Use it with [`scope`](Self::scope) or [`sync_scope`](Self::sync_scope). `#[hydracache::test]` does
    /// that for a whole test.
    ///
    /// # Panics
    ///
    /// If the annotated functions have problems. The message lists them.
    #[track_caller]
    pub fn isolated() -> Self {
        let mut names: Vec<&str> = submitted::functions()
            .iter()
            .filter_map(|site| if let CacheChoice::Named(name) = site.cache() { Some(name) } else { None })
            .collect();
        names.sort_unstable();
        names.dedup();
        let named = |builder: RuntimeBuilder, name: &str| builder.named(name, HydraCache::local().name(name));
        match names.into_iter().fold(Self::builder(), named).build() {
            Ok(runtime) => runtime,
            Err(problems) => panic!("{problems}"),
        }
    }

    /// Runs a test on one thread. Every task that it spawns uses this runtime as well.
    pub(crate) fn run_test<F: Future>(&self, test: F) -> F::Output {
        let (scope, failure) = (self.task_scope(), TestFailure::default());
        let of_threads = (scope.clone(), failure.clone());
        let tokio = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .on_thread_start(move || {
                crate::engine::Frame::EMPTY.in_scope(of_threads.0.clone()).enter_thread();
                of_threads.1.enter_thread();
            })
            .build()
            .expect("a runtime with one thread needs no resources that could be missing");
        failure.enter_thread();
        let output = scope.enter(|| tokio.block_on(test));
        failure.finish();
        output
    }
}
