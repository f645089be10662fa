//! Two processes of the example `actix_diesel` under a mixed load, with a staleness checker.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use diesel::connection::SimpleConnection as _;
use diesel::{Connection as _, PgConnection};
use hydracache::tier::Marker;
use reqwest::{Client, Method, StatusCode};
use serde_json::Value;
use test_tools::random::Random;
use test_tools::servers::{redis, server};

/// The time after which the tier promises that no other process returns an old value.
const LEASE: Duration = Duration::from_secs(1);

const CLIENTS: u64 = 6;

/// Of each client. The load also lasts at least three leases.
const REQUESTS: u64 = 400;

struct Process {
    child: Child,
    url: String,
}

impl Process {
    fn start(database: &str, redis: &str) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_actix_diesel"));
        command.arg("0").env("DATABASE_URL", database).env("REDIS_URL", redis).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let url = BufReader::new(child.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Self { child, url }
    }

    fn stop_gracefully(&mut self) {
        Command::new("sh").args(["-c", &format!("kill -TERM {}", self.child.id())]).status().unwrap();
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

/// A write that has returned.
struct Written {
    version: i64,
    by: usize,
    at: Instant,
}

/// Sends requests, and knows which versions their answers must have.
struct Checker {
    client: Client,
    urls: [String; 2],
    writes: Mutex<HashMap<i64, Vec<Written>>>,
}

impl Checker {
    async fn ask(&self, process: usize, method: Method, path: &str) -> Value {
        let answer =
            self.client.request(method, format!("{}{path}", self.urls[process])).send().await.unwrap();
        match (answer.status(), answer.text().await.unwrap()) {
            // A transfer that was rolled back.
            (StatusCode::CONFLICT, _) => Value::Array(Vec::new()),
            (status, text) => {
                serde_json::from_str(&text).unwrap_or_else(|_| panic!("{path}: {status} {text}"))
            }
        }
    }

    /// Returns the number of accounts in the answer, and of those that are older than they may be.
    async fn request(&self, process: usize, method: Method, path: &str) -> [usize; 2] {
        let (began, is_write) = (Instant::now(), method == Method::POST);
        let accounts = self.ask(process, method, path).await;
        let (accounts, mut writes, mut stale) =
            (accounts.as_array().unwrap(), self.writes.lock().unwrap(), 0);
        for account in accounts {
            let [id, version] = ["id", "version"].map(|field| account[field].as_i64().unwrap());
            let writes = writes.entry(id).or_default();
            // A write answers with a version of its own, in whichever process the earlier ones were.
            let is_final = |write: &&Written| {
                write.at + if is_write || write.by == process { Duration::ZERO } else { LEASE } < began
            };
            let known = writes.iter().filter(is_final).map(|write| write.version).max().unwrap_or(0);
            stale += usize::from(version < known);
            if is_write {
                writes.push(Written { version, by: process, at: Instant::now() });
            }
        }
        [accounts.len(), stale]
    }

    /// A planted bug. An invalidation from the load may still remove the entry, so there are several
    /// attempts.
    async fn notices_a_write_without_an_invalidation(&self, database: &str) -> bool {
        for version in 1_000_000..1_000_100 {
            self.request(0, Method::GET, "/accounts/7").await;
            let update = format!("update accounts set version = {version}");
            PgConnection::establish(database).unwrap().batch_execute(&update).unwrap();
            self.writes.lock().unwrap().entry(7).or_default().push(Written {
                version,
                by: 0,
                at: Instant::now(),
            });
            if self.request(0, Method::GET, "/accounts/7").await == [1, 1] {
                return true;
            }
        }
        false
    }

    async fn run_client(self: Arc<Self>, seed: u64) -> [usize; 2] {
        let (mut random, mut counts, began, mut sent) = (Random::new(seed), [0; 2], Instant::now(), 0);
        while sent < REQUESTS || began.elapsed() < 3 * LEASE {
            // Some accounts are written all the time, and others rarely enough for an old value to show.
            let mut account = || {
                let among = [4, 40][usize::from(random.chance(250))];
                random.next() % among
            };
            let (id, other) = (account(), account());
            let (method, path) = match random.next() % 20 {
                0 => (Method::POST, format!("/accounts/{id}/deposit/1")),
                1 | 2 => (Method::POST, format!("/accounts/{id}/transfer/{other}/60")),
                3 => (Method::GET, "/accounts".to_owned()),
                4..10 => (Method::GET, format!("/pairs/{id}")),
                _ => (Method::GET, format!("/accounts/{id}")),
            };
            let [read, stale] = self.request(usize::from(random.chance(500)), method, &path).await;
            (counts, sent) = ([counts[0] + read, counts[1] + stale], sent + 1);
        }
        counts
    }
}

#[tokio::test]
async fn no_answer_is_stale_and_the_tier_never_fails() {
    let (Some(postgres), Some(redis)) = (server("HYDRACACHE_TEST_POSTGRES"), redis()) else { return };
    let name = format!("test{:x}", u128::from_le_bytes(*Marker::random().as_bytes()));
    PgConnection::establish(&postgres).unwrap().batch_execute(&format!("create database {name}")).unwrap();
    let database = format!("{}/{name}", postgres.rsplit_once('/').unwrap().0);
    let mut processes = [(); 2].map(|()| Process::start(&database, &redis));
    let urls = processes.each_ref().map(|process| process.url.clone());
    let checker = Arc::new(Checker {
        client: Client::builder().pool_max_idle_per_host(0).no_proxy().build().unwrap(),
        urls,
        writes: Mutex::default(),
    });
    // A cold list is 40 blocking misses in one poll.
    assert_eq!(checker.request(0, Method::GET, "/accounts").await, [40, 0]);

    let clients: tokio::task::JoinSet<_> =
        (0..CLIENTS).map(|seed| Arc::clone(&checker).run_client(seed)).collect();
    let counts = clients.join_all().await;
    let [read, stale] = [0, 1].map(|which| counts.iter().map(|counts| counts[which]).sum::<usize>());
    println!("{stale} of {read} accounts were stale");
    assert!(stale == 0 && read > 5_000, "{stale} of {read} accounts were stale");
    for process in 0..2 {
        let tier = checker.ask(process, Method::GET, "/admin/cache/tier").await;
        assert!(tier["failures"] == 0 && tier["hits"].as_u64() > Some(0), "{tier}");
    }

    assert!(checker.notices_a_write_without_an_invalidation(&database).await);

    processes.iter_mut().for_each(Process::stop_gracefully);
}
