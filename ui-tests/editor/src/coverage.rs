//! `cargo xtask check-coverage`: annotated bodies get line counts, and coverage changes no answer.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use cargo_metadata::Message;
use xtask_lib::workspace;

use crate::{prepare, probes, source, target, tool};

/// The accepted forms, in both editions, and those of `#[memoize]`.
const ACCEPTED: [&[&str]; 3] = [
    &["rustc", "--package=hydracache-memoize", "--test=it"],
    &["rustc", "--package=hydracache-ui-tests", "--test=pass"],
    &["rustc", "--package=hydracache-edition-2021", "--lib"],
];

pub(crate) fn check() -> anyhow::Result<()> {
    prepare()?;
    let counts = target()?.join("counts.profraw");
    let program = run_instrumented(tool("cargo", &["rustc", "--lib"])?, &counts)?;
    let merged = counts.with_extension("profdata");
    workspace::output(llvm("llvm-profdata")?.arg("merge").arg(&counts).arg("-o").arg(&merged))?;
    let mut wrong = Vec::new();
    for name in probes::ALL {
        let mut export = llvm("llvm-cov")?;
        export.args(["export", "-format=lcov", "-instr-profile"]).args([&merged, &program, &source(name)]);
        if let Err(error) = check_counts(&source(name), &workspace::output(&mut export)?) {
            wrong.push(format!("{name}: {error:#}"));
        }
    }
    ensure!(wrong.is_empty(), "{}", wrong.join("\n"));
    println!("check-coverage: the line counts of {} functions are right", probes::ALL.len());

    for arguments in ACCEPTED {
        run_instrumented(workspace::cargo(arguments), &counts)?;
    }
    Ok(())
}

/// Builds one test program with `cargo rustc`, runs it, and returns its path.
fn run_instrumented(mut build: Command, counts: &Path) -> anyhow::Result<PathBuf> {
    build.args(["--profile=test", "--quiet", "--message-format=json-render-diagnostics"]);
    build.args(["--", "-Cinstrument-coverage"]).stderr(Stdio::inherit());
    let messages = workspace::output(&mut build).context("a program does not build with coverage")?;
    let programs = Message::parse_stream(messages.as_bytes()).filter_map(|message| match message {
        Ok(Message::CompilerArtifact(artifact)) => artifact.executable,
        _ => None,
    });
    let program = programs.last().context("cargo has built no program")?.into_std_path_buf();
    let mut tests = workspace::command(&program, &["--quiet"]);
    tests.env("LLVM_PROFILE_FILE", counts);
    workspace::run(tests)?;
    Ok(program)
}

/// The tools that belong to the compiler. Others may not read its format.
fn llvm(name: &str) -> anyhow::Result<Command> {
    let libraries = workspace::output(&mut tool("rustc", &["--print=target-libdir"])?)?;
    let mut command = Command::new(Path::new(&libraries).with_file_name("bin").join(name));
    command.env_remove("LD_LIBRARY_PATH");
    Ok(command)
}

/// `report` has the format of lcov. The function was called once, and has not failed.
fn check_counts(file: &Path, report: &str) -> anyhow::Result<()> {
    let text = std::fs::read_to_string(file)?;
    let count = |words: &str| -> anyhow::Result<u64> {
        let index = text.lines().position(|line| line.contains(words)).context("there is no such line")?;
        let start = format!("DA:{},", index + 1);
        let count = report.lines().find_map(|line| line.strip_prefix(&start));
        Ok(count.with_context(|| format!("`{words}` has no count"))?.parse()?)
    };
    ensure!(count("fn get_user(")? > 0, "the signature counts as not run");
    for (words, expected) in [("let user =", 1), ("return Err(", 0), ("Ok(user)", 1)] {
        let found = count(words)?;
        ensure!(found == expected, "`{words}` has the count {found}, and not {expected}");
    }
    Ok(())
}
