//! `cargo xtask earlier-examples`: the examples of earlier releases run unchanged with today's library.
//!
//! They come from git. The test command runs the oldest and the newest version of each small one, and the
//! soak runs all. An example is left out if an older release has the same code, or if today's has:
//! `examples/tests` runs that one.

mod compiler;
mod example;
mod usage;

use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::process::Command;
use std::sync::Mutex;
use std::thread;

use anyhow::ensure;

use crate::release::{self, RELEASES};
use crate::servers::Servers;
use crate::{history, workspace};
use compiler::Compiler;
use example::Example;

/// Runs the small examples, or those with servers. `only` is a part of `<release>/<example>`.
pub(crate) fn run(with_servers: bool, only: &str) -> anyhow::Result<()> {
    release::ensure_history()?;
    let mut examples = earlier()?;
    examples.retain(|example| usage::is_small(example) != with_servers && example.label().contains(only));
    // Any test program gives the dependencies the features that they have in the other tests.
    let build =
        workspace::cargo(&["build", "--workspace", "--all-features", "--lib", "--test=no_allocation"]);
    check_all(examples, &Compiler::after(build)?, with_servers.then(Servers::start).transpose()?.as_ref())
}

/// Runs the oldest and the newest version of each small example, with the libraries that this cargo command
/// builds.
pub(crate) fn run_small(build: Command) -> anyhow::Result<()> {
    if !history::is_available_for("the examples of earlier releases")? {
        return Ok(());
    }
    let mut examples = earlier()?;
    examples.retain(usage::is_small);
    check_all(oldest_and_newest(examples), &Compiler::after(build)?, None)
}

/// The first and the last example of each name.
fn oldest_and_newest(examples: Vec<Example>) -> Vec<Example> {
    let mut versions: BTreeMap<String, Vec<Example>> = BTreeMap::new();
    for example in examples {
        let kept = versions.entry(example.name.clone()).or_default();
        kept.truncate(1);
        kept.push(example);
    }
    versions.into_values().flatten().collect()
}

/// The examples of all releases whose code differs from today's.
fn earlier() -> anyhow::Result<Vec<Example>> {
    let target = workspace::target()?;
    let mut all = Vec::new();
    for commit in RELEASES {
        let package = release::unpack_examples(commit, &target)?;
        let tests = fs::read_to_string(package.join("tests/programs.rs"))?;
        all.extend(Example::all_in(&package.join("src/bin"), commit, &tests.split('"').collect::<Vec<_>>())?);
    }
    let todays = Example::all_in(&workspace::root().join("examples/src/bin"), "today", &[])?;
    Ok(with_new_code(all, todays))
}

/// One example for each code that none of the `known` has.
fn with_new_code(examples: Vec<Example>, known: Vec<Example>) -> Vec<Example> {
    let mut seen: HashSet<_> = known.into_iter().map(|example| example.code).collect();
    examples.into_iter().filter(|example| seen.insert(example.code.clone())).collect()
}

/// A failure does not stop the others.
fn check_all(examples: Vec<Example>, compiler: &Compiler, servers: Option<&Servers>) -> anyhow::Result<()> {
    ensure!(!examples.is_empty(), "no such example differs from today's");
    let addresses = servers.map(usage::addresses).transpose()?.unwrap_or_default();
    let (waiting, cores) = (Mutex::new(examples), thread::available_parallelism()?.get());
    let next = || waiting.lock().expect("`pop` does not panic").pop();
    let fails = |example: &Example| {
        let outcome = usage::check(example, compiler, &addresses);
        match &outcome {
            Ok(what) => println!("{} {what}", example.label()),
            Err(error) => println!("{} FAILED: {error:#}", example.label()),
        }
        outcome.is_err()
    };
    let failed: usize = thread::scope(|scope| {
        let workers: Vec<_> =
            (0..cores).map(|_| scope.spawn(|| std::iter::from_fn(next).filter(fails).count())).collect();
        workers.into_iter().map(|worker| worker.join().expect("a check does not panic")).sum()
    });
    ensure!(failed == 0, "{failed} examples of earlier releases fail; mend the library, not the example");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_middle_versions_of_an_example_are_left_out() {
        let example = |label: &str| {
            let (release, name) = label.split_once('/').unwrap();
            Example {
                release: release.to_owned(),
                name: name.to_owned(),
                main: "main.rs".into(),
                code: String::new(),
                last_line: None,
            }
        };
        let all = ["1/a", "1/b", "2/a", "3/a", "3/c", "4/a", "4/c"].map(example);
        let kept: Vec<_> = oldest_and_newest(all.into()).iter().map(Example::label).collect();
        assert_eq!(kept, ["1/a", "4/a", "1/b", "3/c", "4/c"]);
    }
}
