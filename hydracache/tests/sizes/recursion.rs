//! A recursion keeps its states until its outermost call returns.

use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use futures_util::FutureExt as _;
use hydracache::{HydraCache, Runtime, cached};

use super::{cache, entries, runtime};
use crate::EVICTIONS;

fn small() -> Runtime {
    runtime(HydraCache::local().max_capacity(8))
}

/// The states that were loaded.
type Grid = Mutex<HashSet<(u32, u32)>>;

#[cached(skip(grid))]
fn walk(grid: &Grid, x: u32, y: u32) -> u64 {
    assert!(grid.lock().unwrap().insert((x, y)), "{x}, {y} is loaded twice");
    let before = [x.checked_sub(1).map(|x| (x, y)), y.checked_sub(1).map(|y| (x, y))];
    before.into_iter().flatten().map(|(x, y)| walk(grid, x, y)).min().map_or(0, |steps| steps + 1)
}

#[test]
fn each_state_is_loaded_once_and_then_the_capacity_holds() {
    for eviction in EVICTIONS {
        runtime(HydraCache::local().eviction(eviction).max_capacity(32)).sync_scope(|| {
            assert_eq!(walk(&Grid::default(), 5, 99), 104);
            let readable = (0..600).filter(|n| walk::peek(n / 100, n % 100).is_some()).count();
            assert!(readable <= 32 && entries() <= 32, "{eviction:?}: {readable}");
            assert_eq!((walk::stats().loads, walk::stats().not_stored), (600, 0));
        });
    }
}

#[test]
fn the_result_of_a_large_recursion_is_stored_and_ends_with_any_state() {
    #[cached]
    fn count(node: u32) -> u32 {
        if node >= 4_096 { 1 } else { count(2 * node) + count(2 * node + 1) }
    }
    runtime(HydraCache::local()).sync_scope(|| {
        assert_eq!((count(1), count::peek(1)), (4_096, Some(4_096)));
        count::put(8_191, 2).fire();
        assert_eq!((count::peek(4_095), count::peek(4_094), count::peek(2_048)), (None, None, Some(2)));
        assert_eq!(count(1), 4_097);
    });
}

#[test]
fn functions_that_call_each_other_keep_their_states() {
    #[cached]
    fn mine(left: u32) -> u32 {
        assert!(mine::stats().loads <= 41, "a state is loaded twice");
        (0..left).map(theirs).max().unwrap_or(0)
    }
    #[cached]
    fn theirs(left: u32) -> u32 {
        (0..left).map(mine).max().unwrap_or(0) + 1
    }
    small().sync_scope(|| assert_eq!(mine(40), 20));
}

#[test]
fn an_invalidation_reaches_a_state_that_was_evicted() {
    #[cached(independent, key = "{n}", tags = ["step:{n}"], skip(source, change))]
    fn step(n: u64, source: &AtomicU64, change: fn()) -> u64 {
        if n > 0 {
            return source.load(SeqCst);
        }
        (1..100).for_each(|n| _ = step(n, source, change));
        source.store(1, SeqCst);
        assert_eq!(step(50, source, change), 0, "the state is kept");
        let runtime = Runtime::current();
        std::thread::spawn(move || runtime.sync_scope(change)).join().unwrap();
        (100..200).for_each(|n| _ = step(n, source, change));
        step(50, source, change)
    }
    let changes: [fn(); 7] = [
        || step::invalidate(50).fire(),
        || step::expire(50).fire(),
        || step::put(50, 1).fire(),
        || step::clear().fire(),
        || cache().invalidate_tag("step:50").fire(),
        || cache().invalidate_prefix(step::key(50)).fire(),
        || cache().flush().fire(),
    ];
    assert_eq!(changes.map(|change| small().sync_scope(|| step(0, &AtomicU64::new(0), change))), [1; 7]);
}

#[test]
fn a_recursion_that_returns_panics_or_is_dropped_frees_its_states() {
    #[cached(memory_only, weight = |_| 1, skip(alive, end), adopt = false)]
    async fn part(n: u32, alive: &Arc<()>, end: &str) -> Arc<()> {
        if n == 0 {
            for n in 1..=100 {
                Box::pin(part(n, alive, end)).await;
            }
            assert_ne!(end, "panics");
            if end == "hangs" {
                std::future::pending::<()>().await;
            }
        }
        alive.clone()
    }
    for end in ["returns", "panics", "hangs"] {
        let (runtime, alive) = (small(), Arc::new(()));
        drop(std::panic::AssertUnwindSafe(runtime.scope(part(0, &alive, end))).catch_unwind().now_or_never());
        assert_eq!(Arc::strong_count(&alive), 1 + 8, "{end}");
    }
}

#[test]
fn beyond_its_memory_a_recursion_drops_old_states_and_reports_that_once() {
    /// Each state seems to have a copy of `text`, and is needed twice.
    #[cached(skip(text))]
    fn copies(n: u32, text: &Arc<str>) -> (usize, Arc<str>) {
        (1..if n == 0 { 1_000 } else { 0 }).for_each(|n| _ = (copies(n, text), copies(n, text)));
        (Arc::strong_count(text), text.clone())
    }
    for (cache, most) in
        [(HydraCache::local().max_capacity(8), 256 + 20), (HydraCache::local().max_bytes(80 << 20), 30)]
    {
        runtime(cache).sync_scope(|| {
            let (alive, _) = copies(0, &"x".repeat(4 << 20).into());
            assert!((most / 2..=most).contains(&alive), "{alive} states");
            assert_eq!(copies::stats().not_stored, 1);
        });
    }
}

#[test]
fn states_that_share_their_parts_are_not_measured_in_full() {
    #[derive(serde::Serialize, serde::Deserialize)]
    struct Tree(Vec<Arc<Self>>);
    #[cached]
    fn tree(height: u32) -> Arc<Tree> {
        Arc::new(Tree(if height == 0 { Vec::new() } else { vec![tree(height - 1), tree(height - 1)] }))
    }
    small().sync_scope(|| assert_eq!((tree(200).0.len(), tree::stats().loads), (2, 201)));
}

#[test]
fn states_that_cannot_be_weighed_are_kept_too() {
    #[derive(Clone)]
    struct Plain(u64);
    #[cached]
    fn fibonacci(n: u64) -> Plain {
        assert!(fibonacci::stats().loads < 200, "states are loaded again and again");
        Plain(if n < 2 { n } else { fibonacci(n - 1).0 + fibonacci(n - 2).0 })
    }
    runtime(HydraCache::local().max_bytes(1 << 20)).sync_scope(|| {
        assert_eq!((fibonacci(80).0, entries()), (23_416_728_348_467_685, 0));
    });
}

#[test]
fn exact_dependencies_do_not_use_up_a_limit_in_bytes() {
    #[cached(max_bytes = "12MiB", skip(grid))]
    fn best(grid: &Grid, items: u32, room: u32) -> u32 {
        assert!(grid.lock().unwrap().insert((items, room)), "{items}, {room} is loaded twice");
        let Some(rest) = items.checked_sub(1) else { return 0 };
        let with = room.checked_sub(1 + items * 7_919 % 61).map_or(0, |room| best(grid, rest, room) + 1);
        best(grid, rest, room).max(with)
    }
    small().sync_scope(|| assert!(best(&Grid::default(), 40, 300) > 0 && best::stats().loads > 9_000));
}

#[test]
fn large_states_that_are_never_needed_twice_take_about_the_capacity() {
    #[derive(Clone)]
    struct WithoutSerde(usize, #[expect(dead_code, reason = "it is counted")] Arc<str>);
    #[cached(skip(pixels))]
    fn tile(id: u32, pixels: &Arc<str>) -> WithoutSerde {
        let parts = (2 * id..2 * id + 2).filter(|part| *part < 2_048).map(|part| tile(part, pixels).0);
        WithoutSerde(parts.max().unwrap_or(Arc::strong_count(pixels)), pixels.clone())
    }
    #[cached(skip(pixels))]
    fn weighed(id: u32, pixels: &Arc<str>) -> (usize, Arc<str>) {
        let parts = (2 * id..2 * id + 2).filter(|part| *part < 2_048).map(|part| weighed(part, pixels).0);
        (parts.max().unwrap_or(Arc::strong_count(pixels)), pixels.clone())
    }
    let pixels = || Arc::from("x".repeat(1 << 20));
    let hundred = || runtime(HydraCache::local().max_capacity(100));
    let most_alive = [
        hundred().sync_scope(|| tile(1, &pixels()).0),
        hundred().sync_scope(|| weighed(1, &pixels()).0),
        runtime(HydraCache::local().max_bytes(100 << 20)).sync_scope(|| tile(1, &pixels()).0),
    ];
    assert!(most_alive.iter().all(|most| *most <= 130), "{most_alive:?}");
}

#[test]
fn large_states_are_kept_once_one_is_needed_twice() {
    #[derive(Clone)]
    struct Path(Vec<u8>);
    #[cached]
    fn path(x: u32, y: u32) -> Path {
        assert!(path::stats().loads < 10_000, "states are loaded again and again");
        let before = [x.checked_sub(1).map(|x| (x, y)), y.checked_sub(1).map(|y| (x, y))];
        let longest = before.into_iter().flatten().map(|(x, y)| path(x, y).0.len() + 1).max();
        Path(vec![0; longest.unwrap_or(0)])
    }
    // The second table has rows that are longer than the cache, so its first row is lost.
    for (rows, columns, most_loads) in [(150, 20, 3_000), (20, 150, 3_150)] {
        runtime(HydraCache::local().max_capacity(100)).sync_scope(|| {
            assert_eq!(path(rows - 1, columns - 1).0.len(), 168);
            assert!(path::stats().loads <= most_loads, "{} loads", path::stats().loads);
        });
    }
}
