//! `cargo xtask workloads`: what ordinary programs pay, with this code or with the previous release.

mod reasons;

use crate::{release, workspace};

/// Runs the workloads. With `record`, their figures replace those in the table.
pub(crate) fn run(commit: Option<&str>, record: bool) -> anyhow::Result<()> {
    // With the selection of the other tests, most dependencies are compiled already.
    let mut command = workspace::cargo(&["test", "--workspace", "--all-features", "--test=workloads"]);
    command.arg("--target-dir").arg(workspace::target()?).args(["--", "--nocapture"]);
    if let Some(commit) = commit {
        command
            .current_dir(release::with_todays_programs(commit)?)
            .env("HYDRACACHE_WORKLOADS_RELEASE", commit);
        return workspace::run(command);
    }
    command.envs(record.then_some(("HYDRACACHE_WORKLOADS_RECORD", "1")));
    workspace::run(command)?;
    reasons::check()
}
