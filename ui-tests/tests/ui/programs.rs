//! What is expected of a program, and how all programs of a folder are checked.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::{env, fs, io, thread};

use crate::compiler::Compiler;
use crate::{diff, messages};

/// Checks the programs of a folder on all cores. Panics with all failures.
pub(crate) fn check_all(folder: &str, check: impl Fn(&Path) -> io::Result<()> + Sync) -> io::Result<()> {
    let mut programs = Vec::new();
    find(Path::new(folder), &mut programs)?;
    if let Ok(selected) = env::var("PROGRAMS") {
        programs.retain(|program| program.to_string_lossy().contains(&selected));
    }
    let failure = |program: &PathBuf| Some(format!("{}: {}", program.display(), check(program).err()?));
    let threads = thread::available_parallelism()?.get();
    let failures: Vec<String> = thread::scope(|scope| {
        let shares =
            (0..threads).map(|first| programs.iter().skip(first).step_by(threads).filter_map(&failure));
        let workers: Vec<_> = shares.map(|share| scope.spawn(|| share.collect::<Vec<_>>())).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("failures are returned")).collect()
    });
    assert!(failures.is_empty(), "{} of {}:\n\n{}", failures.len(), programs.len(), failures.join("\n"));
    Ok(())
}

fn find(folder: &Path, programs: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            find(&path, programs)?;
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            programs.push(path);
        }
    }
    Ok(())
}

/// Compiles a program and runs it.
pub(crate) fn runs(compiler: &Compiler, program: &Path) -> io::Result<()> {
    let name = program.with_extension("").to_string_lossy().replace(['/', '\\'], "-");
    let executable = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    expect_success(&compiler.build(program, &executable)?, "does not compile")?;
    let output = Command::new(&executable).output()?;
    fs::remove_file(&executable)?;
    expect_success(&output, "compiles, but fails")
}

fn expect_success(output: &Output, failure: &str) -> io::Result<()> {
    if output.status.success() {
        return Ok(());
    }
    Err(io::Error::other(format!("{failure}\n{}", String::from_utf8_lossy(&output.stderr))))
}

/// Compares the errors of a program with its `.stderr` file. With `update`, other errors are written to the
/// file.
pub(crate) fn is_refused(compiler: &Compiler, program: &Path, update: bool) -> io::Result<()> {
    let output = compiler.check(program)?;
    if output.status.success() {
        return Err(io::Error::other("compiles, but should not"));
    }
    let errors = messages::normalize(&String::from_utf8_lossy(&output.stderr));
    if let Some(case) = case_without_error(program, &fs::read_to_string(program)?, &errors) {
        return Err(io::Error::other(format!("`mod {case}` has no error, but should")));
    }
    let file = program.with_extension("stderr");
    let expected = if file.exists() { fs::read_to_string(&file)? } else { String::new() };
    if errors.lines().eq(expected.lines()) {
        return Ok(());
    }
    if update {
        return fs::write(file, errors);
    }
    let difference = diff::lines(&expected, &errors);
    Err(io::Error::other(format!("has other errors; UPDATE_EXPECTED=1 accepts them\n{difference}")))
}

/// In a program that begins with `mod`, each module is a case. The errors of one must not hide that another
/// one compiles.
fn case_without_error<'a>(program: &Path, source: &'a str, errors: &str) -> Option<&'a str> {
    if !source.starts_with("mod ") {
        return None;
    }
    let place = format!("{}:", program.file_name()?.display());
    let line_of = |error: &str| error.split_once(&place)?.1.split_once(':')?.0.parse().ok();
    let errors = errors.split("\n\n").filter(|message| message.starts_with("error"));
    let lines_with_errors: Vec<usize> = errors.filter_map(line_of).collect();
    let mut case = None;
    for (line, number) in source.lines().zip(1..) {
        let name = line.strip_prefix("mod ").and_then(|rest| rest.split(' ').next());
        if name.is_some() && case.is_some() {
            break;
        }
        case = name.or(case).filter(|_| !lines_with_errors.contains(&number));
    }
    case
}
