//! `cargo xtask soak`: runs random and race tests for hours, and prints a table of the results.

use std::time::{Duration, Instant};

use anyhow::ensure;

use crate::servers::Servers;
use crate::workspace;

/// A group of tests: one line of the table.
struct Soak {
    what: &'static str,
    /// The count in `cargo xtask test`.
    in_ci: &'static str,
    /// The environment variable for the count, and its value here unless it is already set.
    count: (&'static str, &'static str),
    /// The arguments of cargo.
    arguments: &'static [&'static str],
    /// Whether the tests use database servers. The first such group starts them.
    needs_servers: bool,
}

/// The environment variable that selects groups by a part of their name. Without it, all groups run.
const ONLY: &str = "HYDRACACHE_SOAK_ONLY";

/// Tests of the runtime crate, with optimisation.
macro_rules! of_runtime {
    ($($which:literal),*) => {
        &["test", "--release", "--package", "hydracache-runtime", "--all-features", $($which),*]
    };
}

/// Tests of the database crate, with optimisation.
macro_rules! of_databases {
    ($($which:literal),*) => {
        &["test", "--release", "--package", "hydracache-db", "--all-features", $($which),*]
    };
}

/// Tests of the second tier on real servers, with optimisation.
macro_rules! of_redis {
    ($which:literal) => {
        &["test", "--release", "--package", "hydracache-cluster", "--all-features", "--test", "redis", $which]
    };
}

/// Tests of annotated functions, with optimisation.
macro_rules! of_workspace {
    ($program:literal, $which:literal) => {
        &["test", "--release", "--workspace", "--all-features", "--test", $program, $which]
    };
}

/// The simulator of the cluster, with optimisation and with the debug assertions of raft.
const SIMULATOR: &[&str] = &[
    "test",
    "--release",
    "--config",
    "profile.release.debug-assertions=true",
    "--package",
    "hydracache-cluster",
    "--all-features",
    "--test",
    "simulation",
    "random_faults_cause",
    "--",
    "--nocapture",
];

/// All groups, in the order in which they run.
const SOAKS: &[Soak] = &[
    Soak {
        what: "rounds of racing threads, checked for stale reads",
        in_ci: "100000",
        count: ("HYDRACACHE_ROUNDS", "1000000"),
        arguments: of_runtime!("--test", "concurrency"),
        needs_servers: false,
    },
    Soak {
        what: "random histories, compared with a model, for each store",
        in_ci: "200",
        count: ("HYDRACACHE_HISTORIES", "20000"),
        arguments: of_runtime!("--test", "it", "history"),
        needs_servers: false,
    },
    Soak {
        what: "rounds of random faults of the invalidation bus",
        in_ci: "100",
        count: ("HYDRACACHE_BUS_ROUNDS", "10000"),
        arguments: of_runtime!("--test", "it", "bus_random"),
        needs_servers: false,
    },
    Soak {
        what: "schedules of each model, both random and by priority",
        in_ci: "5000",
        count: ("HYDRACACHE_SCHEDULES", "100000"),
        arguments: &["xtask", "models"],
        needs_servers: false,
    },
    Soak {
        what: "simulations of the cluster with random faults",
        in_ci: "4000",
        count: ("HYDRACACHE_SIMULATIONS", "1000000"),
        arguments: SIMULATOR,
        needs_servers: false,
    },
    Soak {
        what: "faults of each kind in a cluster of processes",
        in_ci: "3",
        count: ("HYDRACACHE_CLUSTER_FAULTS", "100"),
        arguments: &[
            "test",
            "--release",
            "--package",
            "hydracache-examples",
            "--test",
            "cluster",
            "no_read_is_stale",
        ],
        needs_servers: false,
    },
    Soak {
        what: "reads of processes with a common second tier, checked for stale values",
        in_ci: "20000",
        count: ("HYDRACACHE_TIER_READS", "5000000"),
        arguments: of_redis!("race::reads_with"),
        needs_servers: true,
    },
    Soak {
        what: "reads in each race on a Redis or Valkey that evicts, forgets or moves names",
        in_ci: "25000",
        count: ("HYDRACACHE_PRESSURE_READS", "1000000"),
        arguments: of_redis!("pressure_race"),
        needs_servers: true,
    },
    Soak {
        what: "nested reads in one process",
        in_ci: "30000",
        count: ("HYDRACACHE_NESTED_READS", "1000000"),
        arguments: of_workspace!("it", "nested::race::"),
        needs_servers: false,
    },
    Soak {
        what: "nested reads of two processes on Redis",
        in_ci: "10000",
        count: ("HYDRACACHE_NESTED_TIER_READS", "1000000"),
        arguments: of_workspace!("owner_loads", "nested::on_redis::"),
        needs_servers: true,
    },
    Soak {
        what: "nested reads of three nodes, with loads at the owner",
        in_ci: "10000",
        count: ("HYDRACACHE_NESTED_CLUSTER_READS", "1000000"),
        arguments: of_workspace!("owner_loads", "nested::in_cluster::"),
        needs_servers: false,
    },
    Soak {
        what: "writes that are read from a standby that lags",
        in_ci: "100",
        count: ("HYDRACACHE_REPLICA_ROUNDS", "10000"),
        arguments: of_workspace!("owner_loads", "replicas::"),
        needs_servers: true,
    },
    Soak {
        what: "audited hits in a race, checked for false alarms",
        in_ci: "10000",
        count: ("HYDRACACHE_AUDITED_HITS", "1000000"),
        arguments: of_workspace!("it", "audit::race::"),
        needs_servers: false,
    },
    Soak {
        what: "commits in the stale-read race, for each driver and database",
        in_ci: "300",
        count: ("HYDRACACHE_COMMITS", "20000"),
        arguments: of_databases!("--test", "db_suite", "race"),
        needs_servers: true,
    },
    Soak {
        what: "writers killed after a commit, for each database",
        in_ci: "20",
        count: ("HYDRACACHE_OUTBOX_KILLS", "200"),
        arguments: of_databases!("--test", "feeds", "killed::"),
        needs_servers: true,
    },
    Soak {
        what: "connection cuts of the change feed under load",
        in_ci: "5",
        count: ("HYDRACACHE_FEED_CUTS", "50"),
        arguments: of_databases!("--test", "feeds", "cut"),
        needs_servers: true,
    },
    Soak {
        what: "writes in each stage of a rolling upgrade from earlier releases",
        in_ci: "0",
        count: ("HYDRACACHE_UPGRADE_WRITES", "1000"),
        arguments: &["xtask", "upgrade"],
        needs_servers: true,
    },
];

/// Runs all groups, also after a failure, and prints the table.
pub(crate) fn run() -> anyhow::Result<()> {
    let mut lines = Vec::new();
    let mut servers = None;
    let only = std::env::var(ONLY).unwrap_or_default();
    let chosen: Vec<_> = SOAKS.iter().filter(|soak| soak.what.contains(&only)).collect();
    ensure!(!chosen.is_empty(), "{ONLY}: no group has `{only}` in its name");
    for soak in chosen {
        println!("=== {}", soak.what);
        let started = Instant::now();
        let result = run_group(soak, &mut servers);
        if let Err(error) = &result {
            eprintln!("error: {error:#}");
        }
        lines.push((soak, result.is_ok(), started.elapsed()));
    }
    println!("=== table");
    println!("| tests | count in CI | count here | result | time |\n|---|---|---|---|---|");
    for (soak, passed, took) in &lines {
        println!("{}", line(soak, *passed, *took));
    }
    ensure!(lines.iter().all(|(_, passed, _)| *passed), "some tests failed; see the table");
    Ok(())
}

/// Runs one group, with servers if it needs them.
fn run_group(soak: &Soak, servers: &mut Option<Servers>) -> anyhow::Result<()> {
    let mut command = workspace::cargo(soak.arguments);
    command.env(soak.count.0, count(soak));
    if soak.needs_servers {
        if servers.is_none() {
            *servers = Some(Servers::start()?);
        }
        command.envs(servers.iter().flat_map(Servers::variables));
    }
    workspace::run(command)
}

/// The count of a group: the value of its environment variable, or the usual one.
fn count(soak: &Soak) -> String {
    std::env::var(soak.count.0).unwrap_or_else(|_| soak.count.1.to_owned())
}

fn line(soak: &Soak, passed: bool, took: Duration) -> String {
    let (Soak { what, in_ci, .. }, count) = (soak, count(soak));
    let result = if passed { "passed" } else { "FAILED" };
    format!("| {what} | {in_ci} | {count} | {result} | {} s |", took.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_counts_the_result_and_the_time() {
        let soak = Soak {
            what: "rounds",
            in_ci: "10",
            count: ("ROUNDS", "100"),
            arguments: &[],
            needs_servers: false,
        };
        assert_eq!(line(&soak, true, Duration::from_millis(2_900)), "| rounds | 10 | 100 | passed | 2 s |");
        assert!(line(&soak, false, Duration::ZERO).contains("FAILED"));
    }

    #[test]
    fn each_group_has_its_own_variable() {
        let mut names: Vec<_> = SOAKS.iter().map(|soak| soak.count.0).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), SOAKS.len());
    }
}
