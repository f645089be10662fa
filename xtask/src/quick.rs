//! The tests of `cargo xtask test --quick`: those that compile and run fast and need no server.

use std::collections::BTreeSet;
use std::num::NonZero;
use std::process::Command;
use std::thread;

use cargo_metadata::{Metadata, TargetKind};

use crate::{soak, workspace};

/// Tests that only the full command runs. New test programs and packages run unless they are added here.
struct LeftOut {
    what: &'static str,
    why: &'static str,
    packages: &'static [&'static str],
    /// Test programs, which are not even compiled.
    programs: &'static [&'static str],
}

const LEFT_OUT: &[LeftOut] = &[
    LeftOut {
        what: "databases other than SQLite, and Diesel and SeaORM",
        why: "need servers, or drivers that take minutes to compile",
        packages: &[],
        programs: &["db_suite", "drivers", "feeds"],
    },
    LeftOut {
        what: "races, deep recursions, planted bugs, models and simulations",
        why: "take minutes to run",
        packages: &[],
        programs: &["concurrency", "disk", "models", "planted_bugs", "simulation"],
    },
    LeftOut {
        what: "Redis, NATS and the network of the cluster",
        why: "need servers, or take minutes to compile",
        packages: &[],
        programs: &["http", "nats", "network", "redis"],
    },
    LeftOut {
        what: "exports to monitoring libraries",
        why: "need those libraries",
        packages: &[],
        programs: &["telemetry"],
    },
    LeftOut {
        what: "the compile-fail suite",
        why: "compiles hundreds of programs",
        packages: &["discovery-application", "hydracache-ui-tests"],
        programs: &["ui"],
    },
    LeftOut {
        what: "documentation tests",
        why: "each is compiled as a program of its own",
        packages: &[],
        programs: &[],
    },
    LeftOut {
        what: "examples, earlier releases, platforms and xtask",
        why: "depend on many crates that the cache itself does not need",
        packages: &[
            "hydracache-benches",
            "hydracache-compatibility",
            "hydracache-examples",
            "hydracache-platforms",
            "xtask",
        ],
        programs: &[],
    },
];

/// Slow tests in the programs that run, by a part of their names.
const SLOW: &[&str] = &["table::deep_recursion", "::race::", "histories::a_cached_program"];

/// Everything that compiles fast. `hydracache-db` has only its SQLite driver: the others are most of a full
/// build.
const FEATURES: &str = "hydracache/actuator,hydracache/chrono,hydracache/time,hydracache/toml,hydracache/uuid,\
                        hydracache/test-util,hydracache-runtime/planted-bugs,hydracache-db/sqlx-sqlite";

/// The explanation of the flag.
pub(crate) fn details() -> String {
    format!(
        "for daily work, runs the checks and only those tests that compile and run fast and need no server. Leaves out:\n{}",
        left_out()
    )
}

/// A line for each group of tests that does not run, with the reason.
pub(crate) fn left_out() -> String {
    let lines: Vec<String> =
        LEFT_OUT.iter().map(|left_out| format!("  {}: {}", left_out.what, left_out.why)).collect();
    lines.join("\n")
}

/// `cargo test` for these tests.
pub(crate) fn command(metadata: &Metadata) -> Command {
    let mut command = workspace::cargo(&["test", "--workspace", "--features", FEATURES, "--lib"]);
    for package in LEFT_OUT.iter().flat_map(|left_out| left_out.packages) {
        command.args(["--exclude", package]);
    }
    for program in programs(metadata) {
        command.args(["--test", program]);
    }
    command
}

/// The command that runs the tests. It is not cargo-nextest: with a process for each test they take twice as
/// long.
pub(crate) fn run_command(metadata: &Metadata) -> Command {
    let mut command = command(metadata);
    // Some tests wait for timeouts, so more threads than cores save time.
    let threads = 2 * thread::available_parallelism().map_or(1, NonZero::get);
    // `--quiet` prints one line for each program instead of one for each test.
    command.args(["--no-fail-fast", "--", "--quiet", &format!("--test-threads={threads}")]);
    command.args(soak::skipped_by_default()).args(SLOW.iter().flat_map(|name| ["--skip", name]));
    command
}

/// The names of the test programs that are not left out. Several packages may have a program of one name.
fn programs(metadata: &Metadata) -> BTreeSet<&str> {
    let is_left_out = |name: &str, list: fn(&LeftOut) -> &'static [&'static str]| {
        LEFT_OUT.iter().any(|left_out| list(left_out).contains(&name))
    };
    let packages = metadata.workspace_packages().into_iter();
    let targets = packages
        .filter(|package| !is_left_out(&package.name, |left_out| left_out.packages))
        .flat_map(|package| &package.targets);
    targets
        .filter(|target| target.kind.contains(&TargetKind::Test))
        .map(|target| target.name.as_str())
        .filter(|name| !is_left_out(name, |left_out| left_out.programs))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Cargo refuses a test program that is named on the command line and lacks a feature.
    #[test]
    fn each_program_has_the_features_that_it_requires() {
        let metadata = workspace::metadata().unwrap();
        let run = programs(&metadata);
        for package in metadata.workspace_packages().into_iter().filter(|package| package.publish.is_none()) {
            for target in
                package.targets.iter().filter(|target| target.is_test() && run.contains(&*target.name))
            {
                for feature in
                    target.required_features.iter().map(|feature| format!("{}/{feature}", package.name))
                {
                    assert!(
                        FEATURES.split(',').any(|known| known == feature),
                        "{} needs {feature}",
                        target.name
                    );
                }
            }
        }
    }

    #[test]
    fn everything_that_is_left_out_exists_and_the_rest_is_run() {
        let metadata = workspace::metadata().unwrap();
        let packages = metadata.workspace_packages();
        let run = programs(&metadata);
        assert!(run.contains("it") && !run.contains("ui"), "{run:?}");
        for left_out in LEFT_OUT {
            for name in left_out.packages {
                assert!(packages.iter().any(|package| package.name == *name), "there is no package {name}");
            }
            for name in left_out.programs {
                let mut targets = packages.iter().flat_map(|package| &package.targets);
                assert!(targets.any(|target| target.name == *name), "there is no test program {name}");
                assert!(!run.contains(name), "{name}");
            }
        }
    }
}
