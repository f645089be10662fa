//! `cargo xtask soak`: the checks and tests that are too slow for each change, in parts.

pub(crate) mod coverage;
mod job;
mod parts;

use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::ensure;

use crate::runner;
use crate::servers::Servers;
use job::{Job, Run};
use parts::{PARTS, Part};

/// The environment variable that selects jobs by a part of their description.
const ONLY: &str = "HYDRACACHE_SOAK_ONLY";

/// proptest reads it. Outside the soak, `.cargo/config.toml` gives it a fixed value.
const SEED: &str = "PROPTEST_RNG_SEED";

pub(crate) fn part_names() -> Vec<&'static str> {
    PARTS.iter().map(|part| part.name).collect()
}

/// The jobs of each part, for the help text.
pub(crate) fn details() -> String {
    let lines = PARTS.iter().flat_map(|part| {
        let jobs = part.jobs.iter().map(|job| format!("  {}", job.description()));
        std::iter::once(format!("{}:", part.name)).chain(jobs)
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Runs the named parts, or all, with a multiple of their counts. A failure does not stop the other jobs.
/// Prints a table at the end.
pub(crate) fn run(names: &[String], times: u32) -> anyhow::Result<()> {
    let only = std::env::var(ONLY).unwrap_or_default();
    let parts = PARTS.iter().filter(|part| names.is_empty() || names.iter().any(|name| name == part.name));
    let jobs = parts.flat_map(|part| part.jobs.iter().map(move |job| (part, job.times(times))));
    let jobs: Vec<_> = jobs.filter(|(_, job)| job.description().contains(&only)).collect();
    ensure!(!jobs.is_empty(), "{ONLY}: no job of these parts has `{only}` in its description");

    let seed = UNIX_EPOCH.elapsed()?.as_secs();
    println!("=== to repeat a property test, run it with {SEED}={seed}");
    let (mut lines, mut failed, mut servers) = (Vec::new(), 0, None);
    for (part, job) in jobs {
        println!("=== {}: {}", part.name, job.description());
        let started = Instant::now();
        let result =
            run_job(part, &job, seed, &mut servers).inspect_err(|error| eprintln!("error: {error:#}"));
        failed += usize::from(result.is_err());
        lines.push(line(part.name, &job, result.is_ok(), started.elapsed()));
    }
    println!("=== table\n| part | job | result | time |\n|---|---|---|--:|\n{}", lines.join("\n"));
    ensure!(failed == 0, "{failed} of {} jobs failed; see the table", lines.len());
    Ok(())
}

/// The first job that needs servers starts them.
fn run_job(part: &Part, job: &Job, seed: u64, servers: &mut Option<Servers>) -> anyhow::Result<()> {
    let mut command = job.command()?;
    command.env(SEED, seed.to_string());
    if part.needs_servers {
        if servers.is_none() {
            *servers = Some(Servers::start()?);
        }
        command.envs(servers.iter().flat_map(Servers::variables));
    }
    let passed = runner::run_tests(command)?.passed;
    ensure!(
        passed > 0 || !matches!(job.run, Run::Tests(_) | Run::Alone(..) | Run::WithoutServers),
        "no test ran, so nothing was tested"
    );
    Ok(())
}

fn line(part: &str, job: &Job, passed: bool, took: Duration) -> String {
    let result = if passed { "passed" } else { "FAILED" };
    format!("| {part} | {} | {result} | {} s |", job.description(), took.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workspace;

    #[test]
    fn a_line_has_the_count_the_result_and_the_time() {
        let job = Job::xtask("rounds", &["models"]).count("UNSET_ROUNDS", 20).times(5);
        let passed = line("races", &job, true, Duration::from_millis(2_900));
        assert_eq!(passed, "| races | rounds (UNSET_ROUNDS=100) | passed | 2 s |");
        assert!(line("races", &job, false, Duration::ZERO).contains("FAILED"));
    }

    #[test]
    fn the_workflow_runs_each_part_and_the_page_for_contributors_names_each() {
        let read = |file| std::fs::read_to_string(workspace::root().join(file)).unwrap();
        let (workflow, page) = (read(".github/workflows/soak.yml"), read("CONTRIBUTING.md"));
        let matrix = format!("part: [{}]", part_names().join(", "));
        assert!(workflow.contains(&matrix), "the workflow needs `{matrix}`");
        for name in part_names() {
            assert!(page.contains(&format!("\n| `{name}` |")), "CONTRIBUTING.md needs a row for `{name}`");
        }
    }

    #[test]
    fn each_task_and_script_of_a_job_exists() {
        use clap::Parser as _;
        for job in parts::jobs() {
            match job.run {
                Run::Xtask(words) => {
                    crate::cli::CommandLine::try_parse_from([&["xtask"], words].concat()).unwrap();
                }
                Run::Script(words) => assert!(workspace::root().join(words[0]).is_file(), "{words:?}"),
                Run::Tests(_) | Run::Alone(..) | Run::WithoutServers => {}
            }
        }
    }

    /// With a variable that nobody reads, a job would repeat the short run of the test command.
    #[test]
    fn a_test_reads_the_variable_of_each_job() {
        let files = workspace::files(&workspace::root(), "rs").unwrap();
        let files =
            files.iter().filter(|file| !file.ends_with("soak/parts.rs") && !file.ends_with("prove/races.rs"));
        let sources: String = files.map(|file| std::fs::read_to_string(file).unwrap()).collect();
        for (variable, _) in parts::jobs().filter_map(|job| job.count) {
            assert!(sources.contains(&format!("\"{variable}\"")), "nothing reads {variable}");
        }
    }
}
