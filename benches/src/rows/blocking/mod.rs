//! Pure blocking functions: `#[memoize]`, `#[cached]`, and the plain forms of other libraries.
//!
//! The tables of these functions are statics. So each sample runs in a new process, which has empty tables
//! and new hash seeds.

mod cases;
pub(crate) mod context;
mod libraries;
pub(crate) mod limits;

use std::env;
use std::process::{Command, Stdio};

use hydracache::HydraCache;

use self::cases::{CASES, Sample};
use self::libraries::{LIBRARIES, MEMOIZE, PLAIN_CACHED};
use crate::contestants::ours::runtime_with;
use crate::number::short;
use crate::rounds::{Effort, Figures, named};
use crate::table::Section;

/// Internal option: print one sample of a case and a library, as a child process.
pub(crate) const CHILD: &str = "blocking-sample";

pub(crate) const TITLE: &str = "Pure blocking functions";

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new(TITLE);
    section.note(
        "The bodies are trivial. Each attribute has its defaults, except where a line needs a size: `cached` and \
         `memoize` are then unbounded, and `memoize` has a table for each thread, without a lock. quick_cache and moka use \
         `get` and `insert`. Hits cycle through 1,000 keys, and a string has 20 bytes. Misses fill an empty table \
         with 10,000 keys. The recursion counts the paths through a grid of 300 × 300. Each sample runs in a new \
         process. With more threads than cores, a time includes the wait for a core.",
    );
    let ratio_title = format!("{MEMOIZE} ÷ {PLAIN_CACHED}");
    let mut header = vec!["nanoseconds"];
    header.extend(LIBRARIES.map(|library| library.name));
    header.push(&ratio_title);
    section.table(&header);
    for case in &CASES {
        let figures = take_turns(case.name, LIBRARIES.map(|library| library.name), effort);
        let mut line = vec![case.name.to_owned()];
        line.extend(figures.iter().map(|library| short(library.median())));
        // The project's README divides the medians of this table. `Figures::ratio` would give another figure.
        line.push(short(named(&figures, MEMOIZE).median() / named(&figures, PLAIN_CACHED).median()));
        section.line(line);
    }
    section
}

/// Panics unless all libraries return the same results.
fn take_turns<const N: usize>(case: &str, libraries: [&'static str; N], effort: Effort) -> [Figures; N] {
    let rounds = if effort.quick { 1 } else { 15 };
    let mut all = libraries.map(|name| Figures { name, samples: Vec::new() });
    let mut first_checksum = None;
    for _ in 0..rounds {
        for figures in &mut all {
            let Sample { nanos, checksum, .. } = sample_in_child(case, figures.name);
            assert_eq!(checksum, *first_checksum.get_or_insert(checksum), "{}: {case}", figures.name);
            figures.samples.push(nanos);
        }
    }
    all
}

fn sample_in_child(case: &str, library: &str) -> Sample {
    let mut child = Command::new(env::current_exe().expect("the program has a path"));
    child.args([&format!("--{CHILD}"), case, library]).stderr(Stdio::inherit());
    let output = child.output().expect("the program can start itself");
    let sample = parse(&String::from_utf8_lossy(&output.stdout));
    sample.unwrap_or_else(|| panic!("{library}: {case}: {}", output.status))
}

fn parse(line: &str) -> Option<Sample> {
    let mut words = line.split_whitespace();
    Some(Sample {
        nanos: words.next()?.parse().ok()?,
        operations: words.next()?.parse().ok()?,
        checksum: words.next()?.parse().ok()?,
    })
}

pub(crate) fn print_sample(case: &str, library: &str) -> Result<(), String> {
    let Sample { nanos, operations, checksum } = match context::sample(case, library) {
        Some(sample) => sample,
        None => sample(case, library)?,
    };
    println!("{nanos} {operations} {checksum}");
    Ok(())
}

fn sample(case: &str, library: &str) -> Result<Sample, String> {
    let Some(case) = CASES.iter().find(|known| known.name == case) else {
        return Err(format!("there is no line `{case}`"));
    };
    let Some(library) = LIBRARIES.iter().find(|known| known.name == library) else {
        return Err(format!("there is no column {library}"));
    };
    runtime_with(HydraCache::local().build()).install().map_err(|error| error.to_string())?;
    Ok((case.run)(library))
}
