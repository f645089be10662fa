//! Recursions and wide loaders take linear work and bounded memory, also where nothing may be stored.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::SeqCst};

use futures_util::future::join_all;
use hydracache::{HydraCache, cached, invalidates};

use crate::support::{pause, runtime, runtime_with};

#[invalidates(tags = ["graph"])]
fn in_write<T>(read_back: impl FnOnce() -> T) -> T {
    read_back()
}

#[test]
fn a_recursion_in_a_write_keeps_no_more_than_the_cache_would() {
    static PEAK: AtomicUsize = AtomicUsize::new(0);
    /// Each value that is alive holds one reference to `counter`.
    #[cached(memory_only, skip(counter), tags = ["graph"], weight = |_| 100_000)]
    fn revision(counter: &Arc<()>, number: u64) -> Arc<()> {
        let value = if number == 0 { counter.clone() } else { revision(counter, number - 1) };
        PEAK.fetch_max(Arc::strong_count(counter), SeqCst);
        value
    }
    let (runtime, _) = runtime_with(HydraCache::local().max_bytes(80 * 100_000));
    runtime.sync_scope(|| in_write(|| revision(&Arc::new(()), 3_000)));
    assert!(PEAK.load(SeqCst) <= 2 * 80, "{PEAK:?} values, and 80 fit into the cache");
}

#[test]
fn an_independent_recursion_in_a_write_loads_each_key_about_once() {
    #[cached(independent, skip(loads), tags = ["graph"])]
    fn fibonacci(loads: &AtomicU64, number: u64) -> u64 {
        assert!(loads.fetch_add(1, SeqCst) < 2 * 80, "too many loads");
        if number < 2 { number } else { fibonacci(loads, number - 1) + fibonacci(loads, number - 2) }
    }
    let result = runtime().0.sync_scope(|| in_write(|| fibonacci(&AtomicU64::new(0), 80)));
    assert_eq!(result, 23_416_728_348_467_685);
}

#[tokio::test]
async fn a_wide_loader_loads_each_key_once_and_depends_on_all_of_them() {
    const WIDTH: u64 = 5_000;
    #[cached]
    async fn leaf(id: u64) -> u64 {
        pause(1).await;
        id
    }
    #[cached]
    async fn total() -> u64 {
        join_all((0..2 * WIDTH).map(|number| leaf(number / 2))).await.into_iter().sum()
    }
    let (runtime, _) = runtime_with(HydraCache::local().max_capacity(4 * WIDTH));
    let loads = async || (runtime.scope(total()).await, runtime.default_cache().stats().loads);
    let sum = WIDTH * (WIDTH - 1);
    assert_eq!([loads().await, loads().await], [(sum, WIDTH + 1); 2]);
    runtime.sync_scope(|| leaf::invalidate(WIDTH - 1)).await.unwrap();
    assert_eq!(loads().await, (sum, WIDTH + 3));
}
