//! `cargo xtask build-time`: compares the build time of annotated functions with that of hand-written cache
//! calls.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

use anyhow::Context as _;

use crate::workspace;

/// The number of functions in each crate.
const FUNCTIONS: usize = 200;

/// The number of measured builds of each crate.
const ROUNDS: usize = 3;

/// A cargo command to measure.
struct Goal {
    name: &'static str,
    command: &'static str,
    /// The aim: the build time of annotated functions divided by that of hand-written calls is at most this.
    aim: f64,
}

const GOALS: &[Goal] = &[
    Goal { name: "cargo check", command: "check", aim: 2.0 },
    Goal { name: "cargo build", command: "build", aim: 1.3 },
];

/// Builds both crates in turns and prints the medians and their ratio.
pub(crate) fn run() -> anyhow::Result<()> {
    let own = PathBuf::from(workspace::metadata()?.target_directory).join("build-time");
    let crates = [("annotated", annotated()), ("by_hand", manual())];
    write_crates(&own, &crates)?;
    let [annotated, manual] = crates.map(|(name, _)| name);
    println!(
        "A library of {FUNCTIONS} functions with compiled dependencies; medians of {ROUNDS} builds. CPU time is the sum over \
         all cores. On a busy machine it is more reliable than the elapsed time.\n"
    );
    println!(
        "| command | time | `#[cached]` | hand-written `get_or_load` | ratio | aim |\n\
         |---|---|---:|---:|---:|---|"
    );
    for goal in GOALS {
        let mut times = [Vec::new(), Vec::new()];
        // The first round also compiles the dependencies and does not count.
        for round in 0..=ROUNDS {
            for (name, times) in [annotated, manual].into_iter().zip(&mut times) {
                let time = build(&own, name, goal)?;
                if round > 0 {
                    times.push(time);
                }
            }
        }
        for line in lines(goal, &times) {
            println!("{line}");
        }
    }
    Ok(())
}

/// The time of one build.
#[derive(Debug, Clone, Copy)]
struct BuildTime {
    elapsed: Duration,
    /// Known on Linux only.
    cpu: Option<Duration>,
}

/// Builds one crate again, without its dependencies, and measures the time.
fn build(own: &Path, name: &str, goal: &Goal) -> anyhow::Result<BuildTime> {
    let folder = own.join("crates").join(name).join("src");
    let sources = fs::read_dir(&folder).with_context(|| format!("cannot read {}", folder.display()))?;
    for source in sources {
        // A source file that is newer than the last build makes cargo build again.
        let source = fs::File::options().append(true).open(source?.path())?;
        source.set_modified(SystemTime::now())?;
    }
    let mut command = Command::new(workspace::cargo_program());
    command.current_dir(own.join("crates"));
    command.args([goal.command, "--quiet", "--offline", "--package", name]);
    command.arg("--target-dir").arg(own.join("target"));
    let (started, cpu_before) = (Instant::now(), cpu_time_of_children());
    workspace::run(command)?;
    let elapsed = started.elapsed();
    let cpu = cpu_time_of_children().zip(cpu_before).map(|(after, before)| after.saturating_sub(before));
    Ok(BuildTime { elapsed, cpu })
}

/// The CPU time of all finished child processes and their children.
fn cpu_time_of_children() -> Option<Duration> {
    read_ticks(&fs::read_to_string("/proc/self/stat").ok()?)
}

/// The sum of the fields 16 and 17 of `/proc/self/stat`, in ticks of 10 ms. The second field is a name in
/// parentheses that may contain spaces and parentheses.
fn read_ticks(stat: &str) -> Option<Duration> {
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(13);
    let mut ticks = || fields.next()?.parse::<u64>().ok();
    Some(Duration::from_millis(10 * (ticks()? + ticks()?)))
}

/// The lines of the table for one command.
fn lines(goal: &Goal, [annotated, manual]: &[Vec<BuildTime>; 2]) -> Vec<String> {
    let elapsed = |times: &[BuildTime]| median(times.iter().map(|time| time.elapsed).collect());
    let cpu = |times: &[BuildTime]| median(times.iter().filter_map(|time| time.cpu).collect());
    let lines =
        [("elapsed", elapsed(annotated).zip(elapsed(manual))), ("CPU", cpu(annotated).zip(cpu(manual)))];
    let Goal { name, aim, .. } = goal;
    let line = |(time, medians): (_, Option<(f64, f64)>)| {
        let (annotated, manual) = medians?;
        let ratio = annotated / manual;
        let outcome = if ratio <= *aim { "met" } else { "**missed**" };
        Some(format!(
            "| {name} | {time} | {annotated:.2} s | {manual:.2} s | {ratio:.2} | at most {aim:.1}: {outcome} |"
        ))
    };
    lines.into_iter().filter_map(line).collect()
}

/// In seconds.
fn median(mut times: Vec<Duration>) -> Option<f64> {
    times.sort_unstable();
    times.get(times.len() / 2).map(Duration::as_secs_f64)
}

/// Writes a workspace with both crates, and copies our lockfile so that the dependencies have the same
/// versions.
fn write_crates(own: &Path, crates: &[(&str, String)]) -> anyhow::Result<()> {
    let root = own.join("crates");
    fs::create_dir_all(&root).with_context(|| format!("cannot make {}", root.display()))?;
    let names: Vec<_> = crates.iter().map(|(name, _)| format!("\"{name}\"")).collect();
    // The same debug information as in our own profile. Not incremental: each build must do all the work.
    let manifest = format!(
        "[workspace]\nresolver = \"3\"\nmembers = [{}]\n\n[profile.dev]\ndebug = \"line-tables-only\"\n\
         incremental = false\n",
        names.join(", ")
    );
    fs::write(root.join("Cargo.toml"), manifest)?;
    fs::copy(workspace::root().join("Cargo.lock"), root.join("Cargo.lock"))?;
    for (name, source) in crates {
        let folder = root.join(name);
        fs::create_dir_all(folder.join("src"))?;
        fs::write(folder.join("Cargo.toml"), package(name))?;
        fs::write(folder.join("src/lib.rs"), source)?;
    }
    Ok(())
}

fn package(name: &str) -> String {
    format!(
        "[package]\nname = \"{name}\"\nversion = \"0.0.0\"\nedition = \"2024\"\n\n[dependencies]\n\
         hydracache = {{ path = '{}' }}\nserde = {{ version = \"1\", features = [\"derive\"] }}\n",
        workspace::root().join("hydracache").display()
    )
}

/// The code that both crates share.
const COMMON: &str = r#"use serde::{Deserialize, Serialize};

#[derive(Clone, Default)]
pub struct Db;

#[derive(Clone, Serialize, Deserialize)]
pub struct User {
    pub id: u64,
    pub name: String,
}

#[derive(Debug, Clone)]
pub struct DbError;

impl std::fmt::Display for DbError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the database failed")
    }
}

impl std::error::Error for DbError {}

impl Db {
    pub async fn query(&self, id: u64, table: u32) -> Result<User, DbError> {
        if id == 0 { Err(DbError) } else { Ok(User { id, name: table.to_string() }) }
    }
}
"#;

/// Functions with `#[cached]`.
fn annotated() -> String {
    let function = |at: usize| {
        format!(
            r#"
#[cached(name = "users.get{at}", key = "user:{{id}}", tags = ["users", "user:{{id}}"], ttl = "5m")]
pub async fn get_user{at}(db: &Db, id: u64) -> Result<User, DbError> {{
    db.query(id, {at}).await
}}
"#
        )
    };
    crate_of("use hydracache::cached;\n", function)
}

/// The same functions, each with a hand-written call of the cache.
fn manual() -> String {
    let function = |at: usize| {
        format!(
            r#"
pub async fn get_user{at}(cache: &HydraCache, db: &Db, id: u64) -> CacheResult<User> {{
    let key = CacheKeyBuilder::new().segment("users.get{at}").entity("user", id).build();
    let options = CacheOptions::new().ttl(Duration::from_secs(300)).tag("users").tag(format!("user:{{id}}"));
    let db = db.clone();
    cache.get_or_load(key.as_str(), options, move || async move {{ db.query(id, {at}).await }}).await
}}
"#
        )
    };
    let uses = "use std::time::Duration;\nuse hydracache::{CacheKeyBuilder, CacheOptions, CacheResult, HydraCache};\n";
    crate_of(uses, function)
}

fn crate_of(uses: &str, function: impl Fn(usize) -> String) -> String {
    let mut library = format!("{uses}{COMMON}");
    library.extend((0..FUNCTIONS).map(function));
    library
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_crates_have_the_same_functions() {
        for library in [annotated(), manual()] {
            assert_eq!(library.matches("pub async fn get_user").count(), FUNCTIONS);
            assert!(library.contains("pub async fn get_user199("), "{library}");
        }
    }

    #[test]
    fn a_line_has_the_medians_and_says_whether_the_aim_is_met() {
        let goal = |aim| Goal { name: "check", command: "check", aim };
        let time = |seconds| {
            let elapsed = Duration::from_secs(seconds);
            BuildTime { elapsed, cpu: Some(elapsed * 2) }
        };
        let times = [[13, 11, 12].map(time).to_vec(), [30, 10, 10].map(time).to_vec()];
        let elapsed = "| check | elapsed | 12.00 s | 10.00 s | 1.20 | at most 1.3: met |";
        assert_eq!(
            lines(&goal(1.3), &times),
            [elapsed, "| check | CPU | 24.00 s | 20.00 s | 1.20 | at most 1.3: met |"]
        );
        assert!(lines(&goal(1.1), &times)[0].ends_with("| at most 1.1: **missed** |"));
    }

    #[test]
    fn without_cpu_times_there_is_one_line() {
        let times = || vec![BuildTime { elapsed: Duration::from_secs(1), cpu: None }];
        assert_eq!(lines(&GOALS[0], &[times(), times()]).len(), 1);
    }

    #[test]
    fn cpu_time_is_read_behind_a_name_with_spaces_and_parentheses() {
        let stat = "12 (a) name)) S 1 2 3 4 5 6 7 8 9 10 11 12 150 50 20 0 1";
        assert_eq!(read_ticks(stat), Some(Duration::from_secs(2)));
        assert_eq!(read_ticks("12 (name) S 1 2"), None);
    }
}
