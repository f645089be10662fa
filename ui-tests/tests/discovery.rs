//! An application finds the annotated functions of the libraries that it links, even if it never calls them.
//! This must also work in a release build that removes unused code.
//!
//! The crates in `ui-tests/discovery` are not members of this workspace, because they need profiles of their
//! own. They are built in the target folder, with the versions of this workspace's lockfile.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

/// What the application finds, in the order in which it prints it.
const FOUND: &str = "\
function library.by_name of discovery-library
function library.free of discovery-library
function library.generic of discovery-library
function library.method of discovery-library
function library.private of discovery-library
loader library.by_name
writer write
entity thing
";

#[test]
fn functions_of_linked_libraries_are_found() -> io::Result<()> {
    let crates = Crates::copy()?;
    for profile in ["dev", "release"] {
        let output = crates.run(profile)?;
        let error = output.strip_suffix(FOUND);
        let error =
            error.unwrap_or_else(|| panic!("with the profile {profile}, the application found\n{output}"));
        // The application depends on this library, but does not link it.
        assert!(error.contains("`discovery-forgotten`"), "with the profile {profile}: {error}");
        assert!(error.contains("use discovery_forgotten as _;"), "with the profile {profile}: {error}");
    }
    Ok(())
}

/// A copy of the crates, and the folder for their builds.
struct Crates {
    folder: PathBuf,
    target: PathBuf,
}

impl Crates {
    /// Copies the crates. Files keep their time, so that cargo builds only what has changed.
    fn copy() -> io::Result<Self> {
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let own = Path::new(env!("CARGO_TARGET_TMPDIR")).join("discovery");
        let (folder, target) = (own.join("crates"), own.join("target"));
        if folder.exists() {
            fs::remove_dir_all(&folder)?;
        }
        copy_folder(&package.join("discovery"), &folder, &package.join("../hydracache"))?;
        // Without a lockfile, cargo would look for versions in the network.
        fs::copy(package.join("../Cargo.lock"), folder.join("Cargo.lock"))?;
        Ok(Self { folder, target })
    }

    /// Builds the application, and returns what it prints.
    fn run(&self, profile: &str) -> io::Result<String> {
        let mut cargo = Command::new(env!("CARGO"));
        cargo.args([
            "run",
            "--quiet",
            "--offline",
            "--package",
            "discovery-application",
            "--profile",
            profile,
        ]);
        cargo.arg("--manifest-path").arg(self.folder.join("Cargo.toml"));
        let output = cargo.arg("--target-dir").arg(&self.target).output()?;
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "with the profile {profile}, {}:\n{error}", output.status);
        String::from_utf8(output.stdout).map_err(io::Error::other)
    }
}

/// Copies a folder, and makes the path of `hydracache` in its manifests absolute.
fn copy_folder(from: &Path, to: &Path, hydracache: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if entry.file_type()?.is_dir() {
            copy_folder(&from, &to, hydracache)?;
            continue;
        }
        // A literal string of TOML, because paths can contain backslashes.
        let path = format!("path = '{}'", hydracache.canonicalize()?.display());
        fs::write(&to, fs::read_to_string(&from)?.replace("path = \"../../../hydracache\"", &path))?;
        fs::File::options().append(true).open(&to)?.set_modified(entry.metadata()?.modified()?)?;
    }
    Ok(())
}
