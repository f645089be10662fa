//! Runs a suite of programs that must not compile, on any version of Rust.
//!
//! The wording of rustc changes between versions, so only the version that recorded the `.stderr` files must
//! repeat them. On another one, each program must fail with the recorded error codes and our own messages.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// The version that recorded the `.stderr` files. The workflows use it too.
const RECORDED_BY: &str = "rustc 1.100.";

/// The directory of the copies, in the process that records their errors.
const COPIES: &str = "HYDRACACHE_TEST_COPIES";

/// Our messages have no code if a macro reports them, and one of these if a trait does.
const CODES_OF_TRAITS: [&str; 2] = ["E0277", "E0599"];

/// Parts of the messages that rustc itself reports in the same ways.
const WORDS_OF_RUSTC: &[&str] = &[
    " between threads safely",
    "`` found for ",
    "the trait bound ",
    "cannot find ",
    "unused ",
    "implementation is not supported",
];

/// Checks the programs in `directory` and below. `trybuild` must pass its pattern to `compile_fail`.
///
/// The name of the calling test must contain `refused_programs`. `scratch` is its `CARGO_TARGET_TMPDIR`.
pub fn check(directory: &str, scratch: &str, trybuild: impl Fn(PathBuf)) {
    if let Some(copies) = env::var_os(COPIES) {
        return trybuild(Path::new(&copies).join("**/*.rs"));
    }
    let rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into())).arg("-V").output();
    if rustc.unwrap().stdout.starts_with(RECORDED_BY.as_bytes()) {
        return trybuild(Path::new(directory).join("**/*.rs"));
    }
    assert!(env::var_os("TRYBUILD").is_none(), "only {RECORDED_BY}x may record the errors");

    let copies = Path::new(scratch).join(directory);
    let programs = programs(Path::new(directory));
    let copy_of = |program: &Path| Path::new(scratch).join(program);
    let _ = fs::remove_dir_all(&copies);
    for program in &programs {
        fs::create_dir_all(copy_of(program).parent().unwrap()).unwrap();
        fs::copy(program, copy_of(program)).unwrap();
    }
    record_errors(&copies);
    let mut lost = Vec::new();
    for file in programs.iter().map(|program| program.with_extension("stderr")) {
        let [recorded, actual] = [&file, &copy_of(&file)].map(|file| fs::read_to_string(file).unwrap());
        lost.extend(
            lost_errors(&recorded, &actual).iter().map(|error| format!("{}: {error}", file.display())),
        );
    }
    assert!(lost.is_empty(), "these errors are missing in {}:\n{}", copies.display(), lost.join("\n"));
}

/// trybuild reads its mode from the environment, so this needs a process. It fails if a program compiles.
fn record_errors(copies: &Path) {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["refused_programs", "--include-ignored"]);
    let output = test.env(COPIES, copies).env("TRYBUILD", "overwrite").output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// The Rust files in a directory and below.
pub fn programs(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(programs(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}

/// The recorded errors that another compiler has not reported, or less often.
pub fn lost_errors(recorded: &str, actual: &str) -> Vec<String> {
    let mut unmatched = errors(actual);
    let mut lost = Vec::new();
    for error in errors(recorded) {
        match unmatched.iter().position(|other| *other == error) {
            Some(at) => _ = unmatched.remove(at),
            None => lost.push(error),
        }
    }
    lost
}

/// What must not depend on the compiler, of each error in its output.
fn errors(output: &str) -> Vec<String> {
    // A heading ends at the place of the error.
    let headings = output.split("\n\n").map(|message| message.split(" --> ").next().unwrap().trim());
    headings
        .filter_map(|heading| heading.strip_prefix("error")?.split_once(": "))
        .map(|(code, message)| lasting_part(code, message))
        .collect()
}

fn lasting_part(code: &str, message: &str) -> String {
    // The compiler chooses how it spells the types in backticks.
    let without_types = message.split('`').step_by(2).collect::<Vec<_>>().join("``");
    let has_words_of_rustc = WORDS_OF_RUSTC.iter().any(|words| without_types.contains(words));
    if code.is_empty() && !has_words_of_rustc {
        format!("error: {message}")
    } else if CODES_OF_TRAITS.iter().any(|known| code.contains(known)) && !has_words_of_rustc {
        format!("error{code}: {without_types}")
    } else {
        format!("error{code}")
    }
}
