//! Runs one PostgreSQL server.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow, ensure};

use super::folder::Folder;
use super::{port, program, user};

/// The programs that we call. The server itself is in the same folder.
const PROGRAMS: [&str; 2] = ["initdb", "pg_ctl"];

/// Debian and its derivatives have a folder for each version here, outside `PATH`.
const DEBIAN: &str = "/usr/lib/postgresql";

/// The user who runs the server if we are root.
const USER: &str = "postgres";

/// A running server. Dropping it stops the server.
pub(super) struct Postgres {
    programs: PathBuf,
    /// The user who runs the server, if we are root.
    user: Option<&'static str>,
    folder: Folder,
}

impl Postgres {
    /// Starts a server on a free port and waits until it accepts connections. Returns it with its URL.
    pub(super) fn start() -> anyhow::Result<(Self, String)> {
        let programs = programs().context("cannot find its programs")?;
        let user = user::is_root().then_some(USER);
        if let Some(user) = user {
            ensure!(user::exists(user), "it does not run as root, and the system has no user `{user}`");
        }
        let server = Self { programs, user, folder: Folder::owned_by(user)? };
        let settings = ["-A", "trust", "-U", "postgres", "--no-sync", "-E", "UTF8", "--locale=C"];
        server.run("initdb", &settings)?;
        let port = port::on_free_one(|port| server.listen(port).map(|()| port))?;
        Ok((server, format!("postgres://postgres@127.0.0.1:{port}/postgres")))
    }

    /// Starts the server on this port and waits until it accepts connections.
    fn listen(&self, port: u16) -> anyhow::Result<()> {
        let log = self.folder.log(port);
        let log = log.to_str().expect("the path of the folder has only ASCII characters");
        self.run("pg_ctl", &["-w", "-t", "60", "-l", log, "-o", &options(port, self.folder.path()), "start"])
            .map_err(|error| anyhow!("{error:#}\n{}", self.folder.end_of_log(port)))
    }

    /// Runs a program on the server's data, as the owner of the data.
    fn run(&self, name: &str, arguments: &[&str]) -> anyhow::Result<()> {
        let own = self.programs.join(name);
        let mut command = match self.user {
            None => program::command(own, self.folder.path()),
            Some(user) => {
                let mut command = program::command("runuser", self.folder.path());
                command.args(["-u", user, "--"]).arg(own);
                command
            }
        };
        program::run(command.arg("-D").arg(self.data()).args(arguments))
    }

    fn data(&self) -> PathBuf {
        self.folder.join("data")
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        // The file exists while the server runs. Nobody needs the data any more, so the fastest stop is best.
        if self.data().join("postmaster.pid").exists()
            && let Err(error) = self.run("pg_ctl", &["-m", "immediate", "stop"])
        {
            eprintln!("warning: cannot stop PostgreSQL: {error:#}");
        }
    }
}

/// Whether the programs are installed.
pub(super) fn is_installed() -> bool {
    programs().is_some()
}

/// Whether Diesel can link libpq. The variable and the two programs are the ways in which it searches.
pub(super) fn has_client_library() -> bool {
    let ask = |program: &str, arguments: &[&str]| {
        let output = std::process::Command::new(program).args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let in_folder = |folder: &str| {
        ["so", "dylib", "a"]
            .iter()
            .any(|end| Path::new(folder.trim()).join("libpq").with_extension(end).exists())
    };
    std::env::var_os("PQ_LIB_DIR").is_some()
        || ask("pkg-config", &["--exists", "libpq"]).is_some()
        || ask("pg_config", &["--libdir"]).is_some_and(|folder| in_folder(&folder))
}

/// The folder of the programs: one in `PATH`, or Debian's newest version.
fn programs() -> Option<PathBuf> {
    let names = std::fs::read_dir(DEBIAN).into_iter().flatten().filter_map(|entry| {
        // A name that is not valid Unicode is no version.
        entry.ok()?.file_name().into_string().ok()
    });
    let versions = newest_first(names).into_iter().map(|name| Path::new(DEBIAN).join(name).join("bin"));
    program::folder_with(&PROGRAMS, program::path_folders().into_iter().chain(versions).collect())
}

/// The names that are versions, such as `15` and `9.6`, with the newest first.
fn newest_first(names: impl Iterator<Item = String>) -> Vec<String> {
    let version = |name: &str| name.split('.').map(|part| part.parse().ok()).collect::<Option<Vec<u32>>>();
    let mut versions: Vec<_> = names.filter_map(|name| Some((version(&name)?, name))).collect();
    versions.sort_unstable_by(|one, other| other.cmp(one));
    versions.into_iter().map(|(_, name)| name).collect()
}

/// The options of the server process.
fn options(port: u16, folder: &Path) -> String {
    format!(
        "-p {port} -k {} -c listen_addresses=127.0.0.1 -c fsync=off -c max_connections=300 \
         -c max_prepared_transactions=10",
        folder.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_version_comes_first_and_other_names_do_not_count() {
        let names = ["9.6", "15", "common", "17", "9.10"].map(str::to_owned);
        assert_eq!(newest_first(names.into_iter()), ["17", "15", "9.10", "9.6"]);
    }

    #[test]
    fn the_server_accepts_only_local_connections() {
        let options = options(5499, Path::new("/tmp/h"));
        assert!(options.starts_with("-p 5499 -k /tmp/h -c listen_addresses=127.0.0.1 -c fsync=off "));
    }
}
