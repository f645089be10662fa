//! The sandbox from outside: its command line, its routes and its page.

mod commands;
#[rustfmt::skip]
mod exported;
mod mistakes;
mod page;
mod profiles;
mod routes;
mod server;

use std::process::Command;

const PROGRAM: &str = env!("CARGO_BIN_EXE_sandbox");

/// Folders of scenarios. Tests run in the folder of their package.
const COURSE: &str = "src/bin/sandbox/scenarios";
const FIXTURES: &str = "tests/page/sandbox/scenarios";
const RELEASED: &str = "../tests/compatibility/samples/ef48b14/scenarios";

/// A command without the user's settings of the sandbox, which could name the user's servers.
fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("HYDRACACHE_SANDBOX_")) {
        command.env_remove(name);
    }
    command
}

fn sandbox(arguments: &[&str]) -> Command {
    let mut command = command(PROGRAM);
    command.args(arguments);
    command
}

/// Runs a command that must exit with this code, and returns all that it has printed.
#[track_caller]
fn output(command: &mut Command, code: i32) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

/// The paths of the scenarios in a folder, in the order of their names.
fn files(folder: &str) -> Vec<String> {
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        paths.filter(|path| path.is_file()).map(|path| path.display().to_string()).collect();
    files.sort();
    files
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in:\n{text}");
}
