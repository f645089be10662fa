//! The lab: see a cache behave, without writing a program. `scenarios/README.md` is its manual.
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

use std::io::Read as _;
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
    let outcome = tokio::select! {
        biased;
        signal = interruption() => signal.map(|()| ExitCode::from(130)),
        outcome = command(settings, &servers) => outcome,
    };
    servers.stop();
    outcome
}

async fn interruption() -> Result<()> {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};
        let (mut interrupt, mut terminate) =
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
        tokio::select! { _ = interrupt.recv() => {}, _ = terminate.recv() => {} }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await?;
    Ok(())
}

async fn command(settings: Settings, servers: &Arc<Servers>) -> Result<ExitCode> {
    match settings.words.split_first().map(|(command, files)| (command.as_str(), files)) {
        None => http::serve(settings, Arc::clone(servers)).await?,
        Some(("help", _)) => println!("{HELP}"),
        Some((command @ ("run" | "export"), [])) => bail!("`{command}` needs the file of a scenario"),
        Some(("run", files)) => return Ok(check(files, &settings, servers).await),
        Some(("export", files)) => {
            let mut tests = export::Tests::default();
            for file in files {
                read(file).and_then(|scenario| tests.add(&scenario)).with_context(|| file.clone())?;
            }
            print!("{tests}");
        }
        Some((other, _)) => bail!(unknown("command", other, ["run", "export", "help"])),
    }
    Ok(ExitCode::SUCCESS)
}

async fn check(files: &[String], settings: &Settings, servers: &Arc<Servers>) -> ExitCode {
    let mut failed = 0;
    for file in files {
        let outcome = async {
            let report = run::alone(read(file)?, &settings.setup, servers).await?;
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
    println!("{} passed, {failed} failed", files.len() - failed);
    ExitCode::from(u8::from(failed > 0))
}

fn read(file: &str) -> Result<Scenario> {
    let mut bytes = Vec::new();
    // One byte more than allowed shows that a file is too large.
    let read =
        std::fs::File::open(file).and_then(|file| file.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes));
    read.context("cannot read the file")?;
    Ok(Scenario::parse(&String::from_utf8_lossy(&bytes))?)
}
