//! Finds and runs the programs of a server.

use std::mem::DropGuard;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, bail};

/// The folders in `PATH`.
pub(super) fn path_folders() -> Vec<PathBuf> {
    std::env::var_os("PATH").map_or_default(|path| std::env::split_paths(&path).collect())
}

/// The first folder that has all of these programs.
pub(super) fn folder_with(programs: &[&str], folders: Vec<PathBuf>) -> Option<PathBuf> {
    folders.into_iter().find(|folder| programs.iter().all(|program| folder.join(program).is_file()))
}

/// A command that uses this folder for all of its files: its user may have no other. Its messages are in
/// English.
pub(super) fn command(program: impl AsRef<Path>, folder: &Path) -> Command {
    let mut command = Command::new(program.as_ref());
    command.current_dir(folder).env("TMPDIR", folder).env("LC_ALL", "C").stdin(Stdio::null());
    command
}

/// Runs a command without showing its output. If it fails, the error has the output.
pub(super) fn run(command: &mut Command) -> anyhow::Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    let output = command.stdin(Stdio::null()).output().with_context(|| format!("cannot start {name}"))?;
    if !output.status.success() {
        let (stdout, stderr) =
            (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        bail!("{name} ended with {}:\n{}{}", output.status, stdout, stderr);
    }
    Ok(())
}

/// The first of these programs that exists in `PATH` or in the usual folders for servers, which are often not
/// in `PATH`.
pub(super) fn first_of(names: &[&str]) -> Option<PathBuf> {
    let elsewhere = ["/usr/sbin", "/usr/local/sbin", "/usr/libexec"].map(PathBuf::from);
    names.iter().find_map(|name| {
        let folders = path_folders().into_iter().chain(elsewhere.clone()).collect();
        Some(folder_with(&[name], folders)?.join(name))
    })
}

/// A process that is killed when it is dropped.
pub type Process = DropGuard<Child, fn(Child)>;

/// Guards a process whose data nobody needs afterwards.
pub fn kill_on_drop(child: Child) -> Process {
    DropGuard::new(child, |mut child| {
        // Both fail only if the process has already exited.
        let _ = child.kill();
        let _ = child.wait();
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_folder_with_all_programs_is_used() {
        let root = tempfile::tempdir().unwrap();
        let folder = |name: &str, programs: &[&str]| {
            let folder = root.path().join(name);
            std::fs::create_dir(&folder).unwrap();
            for program in programs {
                std::fs::write(folder.join(program), "").unwrap();
            }
            folder
        };
        let (some, all) = (folder("some", &["initdb"]), folder("all", &["initdb", "pg_ctl"]));
        let both = vec![some.clone(), all.clone()];
        assert_eq!(folder_with(&["initdb", "pg_ctl"], both.clone()), Some(all));
        assert_eq!(folder_with(&["initdb"], both.clone()), Some(some));
        assert_eq!(folder_with(&["mariadbd"], both), None);
    }

    #[test]
    fn an_error_has_the_output_of_the_program() {
        let cargo = crate::workspace::cargo_program();
        run(Command::new(&cargo).arg("--version")).unwrap();
        let error = run(Command::new(&cargo).arg("no-such-task")).unwrap_err().to_string();
        assert!(error.contains("no-such-task"), "{error}");
    }
}
