//! The lab: see a cache behave, without writing a program. `README.md` is its manual.
//!
//! ```sh
//! cargo run -p hydracache-examples --features sandbox --bin sandbox
//! ```
//!
//! | folder | contains |
//! |---|---|
//! | `document/` | a scenario as people write it, and its mistakes |
//! | `world/` | the caches, nodes and source that a scenario acts on, and the timeline of what they do |
//! | `run/` | plays the steps and checks the assertions |
//! | `export/` | a scenario as a Rust test |
//! | `http/`, `page/` | the routes, and the page that draws a timeline |

mod catalog;
mod document;
mod export;
mod http;
mod kit;
mod run;
mod servers;
mod settings;
mod world;

use std::fs::File;
use std::io::{Read, Write as _};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail, ensure};

use document::{MAX_BYTES, Scenario, unknown};
use servers::Servers;
use settings::{HELP, Settings};

#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    start().await.unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::from(2)
    })
}

async fn start() -> Result<ExitCode> {
    let settings = Settings::read()?;
    let servers = Arc::new(Servers::new(&settings));
    let outcome = command(settings, &servers).await;
    servers.stop();
    outcome
}

async fn command(settings: Settings, servers: &Arc<Servers>) -> Result<ExitCode> {
    match settings.words.split_first().map(|(command, files)| (command.as_str(), files)) {
        None => http::serve(settings, Arc::clone(servers), interruption()?).await?,
        Some(("help", _)) => println!("{HELP}"),
        Some((command @ ("run" | "export"), [])) => bail!("`{command}` needs the file of a scenario"),
        Some(("run", files)) => {
            let scenarios = files.iter().map(|file| (file.as_str(), read(file))).collect();
            return Ok(tokio::select! {
                () = interruption()? => ExitCode::from(130),
                code = check(scenarios, &settings, servers) => code,
            });
        }
        Some(("export", files)) => {
            let mut tests = export::Tests::default();
            for file in files {
                tests.add(&read(file).with_context(|| file.clone())?);
            }
            write!(std::io::stdout(), "{tests}")?;
        }
        Some((other, _)) => bail!(unknown("command", other, ["run", "export", "help"])),
    }
    Ok(ExitCode::SUCCESS)
}

/// Catches the signals that would kill the program before it has stopped its servers.
#[cfg(unix)]
fn interruption() -> Result<impl Future<Output = ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(async move {
        tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {}, _ = hangup.recv() => {} }
    })
}

#[cfg(windows)]
fn interruption() -> Result<impl Future<Output = ()>> {
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    Ok(async move { interrupt.recv().await.unwrap_or(()) })
}

async fn check(
    scenarios: Vec<(&str, Result<Scenario>)>,
    settings: &Settings,
    servers: &Arc<Servers>,
) -> ExitCode {
    let (total, mut failed) = (scenarios.len(), 0);
    for (file, scenario) in scenarios {
        let outcome = async {
            let report = run::alone(scenario?, &settings.setup, servers).await?;
            ensure!(report.passed, report.problems.join("\n       "));
            Ok(())
        };
        match outcome.await {
            Ok(()) => println!("ok     {file}"),
            Err(error) => {
                failed += 1;
                println!("FAILED {file}\n       {error:#}");
            }
        }
    }
    println!("{} passed, {failed} failed", total - failed);
    ExitCode::from(u8::from(failed > 0))
}

fn read(file: &str) -> Result<Scenario> {
    let input: Box<dyn Read> = match file {
        "-" => Box::new(std::io::stdin()),
        _ => Box::new(File::open(file).context("cannot open the file")?),
    };
    let mut bytes = Vec::new();
    // One byte more than allowed shows that a file is too large.
    input.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes).context("cannot read the file")?;
    Ok(Scenario::parse(&String::from_utf8_lossy(&bytes))?)
}
