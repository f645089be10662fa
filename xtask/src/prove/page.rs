//! The text of `RELIABILITY.md`.

use std::env::consts::{ARCH, OS};
use std::num::NonZero;

use super::Plan;
use super::races::{RACES, Race};
use super::tally::Tally;

/// `tallies` has the order of [`RACES`].
pub(super) fn text(plan: Plan, tallies: &[Tally]) -> String {
    let lines = |line: fn(&Race, &Tally) -> String| {
        RACES.iter().zip(tallies).map(|(race, tally)| line(race, tally)).collect::<String>()
    };
    let mut total = Tally::default();
    for tally in tallies {
        total.add(*tally);
    }
    format!(
        "# Reliability

**{stale} of {reads} racing reads were stale, and {failures} of {runs} runs failed.**
`cargo xtask prove` writes this page from the output of the tests.

## Counts

Measured with version {version}, in {build}, on {OS} ({ARCH}) with {cores} cores.

| race | reads | stale | runs | failed runs | time |
|---|--:|--:|--:|--:|--:|
{counts}
## While a node is silent

The race of the cluster also lets the source of one node hang for 7 s, and cuts it off in one direction for 7 s.
Each of the three nodes has four readers.

| | |
|---|--:|
| the longest read on the healthy nodes | {longest} ms |
| the most loads at once on one node | {most_loads} |

## What is promised, and how it was tried

A writer raises the version of a row, invalidates it, and then publishes the version as confirmed. A read is
stale if it returns an older version than the promise allows at its beginning.

| race | promise | how it was tried |
|---|---|---|
{promises}
A race tries only the schedules that occur. `cargo xtask soak` also runs the models of the engine and the
simulator of the cluster. [Stale values](docs/reference/stale_values.md) says what is not promised.

## How to repeat it

```sh
{command}
```

The number is the time in minutes. Each race runs at least once. The command starts the servers that it needs.
For a single race, start them with `cargo xtask servers`, and end the command with `-- --include-ignored` to get all its variants.

| race | arguments of `cargo test --workspace --all-features` | length of a run |
|---|---|---|
{tests}",
        stale = grouped(total.stale),
        reads = grouped(total.reads),
        failures = total.failures,
        runs = total.runs,
        longest = grouped(total.longest_healthy_read_ms),
        most_loads = total.most_loads,
        version = env!("CARGO_PKG_VERSION"),
        build = if plan.is_debug { "the debug build of `cargo xtask test`" } else { "a release build" },
        cores = std::thread::available_parallelism().map_or(1, NonZero::get),
        counts = lines(counts),
        promises = lines(|Race { name, promise, how, .. }, _| format!("| {name} | {promise} | {how} |\n")),
        command = command(plan),
        tests = lines(|Race { name, program, filter, count: (variable, usual), .. }, _| {
            let arguments = format!("--test {program} {filter}");
            format!("| {name} | `{}` | `{variable}={usual}` |\n", arguments.trim_end())
        }),
    )
}

fn counts(race: &Race, tally: &Tally) -> String {
    let numbers = [tally.reads, tally.stale, tally.runs, tally.failures, tally.took.as_secs()].map(grouped);
    format!("| {} | {} s |\n", race.name, numbers.join(" | "))
}

fn command(Plan { minutes, is_debug }: Plan) -> String {
    let variable = |race: &Race| Some(format!("{}={} \\\n", race.count.0, race.chosen_count()?));
    let variables: String = RACES.iter().filter_map(variable).collect();
    format!("{variables}cargo xtask prove {minutes}{}", if is_debug { " --debug" } else { "" })
}

fn grouped(number: u64) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{},{:03}", grouped(number / 1_000), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_the_counts_the_failures_and_the_command() {
        let tally = Tally { runs: 2, failures: 1, reads: 1_002_030, stale: 4, ..Tally::default() };
        let page = text(Plan { minutes: 5, is_debug: true }, &[tally, tally]);
        for part in [
            "8 of 2,004,060 racing reads were stale, and 2 of 4 runs failed",
            "| engine | 1,002,030 | 4 | 2 | 1 | 0 s |",
            "cargo xtask prove 5 --debug",
            concat!("with version ", env!("CARGO_PKG_VERSION")),
        ] {
            assert!(page.contains(part), "{page}");
        }
    }
}
