//! The program in `ui-tests/compatibility`, built with one version of the library.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::{release, workspace};

/// The folder of the program, in the workspace.
pub(super) const FOLDER: &str = "ui-tests/compatibility";

const PACKAGE: &str = "hydracache-compatibility";
const EXECUTABLE: &str = "compatibility-node";

/// The features of the program. A release supports one if this manifest declares this feature.
const FEATURES: [(&str, &str, &str); 2] =
    [("sharing", "hydracache-cluster/Cargo.toml", "redis"), ("disk", "hydracache/Cargo.toml", "disk")];

pub(super) struct Program {
    pub(super) path: PathBuf,
    /// Those that its release supports.
    pub(super) features: Vec<&'static str>,
}

impl Program {
    pub(super) fn of_workspace() -> anyhow::Result<Self> {
        Self::build(&workspace::root(), "current")
    }

    /// Puts today's source of the program into the workspace of a release, and builds it there.
    pub(super) fn of_release(commit: &str) -> anyhow::Result<Self> {
        let root = release::unpack(commit)?;
        let (from, to) = (workspace::root().join(FOLDER), root.join(FOLDER));
        release::copy_files(&from.join("src"), &to.join("src"))?;
        let today = fs::read_to_string(from.join("Cargo.toml"))?;
        fs::write(to.join("Cargo.toml"), manifest(&today, &supported_features(&root)?))?;
        release::add_member(&root, FOLDER)?;
        Self::build(&root, "earlier")
    }

    fn build(root: &Path, label: &str) -> anyhow::Result<Self> {
        let (target, features) = (workspace::target()?, supported_features(root)?);
        let mut command = workspace::cargo(&["build", "--quiet", "--package", PACKAGE]);
        command.current_dir(root).arg("--target-dir").arg(&target).args(["--features", &features.join(",")]);
        if features.contains(&"sharing") {
            // Earlier releases optimise them for their simulator.
            let crates = ["hydracache-cluster", "protobuf"];
            command.args(crates.map(|name| format!("--config=profile.dev.package.{name}.opt-level=0")));
        }
        workspace::run(command)?;
        // The next build replaces the file.
        let path = target.join("releases").join(label);
        fs::create_dir_all(target.join("releases"))?;
        fs::copy(target.join("debug").join(EXECUTABLE), &path)?;
        Ok(Self { path, features })
    }

    /// Runs the program to its end, and returns its output.
    pub(super) fn ask(&self, arguments: &[&str]) -> anyhow::Result<String> {
        workspace::output(Command::new(&self.path).args(arguments))
    }
}

fn supported_features(root: &Path) -> anyhow::Result<Vec<&'static str>> {
    let mut supported = Vec::new();
    for (feature, manifest, needed) in FEATURES {
        if fs::read_to_string(root.join(manifest))?.contains(&format!("\n{needed} = ")) {
            supported.push(feature);
        }
    }
    Ok(supported)
}

/// The manifest without what a release may not know: the dependencies of the tests, and those of other
/// features than these.
fn manifest(today: &str, features: &[&str]) -> String {
    let lines = today.lines().take_while(|line| *line != "[dev-dependencies]");
    let known = lines.filter(|line| features.contains(&"sharing") || !line.contains("optional = true"));
    let is_unsupported = |name| FEATURES.iter().any(|known| known.0 == name) && !features.contains(&name);
    let known = known.map(|line| match line.split_once(" = ") {
        Some((name, _)) if is_unsupported(name) => format!("{name} = []\n"),
        _ => format!("{line}\n"),
    });
    known.collect()
}
