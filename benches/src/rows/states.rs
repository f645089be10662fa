//! A recursion with more states than its cache has entries, and the memory of a function's own size.

use std::cell::Cell;
use std::time::Instant;

use hydracache::{HydraCache, Runtime};

use crate::allocator::Watch;
use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, short, whole};
use crate::rounds::Effort;
use crate::table::Section;

/// Called with the last state, before the outermost call returns.
type AtEnd<'a> = Option<&'a dyn Fn()>;

type Recursion = fn(u32, u32, AtEnd<'_>) -> u64;

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A recursion beyond the capacity");
    section
        .note("The paths through a grid, in a cache of 10,000 entries. Times are the least of three runs.");
    section.table(&["states", "bytes each", "with `independent`", "ns each", "× `independent`"]);
    let sides: &[u32] = if effort.quick { &[316] } else { &[316, 1_000] };
    for &side in sides {
        let [bytes, bytes_alone] = [plain, independent].map(|paths| bytes_per_state(paths, side));
        let (mut nanos, mut nanos_alone) = (f64::MAX, f64::MAX);
        for _ in 0..3 {
            nanos = nanos.min(nanos_per_state(plain, side));
            nanos_alone = nanos_alone.min(nanos_per_state(independent, side));
        }
        let (states, ratio) = (whole(states(side)), nanos / nanos_alone);
        section.line(vec![states, short(bytes), short(bytes_alone), short(nanos), short(ratio)]);
    }
    let more = bytes_of(|| _ = sized(0)) - bytes_of(|| _ = without_size(0));
    section.note(format!(
        "With its first entry, a function with `max_capacity` takes {} bytes more than one without.",
        short(more)
    ));
    section
}

fn runtime() -> Runtime {
    runtime_with(HydraCache::local().build()).build().expect("it has all named caches")
}

fn states(side: u32) -> u64 {
    u64::from(side).pow(2)
}

fn run(paths: Recursion, side: u32, at_end: AtEnd<'_>) {
    paths(side - 1, side - 1, at_end);
    let loads = Runtime::current().default_cache().stats().loads;
    // No path needs the corner of the grid.
    assert_eq!(loads, states(side) - 1, "each state is loaded once");
}

fn bytes_per_state(paths: Recursion, side: u32) -> f64 {
    runtime().sync_scope(|| {
        let watch = Watch::start();
        let (before, at_end) = (watch.live_bytes(), Cell::new(0));
        run(paths, side, Some(&|| at_end.set(watch.live_bytes())));
        as_f64((at_end.get() - before).max(0).cast_unsigned()) / as_f64(states(side))
    })
}

fn nanos_per_state(paths: Recursion, side: u32) -> f64 {
    runtime().sync_scope(|| {
        let began = Instant::now();
        run(paths, side, None);
        began.elapsed().as_secs_f64() * 1e9 / as_f64(states(side))
    })
}

/// What a call adds to the heap in a new runtime. An earlier call takes what a process needs only once.
fn bytes_of(call: fn()) -> f64 {
    runtime().sync_scope(call);
    runtime().sync_scope(|| {
        let watch = Watch::start();
        let before = watch.live_bytes();
        call();
        as_f64((watch.live_bytes() - before).max(0).cast_unsigned())
    })
}

fn step(paths: Recursion, x: u32, y: u32, at_end: AtEnd<'_>) -> u64 {
    let count = if x == 0 || y == 0 { 1 } else { paths(x - 1, y, None).wrapping_add(paths(x, y - 1, None)) };
    if let Some(at_end) = at_end {
        at_end();
    }
    count
}

#[hydracache::cached(crate = ::hydracache, skip(at_end))]
fn plain(x: u32, y: u32, at_end: AtEnd<'_>) -> u64 {
    step(plain, x, y, at_end)
}

#[hydracache::cached(crate = ::hydracache, skip(at_end), independent)]
fn independent(x: u32, y: u32, at_end: AtEnd<'_>) -> u64 {
    step(independent, x, y, at_end)
}

#[hydracache::cached(crate = ::hydracache, max_capacity = 1_000)]
fn sized(id: u64) -> u64 {
    id
}

#[hydracache::cached(crate = ::hydracache)]
fn without_size(id: u64) -> u64 {
    id
}
