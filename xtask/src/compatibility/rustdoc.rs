//! Lets rustdoc describe crates as JSON.

use std::fs;
use std::path::{Path, PathBuf};

use crate::workspace;

/// JSON is an unstable output of rustdoc. Only rustdoc gets the variable that allows it: build scripts watch
/// it, so cargo would compile all dependencies again.
const WRAPPER: &str = "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc \"$@\"\n";

const FLAGS: &str = "-Z unstable-options --output-format json";

/// The features of the described crates.
#[derive(Clone, Copy)]
pub(super) enum Features {
    Default,
    All,
}

/// Describes crates of the workspace. Returns their files, which the next call replaces. With all
/// features, a warning about the documentation is an error.
pub(super) fn write_json(crates: &[&str], features: Features) -> anyhow::Result<Vec<PathBuf>> {
    let target = workspace::target()?;
    let files: Vec<_> =
        crates.iter().map(|name| target.join("doc").join(name.replace('-', "_") + ".json")).collect();
    for file in files.iter().filter(|file| file.exists()) {
        fs::remove_file(file)?;
    }
    for selection in selections(crates, features)? {
        let mut command = workspace::cargo(&["doc", "--quiet", "--no-deps", "--lib"]);
        command.args(selection).arg("--target-dir").arg(&target).env("RUSTDOC", wrapper(&target)?);
        // Pages link to items of all features.
        let lints = if matches!(features, Features::All) { "-D warnings" } else { "--cap-lints allow" };
        command.env("RUSTDOCFLAGS", format!("{FLAGS} {lints}"));
        workspace::run(command)?;
    }
    Ok(files)
}

/// The arguments for each call of cargo.
fn selections(crates: &[&str], features: Features) -> anyhow::Result<Vec<Vec<String>>> {
    Ok(match features {
        // The selection of clippy in CI, so that the dependencies are already checked. `--examples` adds the
        // features of development dependencies, which clippy has.
        Features::All => {
            let all = ["--workspace", "--exclude=hydracache-benches", "--all-features", "--examples"];
            vec![all.map(str::to_owned).to_vec()]
        }
        // Each crate alone, because one enables features of another.
        Features::Default => {
            let members = workspace::members(&workspace::root())?;
            let packages = members.iter().filter(|package| crates.contains(&package.name.as_str()));
            packages.map(|package| vec![format!("--package={}", workspace::specification(package))]).collect()
        }
    })
}

fn wrapper(target: &Path) -> std::io::Result<PathBuf> {
    let path = target.join("rustdoc-json.sh");
    fs::write(&path, WRAPPER)?;
    #[cfg(unix)]
    fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(path)
}
