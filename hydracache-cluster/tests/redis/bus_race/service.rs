//! The program of a replica: cached reads of the lengths of files, behind a socket.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::time::Duration;
use std::{env, fs, process, thread};

use hydracache_cluster::RedisBus;
use hydracache_runtime::{CacheOptions, HydraCache};
use tokio::runtime::Runtime;

/// The variable with the URL of the server. It marks a process that the race has started.
pub(crate) const URL: &str = "BUS_RACE_URL";

/// The variable with the directory that has a file for each row.
pub(crate) const DIRECTORY: &str = "BUS_RACE_DIRECTORY";

/// What a replica prints before its address.
pub(crate) const LISTENS: &str = "the replica listens at ";

pub(crate) const ROWS: usize = 16;

/// No flush after a time limit hides a lost message, or adds to the count on a busy machine.
const NEVER: Duration = Duration::from_secs(3_600);

/// Serves until the standard input closes.
pub(crate) fn run(prepare: impl FnOnce(RedisBus) -> RedisBus) {
    let bus = prepare(RedisBus::connect(env::var(URL).unwrap()).unwrap().max_lag(NEVER));
    let service = Service {
        cache: HydraCache::local().invalidation_bus(bus).tier_timeout(NEVER).build(),
        directory: env::var(DIRECTORY).unwrap().into(),
        runtime: tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap(),
    };
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    println!("{LISTENS}{}", listener.local_addr().unwrap());
    thread::scope(|scope| {
        scope.spawn(|| {
            io::stdin().lines().for_each(drop);
            process::exit(0);
        });
        for client in listener.incoming() {
            scope.spawn(|| service.answer_all(client?));
        }
    });
}

struct Service {
    cache: HydraCache,
    directory: PathBuf,
    runtime: Runtime,
}

impl Service {
    /// Answers each line with a line of numbers.
    fn answer_all(&self, mut client: TcpStream) -> io::Result<()> {
        for request in BufReader::new(client.try_clone()?).lines() {
            let numbers = self.runtime.block_on(self.answer(&request?));
            let words: Vec<_> = numbers.iter().map(u64::to_string).collect();
            client.write_all((words.join(" ") + "\n").as_bytes())?;
        }
        Ok(())
    }

    async fn answer(&self, request: &str) -> Vec<u64> {
        match request.split_once(' ').unwrap_or((request, "")) {
            ("read", _) => self.read_all().await,
            ("catch-up-and-read", _) => {
                self.cache.catch_up().await.unwrap();
                self.read_all().await
            }
            ("invalidate-key", row) => vec![self.cache.invalidate_key(row).await.is_ok().into()],
            ("invalidate-tag", row) => {
                vec![self.cache.invalidate_tag(format!("row:{row}")).await.is_ok().into()]
            }
            ("counts", _) => {
                let stats = self.cache.stats();
                vec![stats.flushes, stats.hits, stats.distributed_invalidations_received]
            }
            _ => panic!("there is no request `{request}`"),
        }
    }

    async fn read_all(&self) -> Vec<u64> {
        let mut versions = Vec::new();
        for row in (0..ROWS).map(|row| row.to_string()) {
            let file = self.directory.join(&row);
            let load = || async move {
                let version = fs::metadata(file).unwrap().len();
                // Lets an invalidation overtake the load.
                thread::yield_now();
                version
            };
            let options = CacheOptions::new().tag(format!("row:{row}"));
            versions.push(self.cache.get_or_insert_with(&row, options, load).await.unwrap());
        }
        versions
    }
}
