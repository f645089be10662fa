//! `cargo xtask build-time`: what one more cached function costs its user, beside the same with `cached`.
//!
//! Each form of a function is compiled once with one function and once with many. The difference, less that
//! of the same functions without a cache, is divided by the number of further functions. So the fixed cost of
//! a library is not in it.
//!
//! `cargo check` also checks the functions of a handle that nobody calls.

mod costs;
mod forms;
mod memoize;
mod package;
mod programs;

use std::process::ExitCode;

use anyhow::ensure;
use xtask_lib::Task;

use self::forms::{FORMS, Form, OURS, PEER};
use self::package::{Goal, Package};
use self::programs::{ONE_FUNCTION, READ_WRITE_AND_GET};

/// How many functions the larger program has. Counts are exact, so they need fewer than times.
const COUNTED: usize = 20;
const TIMED: usize = 50;

/// A time is the least of this many builds.
const ROUNDS: usize = 3;

/// The most bytes that the first cached function may add to a stripped binary.
const FIRST_FUNCTION_BYTES: f64 = 2_330_000.0;

/// How much larger a program may be that also writes and uses the manual API, but has no second tier.
const WITHOUT_TIER_RATIO: f64 = 1.18;

fn main() -> ExitCode {
    xtask_lib::main(|task| match task {
        Task::BuildTime { check: true, .. } => check(),
        Task::BuildTime { memoize: true, .. } => memoize::compare(),
        Task::BuildTime { .. } => run(),
        Task::CheckCosts => costs::check(),
        other => other.refuse(),
    })
}

/// Fails if the LLVM IR of a form has grown past its limit.
fn check() -> anyhow::Result<()> {
    let mut package = Package::write()?;
    println!("| one more | lines of LLVM IR | limit |\n|---|--:|--:|");
    let mut too_large = Vec::new();
    for (form, limit) in FORMS {
        let lines = cost(&mut package, form, Goal::Ir)?;
        println!("| {} | {lines:.0} | {limit} |", form.title);
        too_large.extend((lines > f64::from(*limit)).then_some(form.title));
    }
    ensure!(
        too_large.is_empty(),
        "too much code is compiled for each: {}. The programs and their IR are in {}; move what has grown into a \
         function without type parameters",
        too_large.join(", "),
        package.folder().display(),
    );
    Ok(())
}

/// Prints all figures.
fn run() -> anyhow::Result<()> {
    let mut package = Package::write()?;
    println!("| one more async function | HydraCache | `cached` | ratio |\n|---|--:|--:|--:|");
    for (goal, title) in [
        (Goal::Ir, "lines of LLVM IR"),
        (Goal::Size, "bytes in a stripped release binary"),
        (Goal::Release, "release build, ms"),
        (Goal::Debug, "debug build, ms"),
        (Goal::Check, "`cargo check`, ms"),
    ] {
        let (ours, peer) = (cost(&mut package, &OURS, goal)?, cost(&mut package, &PEER, goal)?);
        println!("| {title} | {ours:.0} | {peer:.0} | {:.2} |", ours / peer);
    }
    let (ours, peer) = (first_function(&mut package, &OURS)?, first_function(&mut package, &PEER)?);
    println!("| bytes for the first function | {ours:.0} | {peer:.0} | {:.2} |\n", ours / peer);
    check()
}

/// Fails if the fixed cost of the library has grown past one of its limits.
fn check_sizes() -> anyhow::Result<()> {
    let mut package = Package::write()?;
    check_first_function(&mut package).and(check_without_tier(&package))
}

fn check_without_tier(package: &Package) -> anyhow::Result<()> {
    let ratio = package.size_of(READ_WRITE_AND_GET)? / package.size_of(ONE_FUNCTION)?;
    println!(
        "a program with a read, a write and `get` is {ratio:.3} times as large as one with a single function; the \
         limit is {WITHOUT_TIER_RATIO}"
    );
    ensure!(
        ratio <= WITHOUT_TIER_RATIO,
        "a program without a tier links too much; reach the tier and the codecs through a pointer that the tier sets"
    );
    Ok(())
}

fn check_first_function(package: &mut Package) -> anyhow::Result<()> {
    let bytes = first_function(package, &OURS)?;
    println!("the first function adds {bytes} bytes; the limit is {FIRST_FUNCTION_BYTES}");
    ensure!(
        bytes <= FIRST_FUNCTION_BYTES,
        "the first function adds too much; reach optional parts through a pointer that only their option sets"
    );
    Ok(())
}

fn first_function(package: &mut Package, form: &Form) -> anyhow::Result<f64> {
    Ok(package.measure(form, 1, Goal::Size)? - package.measure(form.uncached(), 1, Goal::Size)?)
}

/// What one more function of this form costs, above the same function without a cache.
fn cost(package: &mut Package, form: &Form, goal: Goal) -> anyhow::Result<f64> {
    let many = if matches!(goal, Goal::Debug | Goal::Check) { TIMED } else { COUNTED };
    let mut of_one_more = |form: &Form| -> anyhow::Result<f64> {
        Ok(for_each_further(package.measure(form, 1, goal)?, package.measure(form, many, goal)?, many))
    };
    Ok(of_one_more(form)? - of_one_more(form.uncached())?)
}

#[allow(clippy::cast_precision_loss, reason = "there are few functions")]
fn for_each_further(of_one: f64, of_many: f64, many: usize) -> f64 {
    (of_many - of_one) / (many - 1) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fixed_cost_is_not_counted() {
        assert_eq!(for_each_further(1_000.0 + 7.0, 1_000.0 + 7.0 * 20.0, 20).to_string(), "7");
    }
}
