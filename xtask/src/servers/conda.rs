//! Programs that Debian does not have. They come from conda-forge, into `target/servers`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;

use super::program;
use crate::workspace;

/// If this variable is set, a program that cannot be installed is an error. Otherwise its tests are left out.
pub(crate) const REQUIRED: &str = "HYDRACACHE_TEST_ALL_SERVERS";

/// A package of conda-forge.
#[derive(Debug)]
pub struct Package {
    /// Several are separated by spaces.
    specification: &'static str,
    program: &'static str,
}

pub(super) const MYSQL: Package = Package::new("mysql-server=8.4", "mysqld");
pub(super) const REDIS_6: Package = Package::new("redis-server=6", "redis-server");
pub(super) const VALKEY: Package = Package::new("valkey-server=9", "valkey-server");

/// Also has rust-analyzer and the tools for coverage.
pub const RUST: Package = Package::new("rust=1.100 rust-src=1.100", "cargo");

impl Package {
    pub(crate) const fn new(specification: &'static str, program: &'static str) -> Self {
        Self { specification, program }
    }

    /// The path of the program, if it is installed.
    pub(crate) fn program(&self) -> Option<PathBuf> {
        Some(self.folder().join("bin").join(self.program)).filter(|path| path.is_file())
    }

    /// Installs the program if it is missing.
    pub fn install(&self) -> anyhow::Result<()> {
        if self.program().is_some() {
            return Ok(());
        }
        let mut command = Command::new("micromamba");
        command.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
        program::run(command.arg(self.folder()).args(self.specification.split(' ')))
            .with_context(|| format!("`{}` cannot be installed with micromamba", self.specification))
    }

    /// Installs the program if it is missing. Returns `false`, after a warning, if the tests must do without.
    pub(crate) fn provide(&self) -> anyhow::Result<bool> {
        match self.install() {
            Err(error) if std::env::var_os(REQUIRED).is_none() => {
                eprintln!("warning: {error:#}; its tests are left out");
                Ok(false)
            }
            installed => installed.map(|()| true),
        }
    }

    /// A program of this Rust toolchain, which builds into `target`.
    pub fn rust_tool(&self, name: &str, arguments: &[&str], target: &Path) -> anyhow::Result<Command> {
        let program = self.program().context("the toolchain is not installed")?;
        let mut command = workspace::command(&program.with_file_name(name), arguments);
        command.env("CARGO", program.with_file_name("cargo")).env("RUSTC", program.with_file_name("rustc"));
        command.env("CARGO_TARGET_DIR", target).env("CARGO_PROFILE_DEV_DEBUG", "false");
        // `cargo run` adds the libraries of its own toolchain, which this compiler would load instead of its
        // own.
        command.env_remove("LD_LIBRARY_PATH");
        // The toolchain would link build scripts with the C compiler of conda-forge, which is not in `PATH`.
        command.env("CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_LINKER", "cc");
        Ok(command)
    }

    fn folder(&self) -> PathBuf {
        workspace::root().join("target/servers").join(self.program)
    }
}
