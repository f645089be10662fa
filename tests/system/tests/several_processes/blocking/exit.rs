//! Programs that exit right after a load or a write.

use hydracache::prelude::*;
use test_tools::servers::redis;

use super::{TIMEOUT, on_redis, unique};

/// The prefix and what to do. It marks the process that the test has started.
const JOB: &str = "HYDRACACHE_EXIT_JOB";

const ROWS: u32 = 20;

#[cached(name = "exit.row", tags = ["exit:{id}"], skip(source))]
fn row(id: u32, source: u32) -> u32 {
    source
}

#[invalidates(tags = ["exit:{id}"])]
fn write(id: u32) {}

fn process(url: &str, prefix: &str) -> Runtime {
    Runtime::builder().cache(on_redis(url, prefix)).build().unwrap()
}

fn work(job: &str) {
    for id in 0..ROWS {
        match job {
            "load" => _ = row(id, 1),
            "fire" => row::invalidate(id).fire(),
            _ => write(id),
        }
    }
    match job {
        "exit" => std::process::exit(0),
        // Runs nothing at the exit.
        "abort" => std::process::abort(),
        _ => {}
    }
}

#[test]
fn a_program_that_ends_loses_neither_values_nor_invalidations() {
    let Some(url) = redis() else { return };
    if let Ok(job) = std::env::var(JOB) {
        let (prefix, job) = job.split_once(' ').unwrap();
        return process(&url, prefix).sync_scope(|| work(job));
    }
    for job in ["write", "fire", "exit", "abort"] {
        let prefix = unique();
        let run = |job: &str| {
            let mut program = test_tools::child::this_program();
            program.args([
                "--exact",
                "blocking::exit::a_program_that_ends_loses_neither_values_nor_invalidations",
            ]);
            let output = program
                .env(JOB, format!("{prefix} {job}"))
                .current_dir(std::env::temp_dir())
                .output()
                .unwrap();
            assert_eq!(output.status.success(), job != "abort", "{output:?}");
        };
        let read = || process(&url, &prefix).sync_scope(|| (0..ROWS).map(|id| row(id, 2)).sum::<u32>());
        run("load");
        assert_eq!(read(), ROWS, "the values of the first program are in Redis");
        run(job);
        assert_eq!(read(), 2 * ROWS, "{job}");
    }
    // Also for caches that were dropped.
    hydracache::drain_blocking(TIMEOUT).unwrap();
}
