//! Replays the same calls through several caches, in turns.

use std::cell::Cell;
use std::hint::black_box;
use std::sync::Barrier;
use std::thread;
use std::time::Instant;

use crate::contestant::block_on;
use crate::number::{as_f64, nanos};
use crate::rounds::Figures;
use crate::zipf;

/// The calls of a thread in one round, and the rounds that only fill the caches.
const CALLS: usize = 200_000;
const WARM_UP: usize = 4;

thread_local! {
    pub(super) static LOADS: Cell<u64> = const { Cell::new(0) };
    pub(super) static WAITS: Cell<bool> = const { Cell::new(false) };
}

pub(super) struct Workload {
    pub(super) name: &'static str,
    pub(super) keys: u64,
    /// The share of the calls that invalidate their key.
    pub(super) writes: f64,
    /// They name the tag of the entry instead.
    pub(super) by_tag: bool,
    /// The loader is pending once, like a query.
    pub(super) waits: bool,
}

impl Workload {
    pub(super) const fn reads(name: &'static str, keys: u64) -> Self {
        Self { name, keys, writes: 0.0, by_tag: false, waits: false }
    }

    /// The name of its line in a table.
    pub(super) fn on(&self, threads: usize) -> String {
        if threads == 1 { self.name.to_owned() } else { format!("{}, {threads} threads", self.name) }
    }

    /// Ids, each with whether it is invalidated.
    fn calls(&self, seed: u64) -> impl Iterator<Item = (u64, bool)> {
        let mut random = fastrand::Rng::with_seed(!seed);
        zipf::ids(self.keys, seed).map(move |id| (id, random.f64() < self.writes))
    }
}

/// A cache, and how it replays calls.
pub(super) struct Player {
    pub(super) name: &'static str,
    pub(super) play: Box<dyn Fn(&Turn<'_>) -> f64 + Sync>,
}

impl Player {
    pub(super) fn new(
        name: &'static str,
        read: impl AsyncFn(u64) -> u64 + Sync + 'static,
        invalidate: impl AsyncFn(u64) + Sync + 'static,
    ) -> Self {
        Self { name, play: Box::new(move |turn| turn.replay(|id| id, &read, &invalidate)) }
    }
}

/// The calls of one thread for one cache.
pub(super) struct Turn<'a> {
    calls: &'a [(u64, bool)],
    start: &'a Barrier,
}

impl Turn<'_> {
    /// The nanoseconds of one call. `read` returns the id of the row that it got. The arguments are created
    /// before the time starts.
    pub(super) fn replay<A>(
        &self,
        argument: impl Fn(u64) -> A,
        read: impl AsyncFn(A) -> u64,
        invalidate: impl AsyncFn(A),
    ) -> f64 {
        let calls: Vec<_> = self.calls.iter().map(|&(id, is_write)| (argument(id), id, is_write)).collect();
        block_on(async {
            self.start.wait();
            let began = Instant::now();
            for (argument, id, is_write) in calls {
                if is_write {
                    invalidate(argument).await;
                } else {
                    assert_eq!(read(black_box(argument)).await, id);
                }
            }
            nanos(began.elapsed()) / as_f64(self.calls.len() as u64)
        })
    }
}

/// The nanoseconds of a call in each cache, and the share of calls that load in the first one.
pub(super) fn replay_in_turns(
    players: &[Player],
    workload: &Workload,
    threads: usize,
    rounds: usize,
) -> (Vec<Figures>, f64) {
    let start = Barrier::new(threads);
    let play = |seed| {
        WAITS.set(workload.waits);
        let mut all_calls = workload.calls(seed);
        let round = |_| {
            let calls: Vec<_> = all_calls.by_ref().take(CALLS).collect();
            let turn = Turn { calls: &calls, start: &start };
            players.iter().map(|player| ((player.play)(&turn), LOADS.take())).collect()
        };
        (0..WARM_UP + rounds).map(round).collect::<Vec<Vec<_>>>().split_off(WARM_UP)
    };
    let of_threads: Vec<_> = thread::scope(|scope| {
        let running: Vec<_> = (0..threads as u64).map(|seed| scope.spawn(move || play(seed))).collect();
        running.into_iter().map(|thread| thread.join().expect("each call returns its row")).collect()
    });
    let mean = |round: usize, at: usize| {
        of_threads.iter().map(|one| one[round][at].0).sum::<f64>() / as_f64(threads as u64)
    };
    let figures = players.iter().enumerate().map(|(at, player)| Figures {
        name: player.name,
        samples: (0..rounds).map(|round| mean(round, at)).collect(),
    });
    let loads = of_threads.iter().flatten().map(|round| round[0].1).sum();
    (figures.collect(), as_f64(loads) / as_f64((threads * rounds * CALLS) as u64))
}

#[cfg(test)]
mod tests {
    use super::super::caches::{variants, with_peers};
    use super::*;

    #[test]
    fn the_calls_have_their_share_of_writes() {
        let workload = Workload { writes: 0.05, ..Workload::reads("", 1_000) };
        assert!(
            (400..600).contains(&workload.calls(0).take(10_000).filter(|(_, is_write)| *is_write).count())
        );
    }

    #[test]
    fn every_cache_returns_its_rows_and_loads_again_after_an_invalidation() {
        crate::contestants::ours::install();
        let calls = [(7, false), (7, false), (7, true), (7, false), (7, true)];
        let by_tag = with_peers(true).remove(0);
        WAITS.set(true);
        for player in with_peers(false).iter().chain(&variants(true)[1..]).chain([&by_tag]) {
            (player.play)(&Turn { calls: &calls, start: &Barrier::new(1) });
            assert_eq!(LOADS.take(), 2, "{}", player.name);
        }
    }
}
