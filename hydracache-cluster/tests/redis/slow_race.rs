//! The staleness checker for slow loads, late callers, and tags that only the value has.
//!
//! In `race.rs` all loads are quick, and the server soon reports each of the few tags. Here each round has
//! new rows. Their loads begin, a writer changes half of the rows, and then the clock of the readers jumps
//! over several leases. From then on more callers race with the ends of the loads. None of them may return an
//! older version than the one acknowledged before the jump.
//!
//! `HYDRACACHE_SLOW_ROUNDS` is the number of rounds. The default is 5.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use hydracache_runtime::testing::ManualClock;
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug, plant};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use crate::process::{PATIENT, run, until};
use crate::random::Random;
use crate::server::Server;
use crate::support::function::{Function, late_tag};
use crate::support::source::Source;
use crate::turn;

const ROWS: u64 = 16;
const LATE_CALLS: u64 = 4;

/// It is renewed four times in this period of real time, but expires only when the clock jumps.
const LEASE: Duration = Duration::from_millis(100);

/// Longer than a round takes in real time, which is the time in the markers.
const JUMP: Duration = Duration::from_secs(10);

/// A row whose loads return once the gate is closed.
#[derive(Clone)]
struct Row {
    key: u64,
    source: Arc<Source>,
    gate: Arc<Semaphore>,
}

#[derive(Debug, Default)]
struct Outcome {
    reads: u64,
    stale: u64,
    joins: u64,
}

struct Race {
    clock: ManualClock,
    readers: [Function; 2],
    writer: HydraCache,
    random: Random,
}

async fn pause(turns: u64) {
    for _ in 0..turns {
        tokio::task::yield_now().await;
    }
}

impl Race {
    /// Reads a row in a task, after a random pause.
    fn read(&mut self, row: &Row) -> JoinHandle<u64> {
        let reader = self.readers[usize::from(row.key.is_multiple_of(2))].clone();
        let turns = self.random.range(0, 60);
        let Row { key, source, gate } = row.clone();
        let load = || async move {
            let row = source.read();
            gate.acquire().await.unwrap_err();
            row
        };
        tokio::spawn(async move {
            pause(turns).await;
            reader.call(key, load).await.version
        })
    }

    /// Moves the clock, and waits until the server has renewed the leases.
    async fn jump(&self) {
        for reader in &self.readers {
            reader.cache.get_or_insert_with("leased", CacheOptions::new(), async || 0_u8).await.unwrap();
        }
        self.clock.advance(JUMP);
        for reader in &self.readers {
            until(async || reader.cache.peek::<u8>("leased").unwrap().is_some()).await;
        }
    }

    async fn round(&mut self, number: u64, outcome: &mut Outcome) {
        let new_row = |key| Row { key, source: Source::new(key), gate: Arc::new(Semaphore::new(0)) };
        let rows: Vec<Row> = (number * ROWS..(number + 1) * ROWS).map(new_row).collect();
        let first_calls: Vec<_> = rows.iter().map(|row| self.read(row)).collect();
        until(async || rows.iter().all(|row| row.source.loads() == 1)).await;
        for row in &rows {
            if self.random.range(0, 2) == 0 {
                row.source.bump();
                self.writer.invalidate_tag(late_tag(row.key)).await.unwrap();
            }
        }
        self.jump().await;
        for row in &rows {
            let joins = self.joins();
            let late_calls: Vec<_> = (0..LATE_CALLS).map(|_| self.read(row)).collect();
            // At least one call joins. The others may come before, during or after the commit.
            while self.joins() == joins && row.source.loads() == 1 {
                pause(1).await;
            }
            row.gate.close();
            for version in join_all(late_calls).await {
                outcome.reads += 1;
                outcome.stale += u64::from(version.unwrap() < row.source.row().version);
            }
        }
        for call in join_all(first_calls).await {
            call.unwrap();
        }
    }

    fn joins(&self) -> u64 {
        self.readers.iter().map(|reader| reader.cache.stats().joins).sum()
    }
}

/// Runs a race. `None` without a server.
fn race(rounds: u64) -> Option<Outcome> {
    let server = Server::start()?;
    let clock = ManualClock::new();
    let process = || HydraCache::local().tier(server.tier()).tier_timeout(PATIENT);
    let readers = [(); 2].map(|()| Function::new(process().clock(clock.clone()).near_lease(LEASE).build()));
    let mut race = Race { clock, readers, writer: process().build(), random: Random::new(1) };
    let mut outcome = Outcome::default();
    // The first jump waits for the connections.
    run(race.jump());
    for number in 0..rounds {
        // Each round has its own limit on time, so that any number of them can pass.
        run(race.round(number, &mut outcome));
    }
    Some(Outcome { joins: race.joins(), ..outcome })
}

#[test]
fn late_callers_of_slow_loads_are_never_stale() {
    let _turn = turn();
    let rounds = std::env::var("HYDRACACHE_SLOW_ROUNDS")
        .map_or(5, |rounds| rounds.parse().expect("`HYDRACACHE_SLOW_ROUNDS` must be a number"));
    let Some(outcome) = race(rounds) else { return };
    println!("{} reads, {} stale: {outcome:?}", outcome.reads, outcome.stale);
    assert_eq!(outcome.stale, 0, "{outcome:?}");
    // Without them the run would prove nothing.
    assert!(outcome.joins >= rounds * ROWS, "{outcome:?}");
}

#[test]
fn late_callers_that_do_not_wait_for_the_server_are_stale() {
    let _turn = turn();
    let planted = plant(PlantedBug::LateWaiterIsNotChecked);
    let outcome = race(1);
    drop(planted);
    assert!(outcome.is_none_or(|outcome| outcome.stale > 0), "the bug was not detected");
}
