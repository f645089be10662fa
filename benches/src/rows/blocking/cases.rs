//! The lines of the table: which calls each one makes, and how they are timed.

use std::hint::black_box;
use std::sync::Barrier;
use std::thread;
use std::time::Instant;

use super::libraries::{LOADS, Library, Query};
use crate::number::{as_f64, nanos};

/// The timed calls of a sample of hits.
const HITS: usize = 200_000;

/// The side of the grid in the recursion.
const SIDE: u32 = 300;

pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) run: fn(&Library) -> Sample,
}

pub(super) struct Sample {
    /// The time of one operation.
    pub(super) nanos: f64,
    pub(super) operations: u64,
    /// The sum of the results.
    pub(super) checksum: u64,
}

pub(super) const CASES: [Case; 12] = [
    Case { name: "a hit with a number", run: |of| hits(&numbers(1_000), |&key| (of.number)(key)) },
    Case { name: "a hit with a string", run: |of| hits(&strings(1_000), |key| (of.string)(key)) },
    Case { name: "a hit with a struct of five fields", run: |of| hits(&queries(1_000), of.query) },
    Case { name: "a hit with an `Arc` value", run: |of| hits(&numbers(1_000), |&key| *(of.shared)(key)) },
    Case { name: "a hit among 300,000 entries", run: hits_in_a_large_table },
    Case {
        name: "a hit with a number, 2 threads",
        run: |of| hits_on_threads(2, &numbers(1_000), |&key| (of.number)(key)),
    },
    Case {
        name: "a hit of one string, 2 threads",
        run: |of| hits_on_threads(2, &strings(1), |key| (of.string)(key)),
    },
    Case {
        name: "a hit of one string, 8 threads",
        run: |of| hits_on_threads(8, &strings(1), |key| (of.string)(key)),
    },
    Case { name: "a miss with a number", run: |of| misses(&numbers(10_000), |&key| (of.number)(key)) },
    Case { name: "a miss with a string", run: |of| misses(&strings(10_000), |key| (of.string)(key)) },
    Case {
        name: "a miss that evicts one of 1,024 entries",
        run: |of| misses(&numbers(60_000), |&key| (of.bounded)(key)),
    },
    Case { name: "a state of a recursion", run: recursion },
];

fn hits<K>(keys: &[K], call: impl Fn(&K) -> u64) -> Sample {
    sum(keys.iter(), &call);
    timed_hits(keys, call)
}

fn hits_in_a_large_table(library: &Library) -> Sample {
    let call = |&key: &u64| (library.large)(key);
    let mut keys = numbers(300_000);
    sum(keys.iter(), call);
    // In the order of insertion, a table that keeps its entries in a list would read memory sequentially.
    fastrand::Rng::with_seed(1).shuffle(&mut keys);
    timed_hits(&keys, call)
}

/// The time that a call takes its thread on average, including the wait for a core.
fn hits_on_threads<K: Sync>(threads: usize, keys: &[K], call: impl Fn(&K) -> u64 + Sync) -> Sample {
    let start = Barrier::new(threads);
    let work = || {
        sum(keys.iter(), &call);
        start.wait();
        // More calls than on one thread, so that the threads overlap even if one wakes up late.
        timed(5 * HITS, 0, || sum(keys.iter().cycle().take(5 * HITS), &call))
    };
    thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
        let mut all = work();
        for other in others {
            let other = other.join().expect("its calls are hits");
            all.nanos += other.nanos;
            all.operations += other.operations;
            all.checksum = all.checksum.wrapping_add(other.checksum);
        }
        all.nanos /= as_f64(threads as u64);
        all
    })
}

fn misses<K>(keys: &[K], call: impl Fn(&K) -> u64) -> Sample {
    timed(keys.len(), keys.len(), || sum(keys.iter(), &call))
}

fn recursion(library: &Library) -> Sample {
    // No path needs the corner of the grid.
    let states = (SIDE as usize + 1).pow(2) - 1;
    timed(states, states, || (library.paths)(black_box(SIDE), SIDE))
}

fn timed_hits<K>(keys: &[K], call: impl Fn(&K) -> u64) -> Sample {
    timed(HITS, 0, || sum(keys.iter().cycle().take(HITS), &call))
}

/// Panics unless the bodies run exactly `loads` times.
pub(super) fn timed(operations: usize, loads: usize, work: impl Fn() -> u64) -> Sample {
    LOADS.set(0);
    let start = Instant::now();
    let checksum = measured(&work);
    let elapsed = start.elapsed();
    assert_eq!(LOADS.get(), loads, "the runs of the body");
    let operations = operations as u64;
    Sample { nanos: nanos(elapsed) / as_f64(operations), operations, checksum }
}

/// The function in which valgrind counts.
pub(super) fn measured_function() -> &'static str {
    std::any::type_name_of_val(&measured)
}

#[inline(never)]
fn measured(work: &dyn Fn() -> u64) -> u64 {
    black_box(work())
}

fn sum<'a, K: 'a>(keys: impl Iterator<Item = &'a K>, call: impl Fn(&K) -> u64) -> u64 {
    keys.map(|key| call(black_box(key))).fold(0, u64::wrapping_add)
}

fn numbers(count: usize) -> Vec<u64> {
    let mut random = fastrand::Rng::with_seed(0);
    (0..count).map(|_| random.u64(..1 << 48)).collect()
}

fn strings(count: usize) -> Vec<String> {
    (0..count).map(|number| format!("{number:020}")).collect()
}

fn queries(count: usize) -> Vec<Query> {
    let query = |text| Query { shop: 4, page: 1, is_exact: true, limit: None, text };
    strings(count).into_iter().map(query).collect()
}
