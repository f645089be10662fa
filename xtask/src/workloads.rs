//! `cargo xtask workloads`: what ordinary programs pay, with this code or with an earlier release.

mod reasons;

use std::fs;
use std::path::Path;

use crate::{release, workspace};

const SOURCE: &str = "ui-tests/compatibility/tests/workloads";

/// The package of the workloads in a release, and its test program. The release may have its own `workloads`.
const PACKAGE: &str = "later_workloads";

const DEPENDENCIES: &str = r#"
cap = { workspace = true, features = ["stats"] }
fastrand.workspace = true
futures-util.workspace = true
hydracache.workspace = true
hydracache-cluster.workspace = true
redis.workspace = true
serde.workspace = true
tempfile.workspace = true
tokio = { workspace = true, features = ["macros", "test-util"] }
"#;

/// Runs the workloads. With `record`, their figures replace those in the table.
pub(crate) fn run(commit: Option<&str>, record: bool) -> anyhow::Result<()> {
    // With the selection of the other tests, most dependencies are compiled already.
    let mut command = workspace::cargo(&["test", "--workspace", "--all-features", "--test"]);
    command.envs(record.then_some(("HYDRACACHE_WORKLOADS_RECORD", "1")));
    let Some(commit) = commit else {
        command.args(["workloads", "--", "--nocapture"]);
        workspace::run(command)?;
        return reasons::check();
    };
    let (root, source) = (release::unpack(commit)?, workspace::root().join(SOURCE));
    let copy = root.join(PACKAGE).join("tests/workloads");
    release::copy_files(&source, &copy)?;
    add_package(&root)?;
    command.args([PACKAGE, "--config=profile.dev.package.tokio.opt-level=1", "--target-dir"]);
    command.arg(workspace::target()?).args(["--", "--nocapture"]);
    command.current_dir(root).env("HYDRACACHE_WORKLOADS_RELEASE", commit);
    workspace::run(command)
}

fn add_package(root: &Path) -> anyhow::Result<()> {
    let manifest = format!(
        "[package]\nname = '{PACKAGE}'\nversion.workspace = true\nedition.workspace = true\n\
         [lints.rust]\nunexpected_cfgs = 'allow'\n\
         [[test]]\nname = '{PACKAGE}'\npath = 'tests/workloads/main.rs'\n[dev-dependencies]{DEPENDENCIES}"
    );
    fs::write(root.join(PACKAGE).join("Cargo.toml"), manifest)?;
    release::add_member(root, PACKAGE)
}
