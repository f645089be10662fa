//! Two processes share their cache over Redis: one loads a value for both, and an invalidation reaches both.
//!
//! ```sh
//! cargo run -p hydracache-examples --features redis --bin redis_tier
//! ```
//!
//! The program starts `redis-server` on a free port and a second process of itself. To use a server that is
//! already running, pass its URL: `-- redis://127.0.0.1:6379`.

use std::error::Error;
use std::io::{BufRead as _, BufReader, Write as _, stdin};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use hydracache::tier::RedisTier;
use hydracache::{HydraCache, Runtime, cached, invalidates};

/// The source that both processes read: a file with the name of an airport.
#[cached(name = "airports.name", key = "airport:{icao}", tags = ["airports"], skip(folder))]
async fn name(folder: &Path, icao: &str) -> Result<String, std::io::Error> {
    std::fs::read_to_string(folder.join(icao))
}

#[invalidates(name(icao))]
async fn rename(folder: &Path, icao: &str, new: &str) -> Result<(), std::io::Error> {
    std::fs::write(folder.join(icao), new)
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [role, url, folder] = &arguments[..]
        && role == "--second"
    {
        return second(url, Path::new(folder)).await;
    }
    let (_server, url) = match arguments.into_iter().next() {
        Some(url) => (None, url),
        None => {
            let (server, url) = Server::start()?;
            (Some(server), url)
        }
    };
    first(&url).await
}

/// The only line that a service needs. Each run has names of its own on the server.
fn share_values(url: &str, folder: &Path) -> Result<(), hydracache::Error> {
    let tier = RedisTier::connect(url).prefix(folder.display().to_string());
    // On a busy machine the first connection may take longer than the default allows.
    let cache = HydraCache::local().tier(tier).tier_timeout(Duration::from_secs(10)).build();
    Runtime::builder().cache(cache).install()?;
    Ok(())
}

async fn first(url: &str) -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    std::fs::write(folder.join("EGLL"), "London Airport")?;
    share_values(url, folder)?;
    let mut second = Second::start(url, folder)?;

    println!("first process:  {:?}, {} load", name(folder, "EGLL").await?, name::stats().loads);
    let (found, loads) = second.ask()?;
    println!("second process: {found:?}, {loads} loads: the value came from Redis");

    rename(folder, "EGLL", "Heathrow").await?;
    let renamed = Instant::now();
    let (mut found, mut loads) = second.ask()?;
    while found != "Heathrow" {
        (found, loads) = second.ask()?;
    }
    println!("second process: {found:?}, {:?} after the first one has changed it", renamed.elapsed());
    println!("first process:  {:?}", name(folder, "EGLL").await?);
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("redis_tier: 2 processes, {} loads", name::stats().loads + loads);
    Ok(())
}

/// Answers each line with the name and the number of loads so far.
async fn second(url: &str, folder: &Path) -> Result<(), Box<dyn Error>> {
    share_values(url, folder)?;
    for line in stdin().lines() {
        line?;
        println!("{}\t{}", name(folder, "EGLL").await?, name::stats().loads);
    }
    Ok(())
}

/// The second process. It exits when its input is closed.
struct Second {
    process: Child,
    questions: Option<ChildStdin>,
    answers: BufReader<ChildStdout>,
}

impl Second {
    fn start(url: &str, folder: &Path) -> Result<Self, Box<dyn Error>> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg("--second").arg(url).arg(folder).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn()?;
        let questions = process.stdin.take();
        let answers = BufReader::new(process.stdout.take().ok_or("the second process has no output")?);
        Ok(Self { process, questions, answers })
    }

    fn ask(&mut self) -> Result<(String, u64), Box<dyn Error>> {
        writeln!(self.questions.as_mut().ok_or("the second process has no input")?)?;
        let mut answer = String::new();
        self.answers.read_line(&mut answer)?;
        let (name, loads) = answer.trim_end().split_once('\t').ok_or("the second process has failed")?;
        Ok((name.to_owned(), loads.parse()?))
    }
}

impl Drop for Second {
    fn drop(&mut self) {
        drop(self.questions.take());
        // An error here has no remedy.
        let _ = self.process.wait();
    }
}

/// A Redis server that keeps nothing.
struct Server(Child);

impl Server {
    fn start() -> Result<(Self, String), Box<dyn Error>> {
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port();
        let programs = ["redis-server", "valkey-server"].map(PathBuf::from);
        let started = programs.iter().find_map(|program| {
            let mut command = Command::new(program);
            command.args([
                "--bind",
                "127.0.0.1",
                "--save",
                "",
                "--appendonly",
                "no",
                "--port",
                &port.to_string(),
            ]);
            command.stdout(Stdio::null()).spawn().ok()
        });
        let server = Self(started.ok_or("install redis-server, or pass the URL of a running server")?);
        let begin = Instant::now();
        while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            if begin.elapsed() > Duration::from_secs(30) {
                return Err("redis-server does not start".into());
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok((server, format!("redis://127.0.0.1:{port}")))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
