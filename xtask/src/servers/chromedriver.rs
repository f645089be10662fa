//! Runs ChromeDriver, which tests of web pages control a browser with.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Stdio};
use std::time::Duration;

use anyhow::{Context as _, bail};

use super::folder::Folder;
use super::program;

const PROGRAM: &str = "chromedriver";

/// The text before the port in the output of a driver that is ready.
const READY: &str = "started successfully on port ";

/// A running driver. Dropping it closes its browsers, and then deletes their files.
pub(super) struct ChromeDriver {
    process: Child,
    port: u16,
    _folder: Folder,
}

impl ChromeDriver {
    /// Starts the driver on a free port. Returns it with its URL.
    pub(super) fn start() -> anyhow::Result<(Self, String)> {
        let programs =
            program::folder_with(&[PROGRAM], program::path_folders()).context("cannot find chromedriver")?;
        let folder = Folder::owned_by(None)?;
        let mut command = program::command(programs.join(PROGRAM), folder.path());
        let mut process =
            command.arg("--port=0").stdout(Stdio::piped()).spawn().context("cannot start chromedriver")?;
        let mut output = BufReader::new(process.stdout.take().expect("the standard output is a pipe"));
        let mut text = String::new();
        let port = loop {
            if output.read_line(&mut text).context("cannot read the output of chromedriver")? == 0 {
                bail!("chromedriver ended with {}:\n{text}", process.wait()?);
            }
            if let Some(port) = port_in(&text) {
                break port;
            }
        };
        let driver = Self { process, port, _folder: folder };
        Ok((driver, format!("http://127.0.0.1:{port}")))
    }

    /// Asks the driver to close its browsers and exit. Killing it would leave them running.
    fn shut_down(&self) -> std::io::Result<()> {
        let mut connection = TcpStream::connect((Ipv4Addr::LOCALHOST, self.port))?;
        connection.set_read_timeout(Some(Duration::from_secs(10)))?;
        connection.write_all(b"GET /shutdown HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n")?;
        connection.read_to_end(&mut Vec::new()).map(drop)
    }
}

impl Drop for ChromeDriver {
    fn drop(&mut self) {
        if let Err(error) = self.shut_down() {
            eprintln!("warning: a browser may still run, because chromedriver does not answer: {error}");
        }
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The port that the driver listens on, once it has said so.
fn port_in(output: &str) -> Option<u16> {
    output.split_once(READY)?.1.trim_end().trim_end_matches('.').parse().ok()
}

pub(super) fn is_installed() -> bool {
    program::folder_with(&[PROGRAM], program::path_folders()).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_is_in_the_output() {
        let output = "Starting ChromeDriver 131.0 on port 0\nOnly local connections are allowed.\n";
        assert_eq!(port_in(output), None);
        assert_eq!(
            port_in(&format!("{output}ChromeDriver was started successfully on port 46283.\n")),
            Some(46283)
        );
    }
}
