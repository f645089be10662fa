//! The program in `ui-tests/compatibility`, built with one version of the library.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::{release, workspace};

/// The folder of the program, in the workspace.
pub(super) const FOLDER: &str = "ui-tests/compatibility";

const PACKAGE: &str = "hydracache-compatibility";
const EXECUTABLE: &str = "compatibility-node";

pub(super) struct Program {
    pub(super) path: PathBuf,
    /// Whether its release has the second tier and the cluster.
    pub(super) shares_values: bool,
}

impl Program {
    pub(super) fn of_workspace() -> anyhow::Result<Self> {
        Self::build(&workspace::root(), "current", true)
    }

    /// Puts today's source of the program into the workspace of a release, and builds it there.
    pub(super) fn of_release(commit: &str) -> anyhow::Result<Self> {
        let root = release::unpack(commit)?;
        let (from, to) = (workspace::root().join(FOLDER), root.join(FOLDER));
        fs::create_dir_all(to.join("src"))?;
        for file in fs::read_dir(from.join("src"))? {
            let file = file?;
            fs::copy(file.path(), to.join("src").join(file.file_name()))?;
        }
        let shares_values =
            fs::read_to_string(root.join("hydracache-cluster/Cargo.toml"))?.contains("\nredis = ");
        fs::write(
            to.join("Cargo.toml"),
            manifest(&fs::read_to_string(from.join("Cargo.toml"))?, shares_values),
        )?;
        let members = fs::read_to_string(root.join("Cargo.toml"))?;
        if !members.contains(FOLDER) {
            fs::write(
                root.join("Cargo.toml"),
                members.replacen("members = [", &format!("members = [\"{FOLDER}\","), 1),
            )?;
        }
        Self::build(&root, "earlier", shares_values)
    }

    fn build(root: &Path, label: &str, shares_values: bool) -> anyhow::Result<Self> {
        let target = workspace::metadata()?.target_directory.into_std_path_buf();
        let mut command = workspace::cargo(&["build", "--quiet", "--package", PACKAGE]);
        command.current_dir(root).arg("--target-dir").arg(&target);
        // Only the simulator needs these optimised.
        command.args(
            ["hydracache-cluster", "protobuf"]
                .iter()
                .filter(|_| shares_values)
                .map(|name| format!("--config=profile.dev.package.{name}.opt-level=0")),
        );
        command.args(shares_values.then_some("--all-features"));
        workspace::run(command)?;
        // The next build replaces the file.
        let path = target.join("releases").join(label);
        fs::copy(target.join("debug").join(EXECUTABLE), &path)?;
        Ok(Self { path, shares_values })
    }

    /// Runs the program to its end, and returns its output.
    pub(super) fn ask(&self, arguments: &[&str]) -> anyhow::Result<String> {
        workspace::output(Command::new(&self.path).args(arguments))
    }
}

/// The manifest without what a release may not know: the dependencies of the tests, and those for sharing
/// values.
fn manifest(today: &str, shares_values: bool) -> String {
    let lines = today.lines().take_while(|line| *line != "[dev-dependencies]");
    let known = lines.filter(|line| shares_values || !line.contains("optional = true"));
    let known =
        known.map(|line| if !shares_values && line.starts_with("sharing =") { "sharing = []" } else { line });
    known.flat_map(|line| [line, "\n"]).collect()
}
