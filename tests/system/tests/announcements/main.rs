//! Writes announce their targets, so that their invalidations survive the death of their process.
//!
//! | module | contains |
//! |---|---|
//! | `bank` | the program, with each way to write |
//! | `replica` | that program as a child process |
//! | `wire` | a bus in memory, on which a cache can die between any two messages |
//! | `kills` | replicas on Redis, the disk and a cluster that are killed |
//! | `histories` | random histories on the wire, with a checker of both promises |
//! | `messages` | what single writes send, and what they wait for |
//! | `lagging` | targets with `within` |

#![cfg(unix)]
#![allow(clippy::unwrap_used, reason = "a test may unwrap")]

mod bank;
mod histories;
mod kills;
mod lagging;
mod messages;
mod replica;
mod wire;

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);

/// A time that only a broken program reaches.
const HUNG: Duration = Duration::from_mins(1);

/// Runs a test that has caches in this process. Planted bugs and the rows apply to all of them.
fn alone<T>(test: impl AsyncFnOnce() -> T) -> T {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test())
}

/// Whether a check comes to hold. With a planted bug it may never do so, and that is no failure.
async fn holds_within(patience: Duration, mut holds: impl AsyncFnMut() -> bool) -> bool {
    let began = Instant::now();
    while !holds().await {
        if began.elapsed() > patience {
            return false;
        }
        tokio::time::sleep(began.elapsed().min(SECOND) / 10).await;
    }
    true
}
