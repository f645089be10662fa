//! A temporary folder for one server: its data, its socket and its logs.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context as _;
use tempfile::TempDir;

use super::program;

/// The maximum length of the path to the system's temporary folder. The path of a socket has at most 103
/// bytes on some systems, and the names of our folder and of the socket take about 40.
const LONGEST: usize = 60;

/// A temporary folder that every user can access.
const COMMON: &str = "/tmp";

/// The number of log lines in an error.
const TAIL: usize = 20;

/// A temporary folder. Dropping it deletes it.
pub(super) struct Folder {
    folder: TempDir,
    /// The owner, if it is another user.
    user: Option<&'static str>,
}

impl Folder {
    /// Creates a folder that only its owner, the user who runs the server, can access.
    pub(super) fn owned_by(user: Option<&'static str>) -> anyhow::Result<Self> {
        let mut builder = tempfile::Builder::new();
        builder.prefix("hydracache-");
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let folder = builder
            .tempdir_in(base(std::env::temp_dir(), user))
            .context("cannot create a temporary folder")?;
        let folder = Self { folder, user };
        folder.set_owner(folder.path())?;
        Ok(folder)
    }

    /// Writes a file that the server can read. Returns its path.
    pub(super) fn write(&self, name: &str, text: &str) -> anyhow::Result<PathBuf> {
        let path = self.join(name);
        std::fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
        self.set_owner(&path)?;
        Ok(path)
    }

    /// Makes the user who runs the server the owner of a file.
    fn set_owner(&self, path: &Path) -> anyhow::Result<()> {
        match self.user {
            Some(user) => program::run(Command::new("chown").arg(user).arg(path)),
            None => Ok(()),
        }
    }

    /// The path of the folder.
    pub(super) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// The path of a file in the folder.
    pub(super) fn join(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The log of the server on this port. Each attempt to start a server has its own port.
    pub(super) fn log(&self, port: u16) -> PathBuf {
        self.join(&format!("{port}.log"))
    }

    /// The last lines of that log, for an error.
    pub(super) fn end_of_log(&self, port: u16) -> String {
        match std::fs::read(self.log(port)) {
            Ok(log) => format!("the last lines of its log:\n{}", tail(&String::from_utf8_lossy(&log))),
            Err(error) => format!("cannot read its log: {error}"),
        }
    }
}

/// The parent of the folder: our own temporary folder, unless another user needs access, its path is too long
/// for a socket, or it contains characters with a meaning in a shell.
fn base(own: PathBuf, user: Option<&str>) -> PathBuf {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"/._-".contains(byte);
    let bytes = own.as_os_str().as_encoded_bytes();
    let fits = bytes.len() <= LONGEST && bytes.iter().all(is_plain);
    if user.is_none() && fits { own } else { PathBuf::from(COMMON) }
}

/// The last lines of a string.
fn tail(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(TAIL)..].join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_special_and_private_paths_are_not_used() {
        let chosen = |path: &str, user| base(PathBuf::from(path), user).to_string_lossy().into_owned();
        assert_eq!(chosen("/var/tmp", None), "/var/tmp");
        assert_eq!(chosen("/var/tmp", Some("postgres")), COMMON);
        assert_eq!(chosen(&format!("/{}", "a".repeat(LONGEST)), None), COMMON);
        assert_eq!(chosen("/it's mine", None), COMMON);
    }

    #[test]
    fn an_error_shows_the_last_lines_only() {
        assert_eq!(tail("one\ntwo\n"), "one\ntwo");
        let many: Vec<String> = (0..50).map(|line| line.to_string()).collect();
        assert_eq!(tail(&many.join("\n")), many[30..].join("\n"));
    }

    #[test]
    fn dropping_the_value_deletes_the_folder() {
        let folder = Folder::owned_by(None).unwrap();
        assert_eq!(folder.write("5432.log", "started\nready").unwrap(), folder.log(5432));
        assert!(folder.end_of_log(5432).ends_with("started\nready"));
        let path = folder.path().to_path_buf();
        drop(folder);
        assert!(!path.exists());
    }
}
