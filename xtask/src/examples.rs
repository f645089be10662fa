//! `cargo xtask earlier-examples`: the examples of earlier releases run unchanged with today's library.
//!
//! The small ones without a server have copies in the repository, because a shallow clone has no history. The
//! soak takes the others from git. An example is left out if today's has the same code: `examples/tests` runs
//! that one.

mod compiler;
mod example;
mod usage;

use std::collections::HashSet;
use std::fs;
use std::process::Command;
use std::sync::Mutex;
use std::thread;

use anyhow::ensure;

use crate::release::{self, RELEASES};
use crate::servers::Servers;
use crate::workspace;
use compiler::Compiler;
use example::Example;

/// Has a folder for each release. At that depth, a copy finds `examples/data` as its original does.
const COPIES: &str = "examples/releases";

/// In the folder of a release: the output that its tests have expected.
const LAST_LINES: &str = "last_lines.txt";

/// Runs the copies, or with `from_git` the other examples. `only` is a part of `<release>/<example>`.
pub(crate) fn run(from_git: bool, only: &str) -> anyhow::Result<()> {
    // Any test program gives the dependencies the features that they have in the other tests.
    let build =
        workspace::cargo(&["build", "--workspace", "--all-features", "--lib", "--test=no_allocation"]);
    let examples = if from_git { without_a_copy()? } else { with_new_code(copies()?, todays()?) };
    let examples = examples.into_iter().filter(|example| example.label().contains(only)).collect();
    check_all(examples, &Compiler::after(build)?, from_git.then(Servers::start).transpose()?.as_ref())
}

/// Runs the copies with the libraries that this cargo command builds.
pub(crate) fn run_copies(build: Command) -> anyhow::Result<()> {
    check_all(with_new_code(copies()?, todays()?), &Compiler::after(build)?, None)
}

/// Copies the small examples of a release, unless a copy has the same code.
pub(crate) fn freeze(commit: &str) -> anyhow::Result<()> {
    let folder = workspace::root().join(COPIES).join(commit);
    let others = copies()?.into_iter().filter(|copy| copy.release != commit).collect();
    let mut last_lines = Vec::new();
    for example in with_new_code(of_release(commit)?, others).into_iter().filter(usage::is_small) {
        fs::create_dir_all(&folder)?;
        fs::copy(&example.main, folder.join(format!("{}.rs", example.name)))?;
        last_lines.extend(example.last_line.map(|line| line + "\n"));
        fs::write(folder.join(LAST_LINES), last_lines.concat())?;
    }
    Ok(())
}

fn todays() -> anyhow::Result<Vec<Example>> {
    Example::all_in(&workspace::root().join("examples/src/bin"), "today", &[])
}

fn copies() -> anyhow::Result<Vec<Example>> {
    let mut all = Vec::new();
    for commit in RELEASES {
        let folder = workspace::root().join(COPIES).join(commit);
        if folder.exists() {
            let last_lines = fs::read_to_string(folder.join(LAST_LINES))?;
            all.extend(Example::all_in(&folder, commit, &last_lines.lines().collect::<Vec<_>>())?);
        }
    }
    Ok(all)
}

fn of_release(commit: &str) -> anyhow::Result<Vec<Example>> {
    let package = release::unpack(commit)?.join("examples");
    let tests = fs::read_to_string(package.join("tests/programs.rs"))?;
    Example::all_in(&package.join("src/bin"), commit, &tests.split('"').collect::<Vec<_>>())
}

fn without_a_copy() -> anyhow::Result<Vec<Example>> {
    let mut all = Vec::new();
    for commit in RELEASES {
        all.extend(of_release(commit)?);
    }
    Ok(with_new_code(all, todays()?.into_iter().chain(copies()?).collect()))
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
