//! Shared by the concurrency tests: loaders that pause, a manually expanded annotated function, and the
//! staleness checker.

#![allow(dead_code, reason = "each test binary uses some of the items")]

pub(crate) mod caller;
pub(crate) mod joiner;
pub(crate) mod kept;
#[cfg(feature = "sharing")]
pub(crate) mod lease;
pub(crate) mod stress;
#[cfg(feature = "test-util")]
pub(crate) mod windows;

use std::future::Future;
use std::task::Poll;

use hydracache_runtime::{Eviction, HydraCache};
pub(crate) use test_function as function;
pub(crate) use test_tools::source;
#[allow(unused_imports, reason = "each test binary uses some of the items")]
pub(crate) use test_tools::wait::within;

/// The built-in stores of this build.
pub(crate) const EVICTIONS: [Eviction; if cfg!(feature = "eviction") { 3 } else { 1 }] = cfg_select! {
    feature = "eviction" => [Eviction::Clock, Eviction::S3Fifo, Eviction::TinyLfu],
    _ => [Eviction::Clock],
};

/// A cache that is large enough for every scenario.
pub(crate) fn roomy(eviction: Eviction) -> HydraCache {
    HydraCache::local().max_capacity(10_000).eviction(eviction).build()
}

/// Runs a call that ends in a load cycle. The cache finds a cycle at a depth that grows with the stack of the
/// thread, which takes a debug build many seconds with the default size.
pub(crate) fn on_a_small_stack<T: Send>(call: impl AsyncFnOnce() -> T + Send) -> T {
    let run =
        || tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(call());
    let small = std::thread::Builder::new().stack_size(256 << 10);
    std::thread::scope(|scope| small.spawn_scoped(scope, run).unwrap().join().unwrap())
}

/// Polls a future until it makes no more progress without new events. Returns whether it has completed.
///
/// One poll is not enough for many calls at once: tokio and `join_all` interrupt a task that does much work.
pub(crate) async fn advance<F: Future + Unpin>(future: &mut F) -> Option<F::Output> {
    for _ in 0..10 {
        if let Poll::Ready(output) = futures_util::poll!(&mut *future) {
            return Some(output);
        }
        tokio::task::yield_now().await;
    }
    None
}

/// A small generator of reproducible random numbers.
#[derive(Debug, Clone)]
pub(crate) struct Dice(u64);

impl Dice {
    pub(crate) fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// A number below `sides`.
    pub(crate) fn roll(&mut self, sides: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        (z ^ (z >> 31)) % sides
    }

    /// One of `choices`.
    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        let at = self.roll(choices.len() as u64);
        choices[usize::try_from(at).expect("an index")]
    }
}
