//! Several processes that need the same value at once.

use std::io;
use std::process::{Child, Command};
use std::time::Duration;

use futures_util::future::join_all;
use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheOptions, HydraCache};

use crate::server::unique;

const PROCESSES: usize = 3;

/// On a busy machine, a process may exceed its time limit for the server or for the load of another process,
/// and load itself. So one of these attempts must succeed.
const ATTEMPTS: usize = 5;

/// The variable with the prefix of one test. It marks a process that the test has started.
const PREFIX: &str = "HYDRACACHE_FLEET";

/// Increments a counter on the server, and returns its new value.
async fn increment(connection: &mut redis::aio::MultiplexedConnection, counter: &str) -> usize {
    redis::cmd("INCR").arg(counter).query_async(connection).await.unwrap()
}

/// Waits until all processes have come here.
async fn meet(connection: &mut redis::aio::MultiplexedConnection, counter: &str) {
    let others = async {
        let mut present = increment(connection, counter).await;
        while present < PROCESSES {
            present = redis::cmd("GET").arg(counter).query_async(connection).await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(30), others).await.expect("another process has failed");
}

/// One process with a third of the callers. It does nothing unless the test below has started it.
#[tokio::test]
async fn process() {
    let (Ok(prefix), Some(url)) = (std::env::var(PREFIX), crate::shared::redis()) else { return };
    let cache = HydraCache::local().tier(RedisTier::connect(&url).prefix(&prefix)).build();
    let client = redis::Client::open(url).unwrap();
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    // The connection of the tier opens in the background.
    assert_eq!(cache.get::<usize>("other").await.unwrap(), None);
    meet(&mut connection, &format!("{prefix}:ready")).await;
    let callers = (0..=1_000 / PROCESSES).map(|_| {
        let (cache, mut connection, loads) = (cache.clone(), connection.clone(), format!("{prefix}:loads"));
        async move {
            let load = || async move {
                let number = increment(&mut connection, &loads).await;
                // The other processes ask while this load runs.
                tokio::time::sleep(Duration::from_millis(100)).await;
                Ok::<_, io::Error>(number)
            };
            cache.get_or_load("value", CacheOptions::new(), load).await.unwrap()
        }
    });
    join_all(callers).await;
    // Values are stored in the background, so the process that has loaded must not exit before the others
    // have theirs.
    meet(&mut connection, &format!("{prefix}:done")).await;
}

/// Starts the processes. Returns the number of their loads.
async fn loads(url: &str) -> usize {
    let prefix = unique();
    let processes: Vec<Child> = (0..PROCESSES)
        .map(|_| {
            let mut process = Command::new(std::env::current_exe().unwrap());
            process.args(["--exact", "fleet::process"]).env(PREFIX, &prefix).spawn().unwrap()
        })
        .collect();
    for mut process in processes {
        assert!(process.wait().unwrap().success());
    }
    let mut connection = redis::Client::open(url).unwrap().get_multiplexed_async_connection().await.unwrap();
    redis::cmd("GET").arg(format!("{prefix}:loads")).query_async(&mut connection).await.unwrap()
}

#[tokio::test]
async fn a_thousand_callers_in_three_processes_cause_one_load() {
    let Some(url) = crate::shared::redis() else { return };
    for _ in 0..ATTEMPTS {
        if loads(&url).await == 1 {
            return;
        }
    }
    panic!("there was more than one load in each of {ATTEMPTS} attempts");
}
