//! The workload of Caffeine's `GetPutBenchmark`, and one hot key: the cost of a look-up alone.
//!
//! The values are `bool`, so the peers hold everything in less than 1 MB. Our entries take about 8 MB, which
//! does not fit into the L2 cache.

use std::hint::black_box;
use std::sync::Barrier;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Instant;

use cached::ConcurrentCached as _;
use foyer_memory::{CacheBuilder, S3FifoConfig};
use hydracache::HydraCache;

use crate::contestant::block_on;
use crate::contestants::ours::runtime_with;
use crate::number::{as_f64, nanos, short, whole};
use crate::rounds::{Effort, Figures};
use crate::table::Section;
use crate::zipf;

/// As in Caffeine: the length of the list of keys. A third as many keys can be drawn.
const DRAWS: usize = 32_768;
const CAPACITY: usize = 2 * DRAWS;

/// The calls of the first thread in one round. Other threads go on until it is done.
const CALLS: usize = 4 * DRAWS;

/// Threads look this often whether they are done.
const STEP: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Reads,
    Writes,
}

/// Runs a role for some keys.
type Player = (&'static str, Box<dyn Fn(Role, &mut dyn Iterator<Item = &[u64]>) + Sync>);

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Caffeine's `GetPutBenchmark`, and one hot key");
    section.note(format!(
        "Millions of calls per second, all threads together. The threads loop over {} keys drawn by scrambled Zipf, in a \
         cache of {} that holds them all. Keys are integers, values are `bool`, and there is no TTL and no tag.",
        whole(DRAWS as u64),
        whole(CAPACITY as u64)
    ));
    let cache = HydraCache::local().max_capacity(CAPACITY as u64).build();
    runtime_with(cache).install().expect("this row runs in a process of its own");
    let (players, keys) = (players(), zipf::ids(DRAWS as u64 / 3, 0).take(DRAWS).collect::<Vec<_>>());
    for (_, play) in &players {
        play(Role::Writes, &mut keys.chunks(STEP));
    }
    section.table(&[""].into_iter().chain(players.iter().map(|(name, _)| *name)).collect::<Vec<_>>());
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let hot_key = format!("one hot key on {cores} cores");
    for (name, roles, keys) in [
        ("reads, 1 thread", &[Role::Reads][..], &keys[..]),
        ("reads, 2 threads", &[Role::Reads; 2], &keys),
        ("reads beside a writer", &[Role::Reads, Role::Writes], &keys),
        ("writes beside a reader", &[Role::Writes, Role::Reads], &keys),
        (&hot_key, &vec![Role::Reads; cores], &[keys[0]; STEP]),
    ] {
        let rates = in_turns(&players, roles, keys, effort);
        section
            .line([name.to_owned()].into_iter().chain(rates.iter().map(|one| short(one.median()))).collect());
    }
    section
}

fn in_turns(players: &[Player], roles: &[Role], keys: &[u64], effort: Effort) -> Vec<Figures> {
    let mut all: Vec<_> = players.iter().map(|(name, _)| Figures { name, samples: Vec::new() }).collect();
    for _ in 0..effort.rounds.min(31) {
        for (figures, player) in all.iter_mut().zip(players) {
            figures.samples.push(rate(player, roles, keys));
        }
    }
    all
}

/// Millions of calls per second, of the threads that have the role of the first one.
fn rate((_, play): &Player, roles: &[Role], keys: &[u64]) -> f64 {
    let (start, is_done) = (Barrier::new(roles.len()), AtomicBool::new(false));
    let run = |number: usize| {
        let mut steps = keys.chunks(STEP).cycle().skip(41 * number);
        // Warms up the caches of the CPU, and those of the thread.
        play(Role::Reads, &mut steps.by_ref().take(DRAWS / STEP));
        start.wait();
        let (began, mut calls) = (Instant::now(), 0);
        let mut timed = steps.take_while(|_| {
            let goes_on = if number == 0 { calls < CALLS } else { !is_done.load(Ordering::Relaxed) };
            calls += STEP * usize::from(goes_on);
            goes_on
        });
        play(roles[number], &mut timed);
        is_done.store(true, Ordering::Relaxed);
        if roles[number] == roles[0] { 1e3 * as_f64(calls as u64) / nanos(began.elapsed()) } else { 0.0 }
    };
    thread::scope(|scope| {
        let running: Vec<_> = (0..roles.len()).map(|number| scope.spawn(move || run(number))).collect();
        running.into_iter().map(|thread| thread.join().expect("each read finds its value")).sum()
    })
}

/// The caches hold `true`, so the functions return `false` only after a miss.
#[hydracache::cached(crate = ::hydracache)]
fn flag(id: u64) -> bool {
    id == u64::MAX
}

#[cached::macros::concurrent_cached(max_size = 65536)]
fn peer(id: u64) -> bool {
    id == u64::MAX
}

fn players() -> [Player; 5] {
    let quick = quick_cache::sync::Cache::new(CAPACITY);
    let foyer: foyer_memory::Cache<u64, bool> =
        CacheBuilder::new(CAPACITY).with_eviction_config(S3FifoConfig::default()).build();
    let moka = moka::future::Cache::new(CAPACITY as u64);
    [
        player("HydraCache", (), async |(), id| flag(id), async |(), id| flag::put(id, true).fire()),
        player(
            "quick_cache",
            quick,
            async |cache, id| cache.get(&id) == Some(true),
            async |cache, id| cache.insert(id, true),
        ),
        player("`cached`", (), async |(), id| peer(id), async |(), id| _ = PEER.cache_set(id, true)),
        player(
            "foyer",
            foyer,
            async |cache, id| cache.get(&id).is_some_and(|found| *found.value()),
            async |cache, id| drop(cache.insert(id, true)),
        ),
        player(
            "moka",
            moka,
            async |cache, id| cache.get(&id).await == Some(true),
            async |cache, id| cache.insert(id, true).await,
        ),
    ]
}

fn player<C: Sync + 'static>(
    name: &'static str,
    cache: C,
    get: impl AsyncFn(&C, u64) -> bool + Sync + 'static,
    put: impl AsyncFn(&C, u64) + Sync + 'static,
) -> Player {
    let play = move |role, steps: &mut dyn Iterator<Item = &[u64]>| {
        block_on(async {
            for &id in steps.flatten() {
                match role {
                    Role::Reads => assert!(get(&cache, black_box(id)).await, "{name} has lost a key"),
                    Role::Writes => put(&cache, black_box(id)).await,
                }
            }
        });
    };
    (name, Box::new(play))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_cache_reads_what_it_has_written() {
        crate::contestants::ours::install();
        for (_, play) in players() {
            for role in [Role::Writes, Role::Reads] {
                play(role, &mut [1, 2, 3].chunks(2));
            }
        }
    }
}
