//! What the program's manifests say about its databases, and about the features of `hydracache`.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use cargo_metadata::Package;

use super::packages;

/// Parts of the names that enable a database whose default collation ignores case, or all drivers.
const IGNORING_CASE: [&str; 6] = ["all-databases", "mariadb", "mssql", "mysql", "sqlx-all", "tiberius"];

#[derive(Clone, Default)]
pub(crate) struct Manifests {
    /// Each dependency as `sqlx`, and each feature that is or can be enabled as `sqlx/postgres`.
    names: OnceLock<Vec<String>>,
    /// Where to look for a package, if the program's directories have none. Asking Cargo takes a while, and
    /// few programs need the answer.
    directory: PathBuf,
}

impl Manifests {
    pub(super) fn around(directory: &Path) -> Self {
        Self { names: OnceLock::new(), directory: directory.to_owned() }
    }

    pub(super) fn add(&mut self, package: &Package) {
        let mut names = self.names.take().unwrap_or_default();
        names.extend(names_in(package));
        self.names = OnceLock::from(names);
    }

    /// Whether the program's only databases are PostgreSQL and SQLite, which compare strings by their bytes.
    pub(crate) fn compare_bytes(&self) -> bool {
        let is_named = self.name_postgres() || self.mention("sqlite");
        is_named && !IGNORING_CASE.iter().any(|part| self.mention(part))
    }

    pub(crate) fn name_postgres(&self) -> bool {
        self.mention("postgres")
    }

    /// Whether a `Uuid` can be in a tag.
    pub(crate) fn enable_uuid(&self) -> bool {
        self.names().iter().any(|name| name == "hydracache/uuid")
    }

    fn mention(&self, part: &str) -> bool {
        self.names().iter().any(|name| name.contains(part))
    }

    fn names(&self) -> &[String] {
        self.names.get_or_init(|| {
            let package = self.directory.ancestors().find(|directory| directory.join("Cargo.toml").is_file());
            match package.map(packages::workspace_of) {
                Some(Ok(workspace)) => workspace.packages.iter().flat_map(names_in).collect(),
                Some(Err(_)) | None => Vec::new(),
            }
        })
    }
}

fn names_in(package: &Package) -> Vec<String> {
    let mut names = Vec::new();
    for dependency in &package.dependencies {
        names.push(dependency.name.clone());
        names.extend(dependency.features.iter().map(|feature| format!("{}/{feature}", dependency.name)));
    }
    // The program's own features may be off, so the mark keeps them from counting as enabled.
    names.extend(package.features.values().flatten().map(|feature| format!("?{feature}")));
    names
}
