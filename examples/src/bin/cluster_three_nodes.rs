//! Three processes form a cluster without a cache server: the owner of a key loads it for all, and an
//! invalidation is final on every node, also when one of them dies.
//!
//! ```sh
//! cargo run -p hydracache-examples --features cluster --bin cluster_three_nodes
//! ```

use std::error::Error;
use std::io::{BufRead as _, BufReader, Write as _, stdin};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{Runtime, cached};
use hydracache_cluster::HydraCluster;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

/// Airports, and the names that they once had.
const AIRPORTS: [(&str, &str); 12] = [
    ("EGLL", "London Airport"),
    ("KJFK", "Idlewild"),
    ("LFPG", "Paris Nord"),
    ("EDDB", "Schoenefeld"),
    ("LIRF", "Fiumicino"),
    ("LEMD", "Barajas"),
    ("EHAM", "Schiphol"),
    ("ESSA", "Arlanda"),
    ("LPPT", "Portela"),
    ("EKCH", "Kastrup"),
    ("LOWW", "Schwechat"),
    ("EFHK", "Vantaa"),
];

/// `loader` lets the owner of an airport run the function for the other nodes.
#[cached(name = "airports.name", key = "airport:{icao}", skip(folder), loader)]
async fn name(folder: &Path, icao: &str) -> Result<String, std::io::Error> {
    std::fs::read_to_string(folder.join(icao))
}

#[tokio::main]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments[..] {
        [] => watch_the_cluster(),
        [node_id, folder, seeds @ ..] => be_a_node(node_id, Path::new(folder), seeds).await,
        _ => Err("run this program without arguments".into()),
    }
}

/// The part that a service needs.
async fn join(node_id: &str, folder: &Path, seeds: &[String]) -> Outcome<Arc<HydraCluster>> {
    let cluster = HydraCluster::builder("airports")
        .node_id(node_id)
        .listen("127.0.0.1:0")
        .seeds(seeds)
        .log_file(folder.join(format!("{node_id}.log")))
        .start()
        .await?;
    let cache = cluster.member_cache().join_in_background().start().await?;
    Runtime::builder().cache(cache).provide::<Path>(folder.into()).install()?;
    Ok(cluster)
}

/// A node: it answers each line of its input with one line.
async fn be_a_node(node_id: &str, folder: &Path, seeds: &[String]) -> Outcome {
    let cluster = join(node_id, folder, seeds).await?;
    println!("{}", cluster.address());
    for line in stdin().lines() {
        let line = line?;
        let words: Vec<&str> = line.split('\t').collect();
        match words[..] {
            ["get", icao] => println!("{}", name(folder, icao).await?),
            ["rename", icao, new] => {
                std::fs::write(folder.join(icao), new)?;
                // Fails while the cluster has no leader. It is safe to repeat.
                while name::invalidate(icao).await.is_err() {}
                println!("done");
            }
            ["loads"] => println!("{}", name::stats().loads),
            // Whether the node answers from its cache, and knows that `nodes` nodes can load for others.
            ["is_ready", nodes] => {
                let known =
                    cluster.membership().nodes().owners().filter(|node| !node.loaders().is_empty()).count();
                let has_joined = Runtime::current().default_cache().cluster_diagnostics().is_some();
                println!("{}", has_joined && cluster.has_lease() && known.to_string() == nodes);
            }
            _ => return Err(format!("unknown command: {line}").into()),
        }
    }
    Ok(())
}

fn watch_the_cluster() -> Outcome {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    for (icao, name) in AIRPORTS {
        std::fs::write(folder.join(icao), name)?;
    }
    let mut a = Node::start("a", folder, &[])?;
    let mut b = Node::start("b", folder, &[&a.address])?;
    let mut c = Node::start("c", folder, &[&a.address])?;
    for node in [&mut a, &mut b, &mut c] {
        node.wait_until_ready(3)?;
    }
    println!("a, b and c form a cluster");

    for (icao, name) in AIRPORTS {
        for node in [&mut a, &mut b, &mut c] {
            expect(name, &node.ask(&["get", icao])?)?;
        }
    }
    let mut loads = 0;
    for node in [&mut a, &mut b, &mut c] {
        let own: u64 = node.ask(&["loads"])?.parse()?;
        println!("{} has loaded {own} airports, as their owner", node.name);
        loads += own;
    }

    // The first one after an election waits until all earlier leases have expired.
    b.ask(&["rename", "EDDB", "Berlin"])?;
    let begin = Instant::now();
    b.ask(&["rename", "EGLL", "Heathrow"])?;
    println!("b renames EGLL: final on all nodes after {:.1?}", begin.elapsed());
    for node in [&mut a, &mut b, &mut c] {
        expect("Heathrow", &node.ask(&["get", "EGLL"])?)?;
    }

    a.kill()?;
    println!("a is killed");
    let begin = Instant::now();
    c.ask(&["rename", "KJFK", "John F. Kennedy"])?;
    println!("c renames KJFK: final after {:.1?}, because a could still have had a lease", begin.elapsed());
    expect("John F. Kennedy", &b.ask(&["get", "KJFK"])?)?;

    let begin = Instant::now();
    let mut a = Node::start("a", folder, &[&b.address, &c.address])?;
    a.wait_until_ready(3)?;
    println!("a is back after {:.1?}", begin.elapsed());
    for node in [&mut a, &mut b, &mut c] {
        expect("John F. Kennedy", &node.ask(&["get", "KJFK"])?)?;
    }
    for problem in Runtime::current().problems() {
        eprintln!("warning: {problem}");
    }
    println!("cluster_three_nodes: 3 processes, {} airports, {loads} loads, no stale reads", AIRPORTS.len());
    Ok(())
}

fn expect(expected: &str, found: &str) -> Outcome {
    if expected == found {
        Ok(())
    } else {
        Err(format!("a stale read: {found} instead of {expected}").into())
    }
}

/// Another process of this program. It exits when its input is closed.
struct Node {
    name: &'static str,
    process: Child,
    address: String,
    questions: Option<ChildStdin>,
    answers: BufReader<ChildStdout>,
}

impl Node {
    fn start(name: &'static str, folder: &Path, seeds: &[&String]) -> Outcome<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(name).arg(folder).args(seeds).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn()?;
        let questions = process.stdin.take();
        let answers = BufReader::new(process.stdout.take().ok_or("the node has no output")?);
        let mut node = Self { name, process, address: String::new(), questions, answers };
        node.address = node.answer()?;
        Ok(node)
    }

    fn answer(&mut self) -> Outcome<String> {
        let mut answer = String::new();
        if self.answers.read_line(&mut answer)? == 0 {
            return Err(format!("the node {} has ended", self.name).into());
        }
        Ok(answer.trim_end().to_owned())
    }

    fn ask(&mut self, words: &[&str]) -> Outcome<String> {
        writeln!(self.questions.as_mut().ok_or("the node has no input")?, "{}", words.join("\t"))?;
        self.answer()
    }

    fn wait_until_ready(&mut self, nodes: usize) -> Outcome {
        let begin = Instant::now();
        while self.ask(&["is_ready", &nodes.to_string()])? != "true" {
            if begin.elapsed() > Duration::from_secs(60) {
                return Err(format!("the node {} does not become ready", self.name).into());
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// As `kill -9`.
    fn kill(&mut self) -> Outcome {
        self.process.kill()?;
        self.process.wait()?;
        Ok(())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        drop(self.questions.take());
        // An error here has no remedy.
        let _ = self.process.wait();
    }
}
