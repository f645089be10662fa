//! A process that runs one server and stops it when this program exits.
//!
//! The keeper is this program with the task `keep`. Its standard input is a pipe, and only we have the other
//! end. The system closes that end when we exit for any reason, even when we are killed.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

use anyhow::{Context as _, bail};
use clap::ValueEnum;

/// The text before the URL in the keeper's output. Any other output is the reason for a failure.
const READY: &str = "ready ";

/// Starts a keeper that ignores signals. A terminal sends them to both processes, and the keeper still has to
/// stop its server.
const IGNORE_SIGNALS: &str = r#"trap "" HUP INT TERM; exec "$0" keep "$1""#;

/// What a keeper can run.
#[derive(Debug, Clone, Copy, PartialEq, ValueEnum)]
#[expect(missing_docs, reason = "the names say it all, and clap would print a comment for each")]
pub enum Server {
    Postgres,
    Mariadb,
    Mysql,
    Redis,
    Nats,
    Chromedriver,
}

/// A running keeper. Dropping it stops the server and waits for its end.
#[derive(Debug)]
pub(super) struct Keeper {
    process: Child,
    output: BufReader<ChildStdout>,
}

impl Keeper {
    /// Starts a keeper. Does not wait for its server.
    pub(super) fn start(server: Server) -> anyhow::Result<Self> {
        let value = server.to_possible_value().expect("no server is skipped");
        let name = value.get_name();
        let program = std::env::current_exe().context("cannot find the path of this program")?;
        let mut command = Command::new("sh");
        command.args(["-c", IGNORE_SIGNALS]).arg(program).arg(name);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        // A process group of its own: otherwise, Ctrl-C in the terminal would also interrupt the server.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let mut process = command.spawn().with_context(|| format!("cannot start the keeper of {name}"))?;
        let stdout = process.stdout.take().expect("the standard output is a pipe");
        Ok(Self { process, output: BufReader::new(stdout) })
    }

    /// Waits until the server accepts connections. Returns its URL, or the reason for the failure.
    pub(super) fn url(&mut self) -> anyhow::Result<String> {
        let mut text = String::new();
        self.output.read_line(&mut text).context("cannot read the output of its keeper")?;
        if let Some(url) = text.strip_prefix(READY) {
            return Ok(url.trim_end().to_owned());
        }
        self.output.read_to_string(&mut text).context("cannot read the output of its keeper")?;
        bail!("{}", if text.is_empty() { "its keeper ended without output" } else { text.trim_end() })
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        drop(self.process.stdin.take());
        // An error here has no remedy.
        let _ = self.process.wait();
    }
}

/// The keeper's side: starts the server, prints its URL, and stops it when the standard input closes.
pub(super) fn keep<S>(start: impl FnOnce() -> anyhow::Result<(S, String)>) -> anyhow::Result<()> {
    let (_server, url) = match start() {
        Ok(started) => started,
        Err(error) => {
            // The process that started this keeper shows the error.
            writeln!(io::stdout(), "{error:#}")?;
            return Ok(());
        }
    };
    writeln!(io::stdout(), "{READY}{url}")?;
    io::copy(&mut io::stdin(), &mut io::sink())?;
    Ok(())
}
