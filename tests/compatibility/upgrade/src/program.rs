//! The program in `tests/compatibility`, built with one version of the library.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use xtask_lib::{release, workspace};

const PACKAGE: &str = "hydracache-compatibility";
const EXECUTABLE: &str = "compatibility-node";

pub(super) struct Program {
    pub(super) path: PathBuf,
}

impl Program {
    pub(super) fn of_workspace() -> anyhow::Result<Self> {
        Self::build(&workspace::root(), "current")
    }

    /// Builds today's source of the program with the library of a commit.
    pub(super) fn of_release(commit: &str) -> anyhow::Result<Self> {
        Self::build(&release::with_todays_programs(commit)?, "earlier")
    }

    fn build(root: &Path, label: &str) -> anyhow::Result<Self> {
        let target = workspace::target()?;
        let mut command = workspace::cargo(&["build", "--quiet", "--package", PACKAGE]);
        command.current_dir(root).arg("--target-dir").arg(&target);
        workspace::run(command)?;
        // The next build replaces the file.
        let path = target.join("releases").join(label);
        fs::create_dir_all(target.join("releases"))?;
        fs::copy(target.join("debug").join(EXECUTABLE), &path)?;
        Ok(Self { path })
    }

    /// Runs the program to its end, and returns its output.
    pub(super) fn ask(&self, arguments: &[&str]) -> anyhow::Result<String> {
        workspace::output(Command::new(&self.path).args(arguments))
    }
}
