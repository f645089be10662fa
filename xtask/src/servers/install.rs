//! Installs missing servers with apt-get: as root, or with `sudo` if the user has passed `--install`.

use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::bail;

use super::{Kind, user};

/// Installs packages on Debian and its derivatives. Other systems put the programs in places that we do not
/// know.
const INSTALL: [&str; 4] = ["apt-get", "install", "-y", "--no-install-recommends"];

/// Updates the package lists.
const UPDATE: [&str; 2] = ["apt-get", "update"];

static MAY_USE_SUDO: AtomicBool = AtomicBool::new(false);

/// Applies `--install`, which holds for each task.
pub(crate) fn allow_sudo() {
    MAY_USE_SUDO.store(true, Ordering::Relaxed);
}

pub(crate) fn may_use_sudo() -> bool {
    MAY_USE_SUDO.load(Ordering::Relaxed)
}

/// Installs missing servers. If that fails, the error lists them and says what to do.
pub fn ensure_installed(kinds: &[&Kind]) -> anyhow::Result<()> {
    let missing = || kinds.iter().copied().filter(|kind| !(kind.is_installed)()).collect::<Vec<&Kind>>();
    let absent = missing();
    if absent.is_empty() {
        return Ok(());
    }
    if let Some(before) = privilege(user::is_root(), may_use_sudo())
        && succeeds(&[before, &["apt-get", "--version"]].concat())
    {
        let install = install_line(&absent);
        // First with the present package lists, then with new ones. Exit codes do not count: a package can be
        // installed although its script failed to start the server.
        for lines in [&[install.clone()][..], &[UPDATE.to_vec(), install]] {
            for line in lines {
                attempt(before, line);
            }
            if missing().is_empty() {
                return Ok(());
            }
        }
    }
    bail!("{}", refusal(&missing()))
}

/// The prefix that runs a command as root, if that is allowed. With `-n`, `sudo` asks for no password.
fn privilege(is_root: bool, may_use_sudo: bool) -> Option<&'static [&'static str]> {
    match (is_root, may_use_sudo) {
        (true, _) => Some(&[]),
        (false, true) => Some(&["sudo", "-n"]),
        (false, false) => None,
    }
}

/// Runs a command without output. Returns whether it succeeded.
fn succeeds(line: &[&str]) -> bool {
    let mut command = Command::new(line[0]);
    command.args(&line[1..]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}

/// Prints a command and runs it. `sudo` has its own environment, so `env` sets the variable after it.
fn attempt(before: &[&str], line: &[&str]) {
    println!("{}", line.join(" "));
    let whole = [before, &["env", "DEBIAN_FRONTEND=noninteractive"], line].concat();
    let result = Command::new(whole[0]).args(&whole[1..]).stdin(Stdio::null()).status();
    if !result.is_ok_and(|status| status.success()) {
        eprintln!("warning: `{}` failed", line.join(" "));
    }
}

/// The command that installs these servers.
fn install_line(kinds: &[&Kind]) -> Vec<&'static str> {
    INSTALL.into_iter().chain(kinds.iter().map(|kind| kind.package)).collect()
}

/// The error with the missing servers, how to install them, and how to use other ones.
fn refusal(missing: &[&Kind]) -> String {
    let mut lines = vec!["the tests need programs that are missing:".to_owned()];
    lines.extend(
        missing.iter().map(|kind| {
            format!("  {}: package {}, or the programs {}", kind.name, kind.package, kind.programs)
        }),
    );
    lines.push(format!("To install them on Debian or Ubuntu: sudo {}", install_line(missing).join(" ")));
    if !may_use_sudo() && !user::is_root() {
        lines.push("With `--install`, xtask runs that command if `sudo` needs no password.".to_owned());
    }
    let variables: Vec<&str> =
        missing.iter().map(|kind| kind.variable).filter(|name| !name.is_empty()).collect();
    if !variables.is_empty() {
        let variables = variables.join(", ");
        lines.push(format!("To use running servers instead, set these variables to their URLs: {variables}"));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::super::KINDS;
    use super::*;

    #[test]
    fn one_error_names_each_package_the_command_and_the_variables() {
        let missing: Vec<&Kind> = KINDS.iter().collect();
        let text = refusal(&missing);
        assert!(text.contains("PostgreSQL: package postgresql, or the programs initdb, pg_ctl"));
        assert!(text.contains("sudo apt-get install -y --no-install-recommends postgresql mariadb-server"));
        assert!(text.contains("HYDRACACHE_TEST_POSTGRES, HYDRACACHE_TEST_MARIADB"));
    }

    #[test]
    fn sudo_needs_the_flag_and_root_needs_neither() {
        assert_eq!(privilege(false, false), None);
        assert_eq!(privilege(false, true).unwrap(), ["sudo", "-n"]);
        assert!(privilege(true, false).unwrap().is_empty());
    }

    #[test]
    fn installed_servers_are_not_in_the_error() {
        let text = refusal(&[&KINDS[1]]);
        assert!(text.contains("mariadb-server") && !text.contains("postgresql"));
    }

    #[test]
    fn installed_servers_are_not_installed_again() {
        let installed = Kind { is_installed: || true, ..KINDS[0] };
        ensure_installed(&[&installed]).unwrap();
    }
}
