//! The package in which the programs are compiled, and what is measured of each.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use xtask_lib::workspace;

use crate::ROUNDS;
use crate::forms::{Form, PEER};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Goal {
    /// Lines of LLVM IR, before any optimisation.
    Ir,
    /// Bytes of the stripped release binary.
    Size,
    /// These three are milliseconds: of CPU time on Linux, and elapsed elsewhere.
    Release,
    Debug,
    Check,
}

pub(super) struct Package {
    folder: PathBuf,
    measured: HashMap<(&'static str, usize, Goal), f64>,
}

impl Package {
    /// It gets our lockfile, so that the dependencies have the same versions.
    pub(super) fn write() -> anyhow::Result<Self> {
        let (folder, root) = (workspace::target()?.join("build-time"), workspace::root());
        fs::create_dir_all(folder.join("src"))
            .with_context(|| format!("cannot make {}", folder.display()))?;
        let manifest = format!(
            r#"[package]
name = "build-time"
edition = "2024"

[workspace]

[dependencies]
cached = {{ version = "4", optional = true, default-features = false, features = ["ahash", "async", "proc_macro", "time_stores"] }}
hydracache = {{ path = '{}' }}
hydracache-db = {{ path = '{}', optional = true }}
serde = {{ version = "1", features = ["derive"] }}
tokio = {{ version = "1", features = ["rt"] }}

[profile.dev]
debug = false
incremental = false

[profile.release]
strip = true
"#,
            root.join("hydracache").display(),
            root.join("hydracache-db").display(),
        );
        fs::write(folder.join("Cargo.toml"), manifest)?;
        fs::copy(root.join("Cargo.lock"), folder.join("Cargo.lock"))?;
        Ok(Self { folder, measured: HashMap::new() })
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The figure of a whole program with this many functions.
    #[allow(clippy::cast_precision_loss, reason = "the counts are far below 2^52")]
    pub(super) fn measure(&mut self, form: &Form, functions: usize, goal: Goal) -> anyhow::Result<f64> {
        if let Some(known) = self.measured.get(&(form.name, functions, goal)) {
            return Ok(*known);
        }
        let build = |arguments: &[&str]| self.build(form, functions, arguments);
        // The first build may also compile the dependencies.
        let least = |arguments: &[&str]| -> anyhow::Result<f64> {
            let times = (0..ROUNDS).map(|_| build(arguments)).collect::<anyhow::Result<Vec<_>>>()?;
            Ok(times.into_iter().min().unwrap_or_default().as_secs_f64() * 1e3)
        };
        let figure = match goal {
            Goal::Ir => {
                let file = self.folder.join(format!("{}_{functions}.ll", form.name));
                let emit = format!("--emit=llvm-ir={}", file.display());
                build(&["rustc", "--", &emit, "-Cno-prepopulate-passes", "-Ccodegen-units=1"])?;
                count_lines(&String::from_utf8_lossy(&fs::read(file)?)) as f64
            }
            Goal::Size => {
                build(&["build", "--release"])?;
                self.size_of_last_build()?
            }
            Goal::Release => least(&["build", "--release"])?,
            Goal::Debug => least(&["build"])?,
            Goal::Check => least(&["check"])?,
        };
        self.measured.insert((form.name, functions, goal), figure);
        Ok(figure)
    }

    /// The bytes of a program, as a stripped release binary.
    pub(super) fn size_of(&self, program: &str) -> anyhow::Result<f64> {
        let mut build = self.command_for(program, "build")?;
        build.arg("--release");
        workspace::run(build)?;
        self.size_of_last_build()
    }

    #[allow(clippy::cast_precision_loss, reason = "the size is far below 2^52")]
    fn size_of_last_build(&self) -> anyhow::Result<f64> {
        let program = format!("target/release/build-time{}", std::env::consts::EXE_SUFFIX);
        Ok(fs::metadata(self.folder.join(program))?.len() as f64)
    }

    /// Returns the time.
    fn build(&self, form: &Form, functions: usize, arguments: &[&str]) -> anyhow::Result<Duration> {
        let mut command = self.command_for(&form.program(functions), arguments[0])?;
        command.args((form.name == PEER.name).then_some("--features=cached"));
        command.args(form.uses_queries().then_some("--features=hydracache-db"));
        command.args(&arguments[1..]);
        timed(command)
    }

    /// Writes the program, which makes cargo compile it again.
    fn command_for(&self, program: &str, subcommand: &str) -> anyhow::Result<Command> {
        fs::write(self.folder.join("src/main.rs"), program)?;
        let mut command = workspace::cargo(&[subcommand, "--quiet", "--offline", "--target-dir=target"]);
        command.current_dir(&self.folder);
        Ok(command)
    }
}

/// Runs a command. Returns its CPU time on Linux, and the elapsed time elsewhere.
pub(super) fn timed(command: Command) -> anyhow::Result<Duration> {
    let started = Instant::now();
    let cpu_before = cpu_time_of_children();
    workspace::run(command)?;
    let cpu = cpu_time_of_children().zip(cpu_before).map(|(after, before)| after.saturating_sub(before));
    Ok(cpu.unwrap_or_else(|| started.elapsed()))
}

/// The instructions in the bodies of functions, as `cargo llvm-lines` counts them.
fn count_lines(ir: &str) -> usize {
    let bodies = ir.split("\ndefine ").skip(1).flat_map(|rest| rest.lines().take_while(|line| *line != "}"));
    bodies.filter(|line| line.starts_with("  ") && !line.starts_with("   ")).count()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_instructions_are_counted() {
        let ir = "@data = constant [\n  i8 0]\ndefine void @f() {\nstart:\n  invoke void @g()\n          to label %next\n  \
                  ret void\n}\n  ; no body\ndefine void @g() {\n  ret void\n}\n";
        assert_eq!(count_lines(ir), 3);
    }

    #[test]
    fn cpu_time_is_read_behind_a_name_with_spaces_and_parentheses() {
        let stat = "12 (a) name)) S 1 2 3 4 5 6 7 8 9 10 11 12 150 50 20 0 1";
        assert_eq!(read_ticks(stat), Some(Duration::from_secs(2)));
        assert_eq!(read_ticks("12 (name) S 1 2"), None);
    }
}
