//! Finds the program's Rust files, SQL files and crates.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use cargo_metadata::Package;
use walkdir::{DirEntry, WalkDir};

use super::packages;
use super::{File, Manifests, Unreadable, canonical};

/// Next to a `Cargo.toml`, these are not part of the program.
const NOT_THE_PROGRAM: [&str; 5] = ["tests", "examples", "benches", "target", "build.rs"];

#[derive(Default)]
pub(crate) struct Layout {
    /// Paths in the report are relative to this directory.
    pub(crate) root: PathBuf,
    pub(crate) sql_files: Vec<File>,
    pub(crate) rust_files: Vec<File>,
    pub(crate) manifests: Manifests,
    /// The root file and the name of each crate that Cargo knows.
    pub(super) crates: Vec<(PathBuf, String)>,
    pub(super) unreadable: Vec<Unreadable>,
    skipped: Vec<PathBuf>,
    packages: BTreeSet<PathBuf>,
    /// Canonical paths, so that each symlink is followed once.
    seen: HashSet<PathBuf>,
}

/// The directory of the package whose test is running.
pub(crate) fn package_directory() -> PathBuf {
    let directory = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_else(|| ".".into()));
    canonical(&directory)
}

/// The text of a file, without its byte order mark. A comment in a legacy encoding does no harm.
pub(crate) fn read_text(path: &Path) -> io::Result<String> {
    Ok(encoding_rs::UTF_8.decode(&fs::read(path)?).0.into_owned())
}

impl Layout {
    /// The files of the workspace's members and path dependencies, and the SQL files between the members.
    pub(crate) fn of_workspace() -> Result<Self, String> {
        let package = package_directory();
        let workspace = packages::workspace_of(&package).map_err(|error| {
            format!(
                "cannot find the workspace of {}: {}\n  fix: run the test with Cargo, or add `.directory(..)`",
                package.display(),
                error.to_string().trim()
            )
        })?;
        let root = canonical(workspace.workspace_root.as_ref());
        let mut layout = Self { root: root.clone(), ..Self::default() };
        layout.add_crates(&workspace.packages);
        for (directory, package) in packages::outsiders(&workspace) {
            layout.add_outsider(&directory, package);
        }
        for member in layout.packages.clone() {
            layout.walk(&member, |directory| !is_package(directory));
        }
        // Migrations often stand next to the members. A Rust file there belongs to no crate.
        let in_members = layout.rust_files.len();
        layout.walk(&root, |directory| !is_package(directory));
        layout.rust_files.truncate(in_members);
        Ok(layout)
    }

    pub(crate) fn of_directories(directories: &[PathBuf]) -> Result<Self, String> {
        let starts = directories.iter().map(|path| existing(path)).collect::<Result<Vec<_>, _>>()?;
        let root = common_directory(&starts);
        let mut layout = Self { manifests: Manifests::around(&root), root, ..Self::default() };
        for start in &starts {
            layout.walk(start, |_| true);
        }
        let packages: BTreeSet<_> = layout.seen.iter().filter(|path| is_package(path)).cloned().collect();
        for package in packages {
            // Without Cargo's answer, a crate is named after its directory.
            if !layout.packages.contains(&package)
                && let Ok(workspace) = packages::workspace_of(&package)
            {
                layout.add_crates(&workspace.packages);
            }
        }
        Ok(layout)
    }

    /// Leaves out a file or a directory. Returns whether it had anything to read.
    pub(crate) fn skip(&mut self, path: &Path) -> bool {
        let path = canonical(&self.root.join(path));
        let before = self.len();
        self.rust_files.retain(|file| !file.path.starts_with(&path));
        self.sql_files.retain(|file| !file.path.starts_with(&path));
        self.unreadable.retain(|entry| !canonical(&self.root.join(&entry.file)).starts_with(&path));
        let is_outside = !path.starts_with(&self.root);
        self.skipped.push(path);
        // A `#[path]` attribute may lead to a file outside.
        is_outside || self.len() < before
    }

    fn len(&self) -> usize {
        self.rust_files.len() + self.sql_files.len() + self.unreadable.len()
    }

    /// Whether the directory is read, or has a file that is.
    pub(super) fn contains(&self, directory: &Path) -> bool {
        self.seen.contains(directory)
            || self.rust_files.iter().any(|file| file.path.parent() == Some(directory))
    }

    pub(super) fn is_skipped(&self, path: &Path) -> bool {
        self.skipped.iter().any(|skipped| path.starts_with(skipped))
    }

    pub(super) fn file(&self, path: &Path) -> File {
        let shown = relative(path, &self.root);
        File { path: canonical(path), shown: shown.to_string_lossy().replace('\\', "/") }
    }

    /// Whether Cargo has listed the crates of the file's package, and the file is not the root of one.
    pub(super) fn is_no_crate(&self, file: &Path) -> bool {
        let is_root = self.crates.iter().any(|(root, _)| root == file);
        !is_root && file.ancestors().any(|directory| self.packages.contains(directory))
    }

    fn add_outsider(&mut self, directory: &Path, package: Result<Package, String>) {
        match package {
            Ok(package) => self.add_crates(&[package]),
            Err(error) => self.unreadable.push(Unreadable {
                file: self.file(&directory.join("Cargo.toml")).shown,
                line: 1,
                what: format!("Cargo cannot read this path dependency: {}", error.trim()),
            }),
        }
    }

    fn add_crates(&mut self, packages: &[Package]) {
        for package in packages {
            self.packages.insert(packages::directory_of(package));
            self.manifests.add(package);
            for target in &package.targets {
                self.crates.push((canonical(target.src_path.as_ref()), target.name.replace('-', "_")));
            }
        }
    }

    fn walk(&mut self, start: &Path, enters: fn(&Path) -> bool) {
        let mut entries = WalkDir::new(start).follow_links(true).sort_by_file_name().into_iter();
        while let Some(entry) = entries.next() {
            let Ok(entry) = entry.inspect_err(|error| self.add_error(error)) else { continue };
            let path = entry.path();
            let is_wanted = entry.depth() == 0 || (!is_ignored(&entry) && enters(path));
            if entry.file_type().is_dir() {
                if !is_wanted || leads_upwards(&entry) || !self.seen.insert(canonical(path)) {
                    entries.skip_current_dir();
                }
            } else if is_wanted && is_source(path) && self.seen.insert(canonical(path)) {
                let file = self.file(path);
                let files =
                    if has_extension(path, "rs") { &mut self.rust_files } else { &mut self.sql_files };
                files.push(file);
            }
        }
    }

    /// Only a source file counts. A project often has a database volume that its user may not read, and an
    /// editor's lock file is a dangling symlink.
    fn add_error(&mut self, error: &walkdir::Error) {
        if let (Some(path), Some(cause)) = (error.path(), error.io_error())
            && is_source(path)
            && !is_hidden(path)
        {
            self.unreadable.push(Unreadable::file(&self.file(path), cause));
        }
    }
}

impl Unreadable {
    pub(crate) fn file(file: &File, cause: &io::Error) -> Self {
        Self { file: file.shown.clone(), line: 1, what: format!("this file cannot be read: {cause}") }
    }
}

/// Whether the entry is a symlink to a directory around it. walkdir does not enter that, so it must not count
/// as seen.
fn leads_upwards(entry: &DirEntry) -> bool {
    let is_inside = |parent| canonical(parent).starts_with(canonical(entry.path()));
    entry.depth() > 0 && entry.path_is_symlink() && entry.path().parent().is_some_and(is_inside)
}

/// A path outside `root` begins with `..`, so that a `skip_path` for it works in each checkout.
fn relative(path: &Path, root: &Path) -> PathBuf {
    pathdiff::diff_paths(path, root).unwrap_or_else(|| path.to_owned())
}

fn existing(directory: &Path) -> Result<PathBuf, String> {
    let package = package_directory();
    package.join(directory).canonicalize().map_err(|error| {
        format!(
            "`.directory(\"{}\")` cannot be read: {error}\n  fix: give a path relative to {}",
            directory.display(),
            package.display()
        )
    })
}

fn common_directory(paths: &[PathBuf]) -> PathBuf {
    let mut common = paths.first().cloned().unwrap_or_default();
    while (common.is_file() || !paths.iter().all(|path| path.starts_with(&common))) && common.pop() {}
    common
}

fn is_ignored(entry: &DirEntry) -> bool {
    let path = entry.path();
    let name = entry.file_name().to_string_lossy();
    let is_build_output = entry.file_type().is_dir() && path.join("CACHEDIR.TAG").exists();
    let is_other_target = NOT_THE_PROGRAM.contains(&&*name) && path.parent().is_some_and(is_package);
    is_hidden(path) || name == "node_modules" || is_build_output || is_other_target
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}

fn is_package(directory: &Path) -> bool {
    directory.join("Cargo.toml").is_file()
}

fn is_source(path: &Path) -> bool {
    has_extension(path, "rs") || has_extension(path, "sql")
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|own| own.eq_ignore_ascii_case(extension))
}
