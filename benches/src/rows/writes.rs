//! `#[invalidates]` in three processes: in a cluster, over a second tier, and over a bus.
//!
//! This process starts the three, and tells each through its standard input what to measure.

use std::io::{BufRead, BufReader, Lines, Write as _};
use std::net::TcpListener;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

use hydracache::writes::NotConfirmed;
use hydracache::{HydraCache, Runtime, Tag, invalidates};
use hydracache_cluster::{HydraCluster, RedisBus, RedisTier};
use tokio::task::JoinSet;

use crate::contestants::ours::runtime_with;
use crate::number::{median, nanos, short};
use crate::redis_server::Server;
use crate::rounds::Effort;
use crate::table::Section;

/// Internal option: run as one of the three processes.
pub(crate) const WRITER: &str = "writer";

/// The 32 concurrent writers, by process.
const WRITERS: [u32; 3] = [11, 11, 10];

const RUNS: &str = "the process runs";

#[invalidates(crate = ::hydracache, tags = (first..first + tags).map(|id| Tag::entity("row", id)), unconfirmed = "fail")]
async fn write(first: u32, tags: u32) -> Result<(), NotConfirmed> {
    Ok(())
}

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("Writes in three processes");
    section.note(
        "A function with `#[invalidates]` and an empty body, over loopback. Times are medians, until the write is \
         confirmed. In the last two columns, 32 writers with three tags each are spread over the processes.",
    );
    section.table(&[
        "",
        "one tag, µs",
        "ten tags, ×",
        "ten writes at once, ×",
        "32 writers, µs",
        "writes per second",
    ]);
    for (name, kind) in [("cluster, logs in memory", "memory"), ("cluster, log files", "files")] {
        let free = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").expect("there is a free port"));
        let seeds = free.map(|port| port.local_addr().expect("it is bound").to_string()).join(",");
        measure_one(&mut section, name, kind, &seeds, effort);
    }
    let Some(server) = Server::start() else {
        section.note("Redis is not measured: there is no `redis-server` in `PATH`.");
        return section;
    };
    for (name, kind) in [("`RedisTier`", "tier"), ("`RedisBus`", "bus")] {
        measure_one(&mut section, name, kind, &server.url, effort);
    }
    section
}

fn measure_one(section: &mut Section, name: &str, kind: &str, address: &str, effort: Effort) {
    let rounds = if effort.quick { 50 } else { 500 };
    let mut processes = [0, 1, 2].map(|number| Process::start(&format!("{kind} {address} {number}")));
    let mut times = [const { Vec::new() }; 3];
    // The cases take turns, so that a busy machine slows all of them.
    for _ in 0..rounds {
        for process in &mut processes {
            for ((writers, tags), times) in [(1, 1), (1, 10), (10, 1)].into_iter().zip(&mut times) {
                process.begin(writers, tags, 1);
                times.push(process.result().0);
            }
        }
    }
    let [one, tags, writes] = times.map(median);
    let begin = Instant::now();
    for (process, writers) in processes.iter_mut().zip(WRITERS) {
        process.begin(writers, 3, 2 * rounds);
    }
    let busy = median(processes.iter_mut().map(|process| process.result().1).collect());
    let per_second = f64::from(WRITERS.iter().sum::<u32>() * 2 * rounds) / begin.elapsed().as_secs_f64();
    let figures = [one / 1e3, tags / one, writes / one, busy / 1e3, per_second].map(short);
    section.line([name.to_owned()].into_iter().chain(figures).collect());
}

struct Process(Child, Lines<BufReader<ChildStdout>>);

impl Process {
    fn start(settings: &str) -> Self {
        let mut command = Command::new(std::env::current_exe().expect("the program has a path"));
        command.args([&format!("--{WRITER}"), settings]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().expect(RUNS);
        let output = BufReader::new(child.stdout.take().expect(RUNS)).lines();
        Self(child, output)
    }

    fn begin(&mut self, writers: u32, tags: u32, rounds: u32) {
        writeln!(self.0.stdin.as_mut().expect(RUNS), "{writers} {tags} {rounds}").expect(RUNS);
    }

    /// The whole time and the median time of a write, in nanoseconds.
    fn result(&mut self) -> (f64, f64) {
        let line = self.1.next().expect(RUNS).expect(RUNS);
        let (whole, one) = line.split_once(' ').expect(RUNS);
        (whole.parse().expect(RUNS), one.parse().expect(RUNS))
    }
}

impl Drop for Process {
    /// Closes its input, which ends the process.
    fn drop(&mut self) {
        let _ = self.0.wait();
    }
}

/// One of the three processes.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn run_writer(settings: &str) -> Result<(), Box<dyn std::error::Error>> {
    let [kind, address, number] = settings.split(' ').collect::<Vec<_>>()[..] else {
        return Err(settings.into());
    };
    let folder = tempfile::tempdir()?;
    let cache = match kind {
        "tier" => HydraCache::local().tier(RedisTier::connect(address)).build(),
        "bus" => HydraCache::local().invalidation_bus(RedisBus::connect(address)?).build(),
        _ => {
            let own = address.split(',').nth(number.parse()?).ok_or(settings)?;
            let node = HydraCluster::builder("bench").node_id(number).listen(own).seeds(address.split(','));
            let node = if kind == "files" { node.log_file(folder.path().join("log")) } else { node };
            let node = node.start().await?;
            let cache = node.member_cache().start().await?;
            while !node.is_ready() {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            cache
        }
    };
    let runtime = runtime_with(cache).build()?;
    for line in std::io::stdin().lines() {
        let numbers = line?.split(' ').map(str::parse).collect::<Result<Vec<u32>, _>>()?;
        let (begin, tags, rounds) = (Instant::now(), numbers[1], numbers[2]);
        let writers =
            (0..numbers[0]).map(|writer| timed_writes(runtime.clone(), writer * tags, tags, rounds));
        let times = writers.collect::<JoinSet<_>>().join_all().await;
        println!("{} {}", nanos(begin.elapsed()), median(times.concat()));
    }
    Ok(())
}

async fn timed_writes(runtime: Runtime, first: u32, tags: u32, rounds: u32) -> Vec<f64> {
    let mut times = Vec::new();
    for _ in 0..rounds {
        let begin = Instant::now();
        runtime.scope(write(first, tags)).await.expect("no process fails");
        times.push(nanos(begin.elapsed()));
    }
    times
}
