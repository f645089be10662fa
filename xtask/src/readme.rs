//! `cargo xtask check-readme`: cargo and xtask accept each command of the README, and its number of crates
//! is true.
//!
//! It compiles nothing. The tests of the examples run the programs, and the soak runs the quick tests.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use clap::Parser as _;

use crate::cli::CommandLine;
use crate::workspace;

pub(crate) fn check() -> anyhow::Result<()> {
    let readme = std::fs::read_to_string(workspace::root().join("README.md"))?;
    let commands = commands(&readme);
    ensure!(commands.len() > 2, "README.md has lost its commands");
    for words in &commands {
        let accepted = match words[0] {
            "xtask" => CommandLine::try_parse_from(words).map(drop).map_err(Into::into),
            "demo" => plan_demo(),
            _ => plan(without_running(words)),
        };
        accepted.with_context(|| format!("README.md: `cargo {}` does not work", words.join(" ")))?;
    }
    println!("check-readme: {} commands are accepted", commands.len());
    let crates = format!("{} crates", default_crates()?);
    ensure!(
        readme.contains(&format!(" {crates}")),
        "README.md: the default features need {crates}; correct the number"
    );
    Ok(())
}

/// The number of crates that a program on Linux compiles for `hydracache`, including ours.
fn default_crates() -> anyhow::Result<usize> {
    let mut tree = workspace::cargo(&["tree", "-p", "hydracache", "--edges=normal,build", "--prefix=none"]);
    let tree = tree.arg("--target=x86_64-unknown-linux-gnu").output()?;
    ensure!(tree.status.success(), "`cargo tree` failed: {}", String::from_utf8_lossy(&tree.stderr));
    let lines = String::from_utf8(tree.stdout)?;
    Ok(lines.lines().map(|line| line.trim_end_matches(" (*)")).collect::<BTreeSet<_>>().len())
}

/// The alias ends with `--`, so cargo would pass the options of `plan` to the program.
fn plan_demo() -> anyhow::Result<()> {
    let config = std::fs::read_to_string(workspace::root().join(".cargo/config.toml"))?;
    let alias = config.lines().find_map(|line| line.strip_prefix("demo = \"")?.strip_suffix(" --\""));
    let alias = alias.context(".cargo/config.toml has no alias `demo` that ends with `--`")?;
    plan(without_running(&alias.split(' ').collect::<Vec<_>>()))
}

/// A cargo command with these words that starts no program and no browser.
fn without_running(words: &[&str]) -> Command {
    let words = words.iter().filter(|word| **word != "--open");
    workspace::cargo(&words.map(|word| if *word == "run" { "build" } else { word }).collect::<Vec<_>>())
}

/// Lets cargo select the packages, targets and features of a command, without building them.
fn plan(mut command: Command) -> anyhow::Result<()> {
    // The variable lets a stable cargo accept the option.
    command.args(["--unit-graph", "-Zunstable-options"]).env("RUSTC_BOOTSTRAP", "1").stdout(Stdio::null());
    workspace::run(command)
}

/// The words after `cargo` of each command for this workspace, without the arguments of its program.
fn commands(readme: &str) -> Vec<Vec<&str>> {
    let rests = readme.split("cargo ").skip(1).filter_map(|rest| rest.split(['`', '#', '\n']).next());
    let all = rests.map(|rest| rest.split_whitespace().take_while(|word| *word != "--").collect::<Vec<_>>());
    all.filter(|words| matches!(words.first(), Some(&("xtask" | "demo"))) || words.contains(&"-p")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_found_in_blocks_and_in_the_text() {
        let readme =
            "A=1 cargo run -p a -- --replay # why\ncargo xtask test\n`cargo add b`, `cargo doc -p c` or";
        assert_eq!(commands(readme), [&["run", "-p", "a"][..], &["xtask", "test"], &["doc", "-p", "c"]]);
    }

    #[test]
    fn the_alias_of_the_demo_is_checked() {
        assert_eq!(commands("A=1 cargo demo --replay # why"), [["demo", "--replay"]]);
        plan_demo().unwrap();
    }

    #[test]
    fn a_program_without_its_feature_is_refused() {
        let run = |features| {
            plan(without_running(&["run", "-p", "hydracache-examples", "--bin", "sandbox", features]))
        };
        run("--features=sandbox").unwrap();
        run("--features=redis").unwrap_err();
    }
}
