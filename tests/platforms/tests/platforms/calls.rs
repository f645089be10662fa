//! Calls in one process, with the real clock and real threads.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::{Duration, Instant};

use hydracache::{HydraCache, Runtime, cached};
use test_tools::wait::until_blocking;

#[cached(skip(source), tags = ["version:{id}"])]
fn version(source: &AtomicU64, id: u64) -> u64 {
    source.load(SeqCst)
}

#[test]
fn a_value_is_cached_until_its_tag_is_invalidated() {
    Runtime::isolated().sync_scope(|| {
        let source = AtomicU64::new(1);
        assert_eq!([version(&source, 1), version(&source, 2)], [1, 1]);
        source.store(2, SeqCst);
        Runtime::current().default_cache().invalidate_tag("version:1").wait_blocking().unwrap();
        assert_eq!([version(&source, 1), version(&source, 2)], [2, 1]);
    });
}

#[test]
fn a_full_cache_evicts() {
    let runtime = Runtime::builder().cache(HydraCache::local().max_capacity(100)).build().unwrap();
    runtime.sync_scope(|| (0..1_000).for_each(|id| _ = version(&AtomicU64::new(1), id)));
    assert!(runtime.default_cache().stats().evictions >= 900);
}

#[cached(skip(loads), ttl = "300ms")]
async fn short_lived(loads: &AtomicU64) -> u64 {
    loads.fetch_add(1, SeqCst)
}

#[test]
fn a_value_expires_by_the_clock_of_the_system() {
    Runtime::isolated().sync_scope(|| {
        let tokio = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let (loads, started) = (AtomicU64::new(0), Instant::now());
        until_blocking("the value expires", || tokio.block_on(short_lived(&loads)) > 0);
        // The cache may read a coarse clock, which ends a lifetime early, but never late.
        assert!(started.elapsed() > Duration::from_millis(250), "{:?}", started.elapsed());
    });
}

const CALLERS: u64 = 8;

/// On a slow machine a hedged load may start too. Only the first load waits for the other callers.
#[cached(skip(loads))]
fn awaited(loads: &AtomicU64) -> u64 {
    if loads.fetch_add(1, SeqCst) == 0 {
        until_blocking("all callers arrive", || awaited::stats().requests() == CALLERS);
    }
    7
}

#[test]
fn threads_wait_for_a_running_load() {
    let (runtime, loads) = (Runtime::isolated(), AtomicU64::new(0));
    thread::scope(|scope| {
        for _ in 0..CALLERS {
            scope.spawn(|| assert_eq!(runtime.sync_scope(|| awaited(&loads)), 7));
        }
    });
    assert!(runtime.default_cache().stats().joins > 0 && loads.into_inner() <= 2);
}

#[test]
fn no_thread_reads_an_invalidated_value() {
    const LAST: u64 = 1_000;
    let (runtime, source, invalidated) = (Runtime::isolated(), AtomicU64::new(0), AtomicU64::new(0));
    let read = || {
        // A reader that sleeps, as in `until_blocking`, would miss most of the writes.
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            let (oldest, read) = (invalidated.load(SeqCst), version(&source, 1));
            assert!(read >= oldest, "version {read} after the invalidation for version {oldest}");
            if oldest == LAST {
                break;
            }
            assert!(Instant::now() < deadline, "not within a minute: the writer ends");
            thread::yield_now();
        }
    };
    let write = || {
        for next in 1..=LAST {
            source.store(next, SeqCst);
            version::invalidate(1).wait_blocking().unwrap();
            invalidated.store(next, SeqCst);
            // Leaves an entry that the next invalidation must remove.
            version(&source, 1);
        }
    };
    thread::scope(|scope| {
        scope.spawn(|| runtime.sync_scope(read));
        scope.spawn(|| runtime.sync_scope(read));
        runtime.sync_scope(write);
    });
}
