//! `cargo xtask prove`: repeats the staleness races for a given time, and writes `RELIABILITY.md`.

mod page;
mod races;
mod tally;

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use crate::servers::Servers;
use crate::{suite, workspace};
use races::{RACES, Race};
use tally::Tally;

const PAGE: &str = "RELIABILITY.md";

/// What the command line asks for.
#[derive(Clone, Copy)]
struct Plan {
    minutes: u32,
    is_debug: bool,
}

/// Writes the page also after a failure, so that it never says more than the latest run.
pub(crate) fn run(minutes: Option<&str>, is_debug: bool) -> anyhow::Result<()> {
    let minutes = minutes.unwrap_or("0");
    let minutes = minutes.parse().ok().with_context(|| {
        format!("`{minutes}` is no whole number of minutes; `cargo xtask prove 60` runs for an hour")
    })?;
    let plan = Plan { minutes, is_debug };
    let mut build = plan.cargo_test();
    build.arg("--no-run").args(RACES.iter().flat_map(|race| ["--test", race.program]));
    workspace::run(build)?;
    let tallies = plan.repeat(&Servers::start()?)?;
    std::fs::write(workspace::root().join(PAGE), page::text(plan, &tallies))
        .with_context(|| format!("cannot write {PAGE}"))?;
    ensure!(tallies.iter().all(Tally::has_passed), "some races failed; see {PAGE} and the output above");
    println!("wrote {PAGE}");
    Ok(())
}

impl Plan {
    /// Runs the races in turn until the time is over, and each at least once.
    fn repeat(self, servers: &Servers) -> anyhow::Result<Vec<Tally>> {
        let (mut tallies, begin) = (vec![Tally::default(); RACES.len()], Instant::now());
        for (at, race) in RACES.iter().enumerate().cycle() {
            if tallies[at].runs > 0 && begin.elapsed() >= Duration::from_mins(self.minutes.into()) {
                break;
            }
            tallies[at].add(self.run_once(race, servers)?);
        }
        Ok(tallies)
    }

    fn run_once(self, race: &Race, servers: &Servers) -> anyhow::Result<Tally> {
        let (mut command, begin) = (self.cargo_test(), Instant::now());
        command.args(["--test", race.program, "--", race.filter, "--nocapture", "--include-ignored"]);
        command.env(race.count.0, race.chosen_count().as_deref().unwrap_or(race.count.1));
        let output = command.envs(servers.variables()).output().context("cannot start cargo")?;
        let printed = String::from_utf8_lossy(&output.stdout);
        let tally = Tally::of_run(&printed, output.status.success(), begin.elapsed());
        println!("{}: {} reads, {} stale, {:.0?}", race.name, tally.reads, tally.stale, tally.took);
        if !tally.has_passed() {
            eprintln!("{printed}{}", String::from_utf8_lossy(&output.stderr));
            eprintln!("error: `{}` has failed or counted no reads", workspace::shown(&command));
        }
        Ok(tally)
    }

    fn cargo_test(self) -> Command {
        if self.is_debug {
            suite::on_workspace(&["test"])
        } else {
            workspace::cargo(&["test", "--workspace", "--all-features", "--release"])
        }
    }
}
