//! Servers that Debian does not have. They come from conda-forge, into `target/servers`.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Context as _;

use super::program;
use crate::workspace;

/// If this variable is set, a server that cannot be installed is an error. Otherwise its tests are left out.
const REQUIRED: &str = "HYDRACACHE_TEST_ALL_SERVERS";

/// A package of conda-forge.
pub(super) struct Package {
    specification: &'static str,
    program: &'static str,
}

pub(super) const MYSQL: Package = Package { specification: "mysql-server=8.4", program: "mysqld" };
pub(super) const VALKEY: Package = Package { specification: "valkey-server=9", program: "valkey-server" };

impl Package {
    /// The path of the server, if it is installed.
    pub(super) fn program(&self) -> Option<PathBuf> {
        Some(self.folder().join("bin").join(self.program)).filter(|path| path.is_file())
    }

    /// Installs the server if it is missing. Returns `false`, after a warning, if the tests must do without
    /// it.
    pub(super) fn provide(&self) -> anyhow::Result<bool> {
        if self.program().is_some() {
            return Ok(true);
        }
        let mut command = Command::new("micromamba");
        command.args(["create", "--yes", "--override-channels", "--channel", "conda-forge", "--prefix"]);
        let installed = program::run(command.arg(self.folder()).arg(self.specification));
        match installed
            .with_context(|| format!("`{}` cannot be installed with micromamba", self.specification))
        {
            Err(error) if std::env::var_os(REQUIRED).is_none() => {
                eprintln!("warning: {error:#}; its tests are left out");
                Ok(false)
            }
            installed => installed.map(|()| true),
        }
    }

    fn folder(&self) -> PathBuf {
        workspace::root().join("target/servers").join(self.program)
    }
}
