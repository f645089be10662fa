//! What a small program pays for `hydracache-memoize` alone, compared with `cached`.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::ensure;
use xtask_lib::workspace;

use crate::package::timed;

const MAX_CRATES: usize = 12;
const MAX_FIRST_BYTES: u64 = 51_000;
const MAX_FURTHER_BYTES: u64 = 13_300;

/// The larger program has this many functions more.
const FURTHER: u64 = 10;

/// What a library adds to a stripped release build.
struct Cost {
    crates: usize,
    cold_build: Duration,
    first_bytes: u64,
    further_bytes: u64,
}

/// Prints the figures of both libraries.
pub(crate) fn compare() -> anyhow::Result<()> {
    let ours = of_ours()?;
    let peer = measure("cached = '4.2'", "#[cached::macros::cached]")?;
    print(&[("`hydracache-memoize`", &ours), ("`cached`", &peer)]);
    Ok(())
}

/// Fails if the crates or the bytes have grown past their limits.
pub(crate) fn check() -> anyhow::Result<()> {
    let ours = of_ours()?;
    print(&[("`hydracache-memoize`", &ours)]);
    ensure!(
        ours.crates <= MAX_CRATES
            && ours.first_bytes <= MAX_FIRST_BYTES
            && ours.further_bytes <= MAX_FURTHER_BYTES,
        "`hydracache-memoize` may add {MAX_CRATES} crates, {MAX_FIRST_BYTES} bytes for the first function and \
         {MAX_FURTHER_BYTES} for each further one"
    );
    Ok(())
}

fn print(libraries: &[(&str, &Cost)]) {
    println!("| | crates | cold build, CPU seconds | first function, bytes | each further one |");
    println!("|---|--:|--:|--:|--:|");
    for (name, Cost { crates, cold_build, first_bytes, further_bytes }) in libraries {
        println!("| {name} | {crates} | {:.1} | {first_bytes} | {further_bytes} |", cold_build.as_secs_f64());
    }
}

fn of_ours() -> anyhow::Result<Cost> {
    let path = workspace::root().join("hydracache-runtime/memoize");
    measure(&format!("hydracache-memoize.path = '{}'", path.display()), "#[hydracache_memoize::memoize]")
}

fn measure(dependency: &str, attribute: &str) -> anyhow::Result<Cost> {
    // A new directory, so that the first build is cold.
    let directory = tempfile::tempdir_in(workspace::target()?)?;
    let package = directory.path();
    let manifest = format!(
        "package = {{ name = 'small', edition = '2024' }}\nworkspace = {{}}\nprofile.release.strip = true\n\
         dependencies.{dependency}\n"
    );
    fs::create_dir(package.join("src"))?;
    fs::write(package.join("Cargo.toml"), manifest)?;
    fs::copy(workspace::root().join("Cargo.lock"), package.join("Cargo.lock"))?;

    let (cold_build, with_one) = build(package, &program(attribute, 1))?;
    let (_, with_many) = build(package, &program(attribute, 1 + FURTHER))?;
    let (_, without) = build(package, &program("", 1))?;
    Ok(Cost {
        crates: count_crates(package)?,
        cold_build,
        first_bytes: with_one - without,
        further_bytes: (with_many - with_one) / FURTHER,
    })
}

/// Each function has a key of another size, so that the compiler cannot merge them.
fn program(attribute: &str, functions: u64) -> String {
    let mut blocks = String::new();
    for length in 0..functions {
        _ = write!(
            blocks,
            "{{
                #[derive(Clone, Copy, PartialEq, Eq, Hash)] struct Key(u64, [u64; {length}]);
                #[inline(never)] {attribute} fn first(key: Key) -> u64 {{ key.0 }}
                sum += first(Key(sum, [sum; {length}]));
            }}"
        );
    }
    format!("fn main() {{ let mut sum = std::env::args().len() as u64; {blocks} println!(\"{{sum}}\"); }}")
}

/// Returns the time of the build, and the bytes of the binary.
fn build(package: &Path, program: &str) -> anyhow::Result<(Duration, u64)> {
    fs::write(package.join("src/main.rs"), program)?;
    let time = timed(cargo(package, &["build", "--quiet", "--release", "--target-dir=target"]))?;
    let binary = package.join(format!("target/release/small{}", std::env::consts::EXE_SUFFIX));
    Ok((time, fs::metadata(binary)?.len()))
}

fn count_crates(package: &Path) -> anyhow::Result<usize> {
    let tree = workspace::output(&mut cargo(package, &["tree", "--edges=normal,build", "--prefix=none"]))?;
    // The first line is the program itself.
    let crates: BTreeSet<_> = tree.lines().skip(1).map(|line| line.trim_end_matches(" (*)")).collect();
    Ok(crates.len())
}

fn cargo(package: &Path, arguments: &[&str]) -> Command {
    let mut command = workspace::cargo(arguments);
    command.current_dir(package);
    command
}
