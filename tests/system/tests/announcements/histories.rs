//! Random histories of two writers and two readers, with the default timeouts and a manual clock.
//!
//! A writer may die between any two of its messages, and its commits may land for 10 s after that. The
//! checker knows by when each commit must be visible, with and without `catch_up`.

use std::time::Duration;

use hydracache::Runtime;
use hydracache_runtime::{Clock as _, PlantedBug, plant};
use test_tools::random::Random;

use crate::bank::{End, Rows, Running, Way, balance};
use crate::wire::{Port, Wire};
use crate::{HUNG, SECOND, alone, holds_within};

const ROWS: u64 = 12;
const STEPS: u32 = 300;
const TICK: Duration = Duration::from_millis(250);
const LATEST_COMMIT: Duration = Duration::from_secs(10);
const REPAIR: Duration = Duration::from_secs(15);

struct Process {
    port: Port,
    runtime: Runtime,
}

struct Write {
    row: u64,
    /// `None` when its writer has died.
    writer: Option<usize>,
    running: Option<Running>,
    /// The version that it has committed.
    version: Option<u64>,
    /// For a write that was given up: the last moment of its commit.
    last_chance: Option<Duration>,
    /// From when a read must show its commit.
    due: Option<Duration>,
    /// It has failed or was cancelled, so `catch_up` does not cover it.
    is_in_doubt: bool,
}

struct History {
    random: Random,
    wire: Wire,
    rows: Rows,
    /// How long the threads of the caches may take to follow the clock.
    patience: Duration,
    readers: [Process; 2],
    writers: [Process; 2],
    writes: Vec<Write>,
}

impl Process {
    fn start(wire: &Wire) -> Self {
        let port = wire.port();
        Self { runtime: Runtime::builder().cache(port.cache()).build().unwrap(), port }
    }
}

impl History {
    async fn run(seed: u64, patience: Duration) -> Result<(), String> {
        let (wire, folder) = (Wire::default(), tempfile::tempdir().unwrap());
        let [readers, writers] = [(); 2].map(|()| [(); 2].map(|()| Process::start(&wire)));
        let (random, rows) = (Random::new(seed), Rows(folder.path().to_owned()));
        rows.use_here();
        let mut history = Self { random, wire, rows, patience, readers, writers, writes: Vec::new() };
        for _ in 0..STEPS {
            history.step().await?;
        }
        history.kill(0).await;
        history.kill(1).await;
        history.pass(REPAIR).await
    }

    async fn step(&mut self) -> Result<(), String> {
        let writer = self.random.pick(&[0, 1]);
        match self.random.range(0, 100) {
            0..20 => return self.begin(writer).await,
            20..35 => self.end_one().await,
            35..38 => self.kill(writer).await,
            38..40 => return self.pass(REPAIR).await,
            40..50 => {
                let row = self.random.range(0, ROWS);
                return self.job(row).await;
            }
            50..55 => {
                if let Some(at) = self.any_write(|write| write.version.is_none() && write.due.is_none()) {
                    self.commit(at);
                }
            }
            _ => return self.pass(TICK).await,
        }
        Ok(())
    }

    /// The body may commit at once, and queue a job.
    async fn begin(&mut self, writer: usize) -> Result<(), String> {
        let (row, way) = (self.random.range(0, ROWS), self.random.pick(&Way::EXACT[..7]));
        let running = Some(Running::begin(&self.writers[writer].runtime, way, row).await);
        let writer = Some(writer);
        self.writes.push(Write {
            row,
            writer,
            running,
            version: None,
            last_chance: None,
            due: None,
            is_in_doubt: false,
        });
        if self.random.chance(300) {
            self.commit(self.writes.len() - 1);
            self.job(row).await?;
        }
        Ok(())
    }

    fn any_write(&mut self, is_wanted: impl Fn(&Write) -> bool) -> Option<usize> {
        let all: Vec<_> = (0..self.writes.len()).filter(|at| is_wanted(&self.writes[*at])).collect();
        (!all.is_empty()).then(|| self.random.pick(&all))
    }

    fn commit(&mut self, at: usize) {
        let write = &mut self.writes[at];
        write.version.get_or_insert_with(|| self.rows.commit(write.row));
    }

    async fn end_one(&mut self) {
        let Some(at) = self.any_write(|write| write.running.is_some()) else { return };
        let end = self.random.pick(&[End::Returns, End::Returns, End::Fails, End::IsCancelled]);
        if end == End::Returns {
            self.commit(at);
        }
        let (writer, now) = (self.writes[at].writer.unwrap(), self.wire.clock.now());
        let dies = self.random.chance(150);
        if dies {
            self.writers[writer].port.cut_after(self.random.pick(&[0, 1, 1, 2]));
        }
        let write = &mut self.writes[at];
        write.running.take().unwrap().end(end).await;
        write.is_in_doubt = end != End::Returns;
        write.last_chance = Some(now + LATEST_COMMIT);
        write.due = Some(now + if write.is_in_doubt || dies { REPAIR } else { Duration::ZERO });
        if dies {
            self.kill(writer).await;
        }
    }

    async fn kill(&mut self, writer: usize) {
        let dead = std::mem::replace(&mut self.writers[writer], Process::start(&self.wire));
        dead.port.cut_after(0);
        let now = self.wire.clock.now();
        for write in self.writes.iter_mut().filter(|write| write.writer == Some(writer)) {
            write.writer = None;
            write.last_chance.get_or_insert(now + LATEST_COMMIT);
            if write.due.is_none_or(|due| due > now) {
                write.due = Some(now + REPAIR);
            }
            if let Some(running) = write.running.take() {
                running.end(End::IsCancelled).await;
            }
        }
    }

    async fn pass(&mut self, time: Duration) -> Result<(), String> {
        let end = self.wire.clock.now() + time;
        while self.wire.clock.now() < end {
            self.tick().await;
            for row in 0..ROWS {
                self.read(row).await?;
            }
        }
        Ok(())
    }

    async fn tick(&mut self) {
        let Self { wire, patience, .. } = self;
        let (wire, patience, next) = (wire.clone(), *patience, wire.clock.now() + TICK);
        // The worst moment for a commit is the last one.
        while let Some(at) =
            self.any_write(|write| write.version.is_none() && write.last_chance == Some(next))
        {
            self.commit(at);
        }
        wire.settle().await;
        let alarms = wire.clock.alarms();
        wire.clock.advance(TICK);
        self.writers.iter().for_each(|writer| _ = writer.runtime.default_cache().sweep());
        // A cache that has nothing left to watch sets no further alarm.
        holds_within(SECOND / 200, async || wire.clock.alarms() >= alarms).await;
        // A writer that a busy machine holds up for a whole lease has no promise.
        holds_within(patience, async || wire.oldest_renewal() <= SECOND).await;
    }

    fn newest(&self, row: u64, counts: impl Fn(&Write) -> bool) -> u64 {
        let all = self.writes.iter().filter(|write| write.row == row && counts(write));
        all.filter_map(|write| write.version).max().unwrap_or(0)
    }

    /// The first promise, for a reader that never catches up.
    async fn read(&self, row: u64) -> Result<(), String> {
        let now = self.wire.clock.now();
        let least = self.newest(row, |write| write.due.is_some_and(|due| due <= now));
        let is_new = async || self.readers[0].runtime.scope(balance(row)).await >= least;
        let is_kept = holds_within(self.patience, is_new).await;
        is_kept.then_some(()).ok_or_else(|| format!("at {now:?}, row {row} stays older than {least}"))
    }

    /// The second promise.
    async fn job(&self, row: u64) -> Result<(), String> {
        let (least, worker) = (self.newest(row, |write| !write.is_in_doubt), &self.readers[1].runtime);
        worker.catch_up().await.unwrap();
        let read = worker.scope(balance(row)).await;
        (read >= least).then_some(()).ok_or_else(|| format!("a job reads {read} of row {row}, not {least}"))
    }
}

#[test]
fn both_promises_hold_in_random_histories() {
    let count = std::env::var("HYDRACACHE_ANNOUNCED_HISTORIES").map_or(2, |count| count.parse().unwrap());
    for seed in 0..count {
        assert_eq!(alone(async || History::run(seed, HUNG).await), Ok(()), "seed {seed}");
    }
}

#[test]
#[ignore = "only in the soak"]
fn the_checker_detects_each_planted_bug() {
    for bug in [
        PlantedBug::BodyBeforeAnnouncement,
        PlantedBug::AnnouncementIsNotRenewed,
        PlantedBug::ClosedBeforeInvalidation,
        PlantedBug::WriteInDoubtIsClosed,
        PlantedBug::TransactionIsNotAnnounced,
        PlantedBug::AnnouncementNeverExpires,
        PlantedBug::CatchUpIgnoresOpenWrites,
    ] {
        let broken = (0..50).find_map(|seed| {
            alone(async || {
                let _bug = plant(bug);
                History::run(seed, SECOND / 10).await.err()
            })
        });
        println!("{bug:?}: {}", broken.unwrap_or_else(|| panic!("{bug:?} was not detected")));
    }
}
