//! The folder of the workspace, its metadata, and cargo commands in it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, bail, ensure};
use cargo_metadata::{CargoOpt, Metadata, MetadataCommand, Package};

/// The folder with the `Cargo.toml` of the workspace.
pub fn root() -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.parent().expect("the xtask package lies in a folder of the workspace").to_path_buf()
}

/// The files with this extension in a folder and below, without hidden ones and build results.
pub fn files(folder: &Path, extension: &str) -> std::io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        if entry.file_name().to_string_lossy().starts_with('.') || entry.file_name() == "target" {
            continue;
        }
        if entry.file_type()?.is_dir() {
            found.extend(files(&path, extension)?);
        } else if path.extension().is_some_and(|own| own == extension) {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

/// A cargo command that runs in the workspace root.
pub fn cargo(arguments: &[&str]) -> Command {
    command(Path::new(&cargo_program()), arguments)
}

/// A command that runs in the workspace root, and is or starts cargo.
pub fn command(program: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.current_dir(root()).args(arguments);
    // `cargo run` describes xtask in these variables. The build script of `ring` watches them, so all that
    // depends on it would be compiled again whenever a task and plain cargo take turns.
    for (name, _) in std::env::vars_os() {
        if ["CARGO_MANIFEST_", "CARGO_PKG_"].iter().any(|start| name.to_string_lossy().starts_with(start)) {
            command.env_remove(name);
        }
    }
    command
}

/// Whether `cargo <name>` is installed.
pub(crate) fn has_cargo_subcommand(name: &str) -> bool {
    cargo(&[name, "--version"])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

/// Runs a command and shows its output. A failed command is an error.
pub fn run(mut command: Command) -> anyhow::Result<()> {
    let status = command.status().with_context(|| format!("cannot start {}", shown(&command)))?;
    if !status.success() {
        bail!("{} ended with {status}", shown(&command));
    }
    Ok(())
}

/// The command line, for messages.
pub(crate) fn shown(command: &Command) -> String {
    let arguments = command.get_args().map(|argument| argument.to_string_lossy().into_owned());
    let program = Path::new(command.get_program()).file_name().unwrap_or_default().display().to_string();
    std::iter::once(program).chain(arguments).collect::<Vec<_>>().join(" ")
}

/// The metadata of all packages, with all features and for all platforms.
pub fn metadata() -> anyhow::Result<Metadata> {
    MetadataCommand::new()
        .cargo_path(cargo_program())
        .manifest_path(root().join("Cargo.toml"))
        .features(CargoOpt::AllFeatures)
        .exec()
        .context("`cargo metadata` failed")
}

/// The folder of the build results.
pub fn target() -> anyhow::Result<PathBuf> {
    Ok(without_dependencies(&root())?.target_directory.into_std_path_buf())
}

/// The packages of the workspace in `root`, without their dependencies.
pub(crate) fn members(root: &Path) -> anyhow::Result<Vec<Package>> {
    Ok(without_dependencies(root)?.packages)
}

/// The packages of this workspace that can be published.
pub(crate) fn published() -> anyhow::Result<Vec<Package>> {
    let published: Vec<_> = members(&root())?.into_iter().filter(is_published).collect();
    ensure!(!published.is_empty(), "no crate of the workspace can be published");
    Ok(published)
}

/// `publish = false` in a manifest is an empty list of registries.
fn is_published(package: &Package) -> bool {
    package.publish.as_ref().is_none_or(|registries| !registries.is_empty())
}

fn without_dependencies(root: &Path) -> anyhow::Result<Metadata> {
    let mut command = MetadataCommand::new();
    let metadata =
        command.cargo_path(cargo_program()).manifest_path(root.join("Cargo.toml")).no_deps().exec();
    metadata.context("`cargo metadata` failed")
}

/// The name of a package for cargo's command line. It includes the version, because the benchmarks depend on
/// a released crate with the same name as one of ours.
pub(crate) fn specification(package: &Package) -> String {
    format!("{}@{}", package.name, package.version)
}

/// The cargo that started this program, so that `cargo +toolchain xtask` uses that toolchain everywhere.
pub fn cargo_program() -> OsString {
    std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

/// Runs a command and returns its output. If it fails, the error has its messages.
pub fn output(command: &mut Command) -> anyhow::Result<String> {
    let output =
        command.output().with_context(|| format!("cannot start {}", command.get_program().display()))?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim_end());
    Ok(String::from_utf8(output.stdout)?.trim_end().to_owned())
}
