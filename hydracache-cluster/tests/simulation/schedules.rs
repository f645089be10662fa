//! Random simulations: thousands of virtual minutes with faults, each determined by its seed.
//!
//! `HYDRACACHE_SIMULATIONS` is the number of simulations, 500 by default. `HYDRACACHE_SEED` is the first
//! seed, 1 by default. A single simulation prints its trace, so this tells the story of seed 4711:
//!
//! ```sh
//! HYDRACACHE_SIMULATIONS=1 HYDRACACHE_SEED=4711 cargo test -p hydracache-cluster --all-features --test simulation \
//!     random_faults -- --nocapture
//! ```

use std::num::NonZero;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use hydracache_cluster::{PlantedBug, plant};

use crate::chaos;
use crate::world::{Counts, Violation, World};

/// The usual number of simulations, which is enough to find the planted bugs below.
const SIMULATIONS: u64 = 500;

/// The number of lines that a failure prints.
const LAST_LINES: usize = 100;

/// Runs the simulation of a seed. Returns its world and what went wrong. raft reports some errors by a panic.
fn simulate(seed: u64, traced: bool) -> (World, Option<String>) {
    let mut world = chaos::world(seed, traced);
    let result = catch_unwind(AssertUnwindSafe(|| chaos::run(&mut world)));
    let violation = world.violation.as_ref().map(|violation| format!("{violation:?}"));
    let panic = result.err().map(|_| "a panic, see above".to_owned());
    (world, violation.or(panic))
}

fn number(variable: &str, default: u64) -> u64 {
    let parse = |text: String| text.parse().unwrap_or_else(|_| panic!("`{variable}` must be a number"));
    std::env::var(variable).map_or(default, parse)
}

#[test]
fn random_faults_cause_no_stale_read() {
    let (count, first) = (number("HYDRACACHE_SIMULATIONS", SIMULATIONS), number("HYDRACACHE_SEED", 1));
    let started = Instant::now();
    let (next, failures) = (AtomicU64::new(first), Mutex::new(Vec::new()));
    let work = || {
        let mut counts = Counts::default();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= first + count {
                return counts;
            }
            let (world, failure) = simulate(seed, false);
            counts.add(world.counts);
            failures.lock().unwrap().extend(failure.map(|failure| (seed, failure)));
        }
    };
    let threads = thread::available_parallelism().map_or(1, NonZero::get);
    let mut counts = Counts::default();
    thread::scope(|scope| {
        let threads: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        for thread in threads {
            counts.add(thread.join().unwrap());
        }
    });
    println!("{count} simulations from seed {first} in {} s: {counts:?}", started.elapsed().as_secs());
    let mut failures = failures.into_inner().unwrap();
    failures.sort();
    if count == 1 {
        println!("{}", simulate(first, true).0.story());
    }
    if let Some((seed, failure)) = failures.first() {
        let (world, _) = simulate(*seed, true);
        let trace = world.trace.unwrap();
        let last = trace[trace.len().saturating_sub(LAST_LINES)..].join("\n");
        let seeds: Vec<_> = failures.iter().map(|(seed, _)| seed).collect();
        panic!("seed {seed}: {failure}\n{last}\n{} failures, with these seeds: {seeds:?}", failures.len());
    }
    let Counts { hits, from_peers, confirmed, skips, .. } = counts;
    assert!(
        count < SIMULATIONS || [hits, from_peers, confirmed, skips].iter().all(|count| *count > 0),
        "{counts:?}"
    );
}

#[test]
fn a_seed_determines_the_trace() {
    for seed in 1..=30 {
        let trace = || simulate(seed, true).0.story();
        assert!(trace() == trace(), "seed {seed} has two traces");
    }
}

/// Some rules are needed so often that random faults find out soon when they are switched off.
#[test]
fn random_faults_find_planted_bugs() {
    let bugs = [
        PlantedBug::InvalidationsIgnoreLoads,
        PlantedBug::ReadsNeedNoLease,
        PlantedBug::LeaseBeginsWithGrant,
        PlantedBug::FormerLeaderGrants,
        PlantedBug::FinalBeforeHolders,
        PlantedBug::RemovalEndsLeases,
        PlantedBug::NewLeaderDoesNotWait,
        PlantedBug::PeerMayLag,
    ];
    for bug in bugs {
        let _planted = plant(bug);
        let is_stale = |seed| matches!(simulate(seed, false).0.violation, Some(Violation::StaleRead(_)));
        assert!((1..=SIMULATIONS).any(is_stale), "{bug:?} was not found");
    }
}
