//! The source of a cell. It behaves as the weather says, and counts its loads.

use std::future::pending;
use std::sync::{Mutex, MutexGuard, OnceLock};
use std::time::Duration;

use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};

use crate::cell::{Cell, Crowd, DISCONNECTS, USUAL, Weather};

const SLOW: Duration = Duration::from_secs(5);
const VERY_SLOW: Duration = Duration::from_secs(40);
const OUTAGE: Duration = Duration::from_secs(12);

/// Until then, a key may get one hedge. After that, a second one.
const SECOND_HEDGE: Duration = Duration::from_secs(8);

/// The default `wait_timeout`. After it, more loads may start.
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) type Failure = &'static str;

/// The loads during the storm.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Loads {
    pub(crate) started: usize,
    pub(crate) hung: usize,
    running: usize,
    /// The most loads at a time: before [`SECOND_HEDGE`], before [`WAIT_TIMEOUT`], and ever.
    pub(crate) at_once_early: usize,
    pub(crate) at_once_before_timeout: usize,
    pub(crate) at_once: usize,
}

#[derive(Debug)]
pub(crate) struct Source {
    cell: Cell,
    /// Before the storm, the source is healthy.
    storm: OnceLock<Storm>,
    loads: Mutex<Loads>,
    connection: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct Storm {
    began: Instant,
    callers: Vec<AbortHandle>,
}

/// Counts a load as running, until it ends or is cancelled.
struct Running<'a>(&'a Source);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.loads().running -= 1;
    }
}

impl Source {
    pub(crate) fn new(cell: Cell) -> Self {
        Self { cell, storm: OnceLock::new(), loads: Mutex::default(), connection: ().into() }
    }

    /// Call it before any of the `callers` has run.
    pub(crate) fn begin_storm(&self, callers: Vec<AbortHandle>) {
        self.storm.set(Storm { began: Instant::now(), callers }).expect("a cell has one storm");
    }

    pub(crate) fn loads(&self) -> MutexGuard<'_, Loads> {
        self.loads.lock().expect("nothing panics under this lock")
    }

    /// `caller` is the number of the caller that runs the load.
    pub(crate) async fn load(&self, caller: usize) -> Result<u32, Failure> {
        let Some(storm) = self.storm.get() else {
            sleep(USUAL).await;
            return Ok(1);
        };
        let age = storm.began.elapsed();
        let number = self.count_start(age);
        let _running = Running(self);
        if self.cell.crowd == Crowd::Disconnects && number <= DISCONNECTS {
            let caller = storm.callers[caller].clone();
            tokio::spawn(async move {
                sleep(USUAL / 2).await;
                caller.abort();
            });
        }
        match self.cell.weather {
            Weather::DeadConnection if number == 1 => self.hang().await,
            Weather::Hangs if age < OUTAGE => self.hang().await,
            Weather::Healthy | Weather::DeadConnection | Weather::Hangs | Weather::FailsFast => {
                sleep(USUAL).await;
            }
            Weather::Slow | Weather::FailsSlowly => sleep(SLOW).await,
            Weather::VerySlow => sleep(VERY_SLOW).await,
            Weather::SlowWithOneConnection => {
                let _connection = self.connection.lock().await;
                sleep(SLOW).await;
            }
        }
        if self.cell.weather.fails() { Err("down") } else { Ok(2) }
    }

    /// Counts a load that starts at this `age` of the storm. Returns its number, from 1.
    fn count_start(&self, age: Duration) -> usize {
        let mut loads = self.loads();
        loads.started += 1;
        loads.running += 1;
        loads.at_once = loads.at_once.max(loads.running);
        if age < WAIT_TIMEOUT {
            loads.at_once_before_timeout = loads.at_once;
        }
        if age < SECOND_HEDGE {
            loads.at_once_early = loads.at_once;
        }
        loads.started
    }

    async fn hang(&self) {
        self.loads().hung += 1;
        pending::<()>().await;
    }
}
