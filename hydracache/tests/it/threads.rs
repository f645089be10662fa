//! What calls do to their threads: workers, stacks and memory.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use futures_util::FutureExt as _;
use hydracache::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::runtime::{Builder, Handle};
use tokio::task::{LocalSet, block_in_place};

use crate::support::{isolated_sync, runtime_over};

/// Needs a worker, which drives the timer.
#[cached(wait_timeout = "1h")]
fn settings(tenant: u32) -> u32 {
    block_in_place(|| Handle::current().block_on(tokio::time::sleep(Duration::from_millis(100))));
    tenant
}

#[test]
fn blocking_callers_that_wait_leave_the_workers_to_the_load() {
    for name in ["tokio-rt-worker", "named by the user"] {
        let tokio =
            Builder::new_multi_thread().worker_threads(2).thread_name(name).enable_all().build().unwrap();
        let (caches, (done, results)) = (runtime_over(HydraCache::local().build()), mpsc::channel());
        for done in vec![done; 16] {
            tokio.spawn(caches.scope(async move { done.send(settings(1)) }));
        }
        let results: Result<Vec<_>, _> =
            (0..16).map(|_| results.recv_timeout(Duration::from_secs(30))).collect();
        tokio.shutdown_background();
        assert_eq!(results, Ok(vec![1; 16]), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocking_caller_can_wait_in_a_local_set() {
    let cache = HydraCache::local().build();
    let caches = runtime_over(cache.clone());
    tokio::spawn(caches.scope(async { settings(2) }));
    while cache.stats().loads == 0 {
        tokio::task::yield_now().await;
    }
    let local = LocalSet::new();
    assert_eq!(local.run_until(local.spawn_local(caches.scope(async { settings(2) }))).await.unwrap(), 2);
}

#[cached(when = uses_cache)]
fn depth(levels: u64, uses_cache: bool) -> u64 {
    if levels == 0 { 0 } else { 1 + depth(levels - 1, uses_cache) }
}

#[cached]
async fn async_depth(levels: u64) -> u64 {
    if levels == 0 { 0 } else { 1 + Box::pin(async_depth(levels - 1)).await }
}

#[cached]
fn panics_at_the_bottom(levels: u64) -> u64 {
    panics_at_the_bottom(levels.checked_sub(1).expect("this is the bottom"))
}

#[test]
fn a_memoized_recursion_has_five_thousand_levels_in_two_megabytes() {
    let recurse = || {
        std::panic::catch_unwind(|| panics_at_the_bottom(500)).unwrap_err();
        [depth(5000, true), depth(5000, false), async_depth(5000).now_or_never().unwrap()]
    };
    let thread = thread::Builder::new().stack_size(2 << 20).spawn(move || isolated_sync(recurse));
    assert_eq!(thread.unwrap().join().unwrap(), [5000; 3]);
}

static REPORTS: AtomicUsize = AtomicUsize::new(0);

#[derive(Serialize, Deserialize)]
struct Report(String);

impl Report {
    fn new() -> Self {
        REPORTS.fetch_add(1, Ordering::Relaxed);
        Self("x".repeat(1 << 20))
    }
}

impl Clone for Report {
    fn clone(&self) -> Self {
        Self::new()
    }
}

impl Drop for Report {
    fn drop(&mut self) {
        REPORTS.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cached]
fn report(id: u32) -> Report {
    Report::new()
}

#[test]
fn an_idle_thread_keeps_no_invalidated_value() {
    isolated_sync(|| {
        (0..20).cycle().take(100).for_each(|id| drop(report(id)));
        (0..20).for_each(|id| report::invalidate(id).fire());
        assert_eq!(REPORTS.load(Ordering::Relaxed), 0);
    });
}

/// As `Arc<T>` with the feature `rc` of serde.
#[derive(Serialize, Deserialize)]
struct Shared<T: Serialize + Default> {
    #[serde(serialize_with = "inner", skip_deserializing)]
    value: std::sync::Arc<T>,
}

fn inner<T: Serialize, S: serde::Serializer>(shared: &std::sync::Arc<T>, to: S) -> Result<S::Ok, S::Error> {
    T::serialize(shared, to)
}

impl<T: Serialize + Default> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone() }
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct Counter(Shared<std::sync::Mutex<u32>>);

#[cached]
fn counter() -> Counter {
    Counter(Shared { value: std::sync::Arc::default() })
}

#[test]
fn a_hit_does_not_take_the_lock_of_its_value() {
    isolated_sync(|| {
        let first = counter();
        let _held = first.0.value.lock().unwrap();
        assert!((0..1_000).all(|_| counter().0.value.try_lock().is_err()));
    });
}

static VERSION: AtomicUsize = AtomicUsize::new(0);

#[cached]
fn version() -> usize {
    VERSION.load(Ordering::SeqCst)
}

#[cached]
fn version_page() -> usize {
    version()
}

struct CallsAtExit(Runtime);

impl Drop for CallsAtExit {
    fn drop(&mut self) {
        self.0.sync_scope(version_page);
    }
}

#[test]
fn a_call_in_the_destructor_of_a_thread_local_keeps_its_scope_and_its_dependencies() {
    thread_local!(static AT_EXIT: std::cell::Cell<Option<CallsAtExit>> = const { std::cell::Cell::new(None) });
    isolated_sync(|| {
        let runtime = Runtime::current();
        let work = move || {
            // Before those of the cache, so that it is dropped after them.
            AT_EXIT.set(Some(CallsAtExit(runtime.clone())));
            runtime.sync_scope(version);
        };
        thread::spawn(work).join().unwrap();
        assert_eq!(version_page::stats().loads, 1);
        VERSION.store(1, Ordering::SeqCst);
        version::invalidate().fire();
        assert_eq!(version_page(), 1);
    });
}

/// The address of a local in the innermost call. Each level takes 64 KiB.
#[hydracache::cached]
#[allow(clippy::large_stack_arrays, reason = "it uses up the stack")]
fn stack_address(levels: u8) -> usize {
    let buffer = [0_u8; 64 << 10];
    let here = std::hint::black_box(&buffer).as_ptr().addr();
    if levels == 0 { here } else { stack_address(levels - 1) }
}

#[test]
#[cfg(target_os = "linux")]
fn nested_calls_first_use_a_quarter_of_the_stack_of_their_thread() {
    let used = |levels| isolated_sync(|| stack_address::uncached(0).wrapping_sub(stack_address(levels)));
    let thread = thread::Builder::new().stack_size(64 << 20).spawn(move || [100, 255].map(used));
    let [shallow, deep] = thread.unwrap().join().unwrap();
    assert!(shallow < 16 << 20 && deep > 63 << 20, "{shallow}, {deep}");
}
