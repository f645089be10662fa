//! Builds edited copies of a service.
//!
//! Cargo would compile all dependencies again for a copy, because it selects other features there. So rustc
//! compiles only the crates of the service, incrementally, against the libraries of the workspace.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use cargo_metadata::{Metadata, Package, Target};
use toml_edit::{DocumentMut, value};
use xtask_lib::workspace;

use crate::libraries::{self, Libraries};
use crate::mistake::Edit;
use crate::program::{self, Program};

/// Keeps the check from reading our whole workspace. A copy is its own workspace, and runs without this call.
const DIRECTORY_CALL: &str = r#".directory(env!("CARGO_MANIFEST_DIR"))"#;

/// The text of each file, by its path in the service.
pub(super) type Files = BTreeMap<PathBuf, String>;

pub(super) struct Service<'a> {
    original: &'a Path,
    copy: PathBuf,
    output: PathBuf,
    package: Package,
    /// The test program, which has the name of the service.
    tests: Target,
    metadata: &'a Metadata,
    libraries: Libraries,
}

impl<'a> Service<'a> {
    /// Lets cargo build the service in this directory, and thus its dependencies.
    pub(super) fn prepare(original: &'a Path, metadata: &'a Metadata) -> anyhow::Result<Self> {
        let name = original.file_name().unwrap_or_default().display().to_string();
        let manifest = original.join("Cargo.toml");
        let package = metadata.packages.iter().find(|package| package.manifest_path == manifest);
        let package = package.with_context(|| format!("add `{name}` to the members of the workspace"))?;
        let tests = package.targets.iter().find(|target| target.name == name && !target.is_lib());
        let tests = tests.with_context(|| format!("the service needs a binary or a test called `{name}`"))?;

        let kind = if tests.is_bin() { "--bin" } else { "--test" };
        // The test tools bring fastrand, which the workloads need.
        let build = xtask_lib::on_workspace(&["test", "--no-run", "--test=tools", kind, &name]);
        let libraries = Libraries::after(build, metadata)?;
        let copy = metadata.target_directory.as_std_path().join("mistakes").join(name);
        let output = copy.with_extension("build");
        fs::create_dir_all(&output)?;
        Ok(Self {
            original,
            copy,
            output,
            package: package.clone(),
            tests: tests.clone(),
            metadata,
            libraries,
        })
    }

    /// Builds another program in the directory `name`, from `src/main.rs` and the dependencies of the service
    /// `host`.
    pub(super) fn for_guest(name: &str, host: &'a Path, metadata: &'a Metadata) -> anyhow::Result<Self> {
        let mut service = Self::prepare(host, metadata)?;
        service.package.targets.clear();
        service.tests.src_path = service.package.manifest_path.with_file_name("src/main.rs");
        service.copy.set_file_name(name);
        service.output = service.copy.with_extension("build");
        fs::create_dir_all(&service.output)?;
        Ok(service)
    }

    /// Builds the test program with these edits, and with one more test. It replaces the previous program.
    pub(super) fn build<'e>(
        &self,
        edits: impl IntoIterator<Item = &'e Edit>,
        test: &str,
    ) -> anyhow::Result<Program> {
        self.write_copy(edited(self.original, edits)?, &program::scenario(test))?;
        self.build_copy()
    }

    /// Replaces the copy with these files, and appends `tests` to the root of its test program.
    pub(super) fn write_copy(&self, mut files: Files, tests: &str) -> anyhow::Result<()> {
        let root = self.tests.src_path.as_std_path().strip_prefix(self.original)?;
        files.entry(root.to_owned()).or_default().push_str(tests);
        files.entry("Cargo.toml".into()).or_default().push_str(&workspace_tables()?);
        self.replace_copy(&files)
    }

    pub(super) fn path_in_copy(&self, file: &str) -> PathBuf {
        self.copy.join(file)
    }

    /// The file of SQLite in which the macros of sqlx look for the tables.
    pub(super) fn database(&self) -> PathBuf {
        self.output.join("schema.db")
    }

    /// The files of the copy, which the fix mode may have changed.
    pub(super) fn read_copy(&self) -> anyhow::Result<Files> {
        edited(&self.copy, [])
    }

    pub(super) fn build_copy(&self) -> anyhow::Result<Program> {
        let mut flags = self.build_dependencies(&self.package)?;
        // The workloads and some edits need these, even if the service does not.
        let of_runtime = libraries::dependencies(self.metadata, "hydracache-runtime")?;
        let of_tools = libraries::dependencies(self.metadata, "hydracache-test-tools")?;
        for dependency in of_runtime.iter().chain(of_tools) {
            let start = format!("--extern={}=", dependency.name);
            let is_wanted = ["fastrand", "tokio", "uuid"].contains(&dependency.name.as_str());
            if is_wanted && !flags.iter().any(|flag| flag.starts_with(&start)) {
                flags.extend(self.libraries.extern_flag(dependency));
            }
        }
        if let Some(library) = library_of(&self.package) {
            let file = self.compile(&self.package, library, &flags)?;
            flags.push(format!("--extern={}={}", library.name, file.display()));
        }
        let file = self.compile(&self.package, &self.tests, &flags)?;
        Ok(Program { file, package_directory: self.copy.clone() })
    }

    pub(super) fn replace_copy(&self, files: &Files) -> anyhow::Result<()> {
        if self.copy.exists() {
            fs::remove_dir_all(&self.copy)?;
        }
        for (path, text) in files {
            let file = self.copy.join(path);
            fs::create_dir_all(file.parent().unwrap_or(&self.copy))?;
            fs::write(file, text.replace(DIRECTORY_CALL, ""))?;
        }
        Ok(())
    }

    /// Compiles the dependencies that belong to the service. Returns the `--extern` flags of all.
    fn build_dependencies(&self, package: &Package) -> anyhow::Result<Vec<String>> {
        let mut flags = Vec::new();
        for dependency in libraries::dependencies(self.metadata, &package.name)? {
            let package = &self.metadata[&dependency.pkg];
            if package.manifest_path.starts_with(self.original) {
                let library = library_of(package).context("a dependency has no library")?;
                let file = self.compile(package, library, &self.build_dependencies(package)?)?;
                flags.push(format!("--extern={}={}", dependency.name, file.display()));
            } else {
                flags.extend(self.libraries.extern_flag(dependency));
            }
        }
        Ok(flags)
    }

    fn compile(&self, package: &Package, target: &Target, flags: &[String]) -> anyhow::Result<PathBuf> {
        let name = target.name.replace('-', "_");
        let (kind, file) = if target.is_lib() {
            ("--crate-type=lib", self.output.join(format!("lib{name}.rlib")))
        } else {
            ("--test", self.output.join(&name))
        };
        // Without symbols, the linker has less to write.
        let options = ["--edition=2024", "--cap-lints=allow", "-Cstrip=symbols", "--crate-name", &name, kind];
        let mut rustc = workspace::command(Path::new("rustc"), &options);
        rustc.current_dir(&self.copy).arg(target.src_path.strip_prefix(self.original)?).arg("-o").arg(&file);
        rustc.arg(format!("-Cincremental={}.incremental", file.display()));
        rustc.arg("-L").arg(&self.output).args(&self.libraries.search_flags).args(flags);

        let manifest = self.copy.join(package.manifest_path.strip_prefix(self.original)?);
        rustc.env("CARGO_MANIFEST_DIR", manifest.parent().unwrap_or(&self.copy));
        rustc.env("CARGO_PKG_NAME", package.name.as_str()).env("CARGO_CRATE_NAME", &name);
        rustc.env("DATABASE_URL", format!("sqlite:{}", self.database().display()));
        rustc.env("SQLX_OFFLINE", "false").env("CARGO", workspace::cargo_program());
        workspace::output(rustc.env("CARGO_PKG_VERSION", package.version.to_string()))?;
        Ok(file)
    }
}

fn library_of(package: &Package) -> Option<&Target> {
    package.targets.iter().find(|target| target.is_lib())
}

/// The files of a service after these edits.
pub(super) fn edited<'e>(service: &Path, edits: impl IntoIterator<Item = &'e Edit>) -> anyhow::Result<Files> {
    let mut files = Files::new();
    for extension in ["rs", "sql", "toml"] {
        for file in workspace::files(service, extension)? {
            files.insert(file.strip_prefix(service)?.to_owned(), fs::read_to_string(&file)?);
        }
    }
    for edit in edits {
        edit.apply_in(&mut files)?;
    }
    Ok(files)
}

/// What the manifests of a service inherit: our own manifest, without its members.
fn workspace_tables() -> anyhow::Result<String> {
    let root = workspace::root();
    let mut manifest: DocumentMut = fs::read_to_string(root.join("Cargo.toml"))?.parse()?;
    let workspace = manifest["workspace"].as_table_mut().context("the manifest lacks `[workspace]`")?;
    workspace.retain(|_, item| item.is_table());
    workspace.set_implicit(true);
    let dependencies =
        workspace["dependencies"].as_table_mut().context("the workspace has no dependencies")?;
    for (_, dependency) in dependencies.iter_mut() {
        if let Some(path) = dependency.get("path").and_then(|path| path.as_str()) {
            dependency["path"] = value(root.join(path).display().to_string());
        }
    }
    Ok(format!("\n{manifest}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_inherits_our_dependencies_but_not_our_members() {
        let manifest: DocumentMut = workspace_tables().unwrap().parse().unwrap();
        let path = manifest["workspace"]["dependencies"]["hydracache"]["path"].as_str().unwrap();
        assert_eq!(Path::new(path), workspace::root().join("hydracache"));
        assert!(manifest["workspace"].get("members").is_none());
    }
}
