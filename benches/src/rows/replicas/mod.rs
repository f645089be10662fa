//! What two replicas of a blog pay for their cache: written by hand, with `RedisTier`, and with `RedisBus`.
//!
//! This process starts a server and two replicas for each cache, and sends them the same requests.

mod blog;
mod caches;
mod replica;
mod requests;

use std::thread;
use std::time::{Duration, Instant};

use crate::number::{as_f64, short, whole};
use crate::redis_server::{Connection, Server};
use crate::rounds::{Effort, Figures};
use crate::table::Section;
use caches::Kind;
pub(crate) use replica::{CHILD, serve};
use replica::{Question, Replica};
use requests::Request;

const ROUNDS: usize = 10;
const REQUESTS_PER_SECOND: u32 = 250;

pub(crate) fn measure(effort: Effort) -> Section {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("the runtime starts");
    runtime.block_on(compare(if effort.quick { 500 } else { 10_000 }))
}

async fn compare(count: usize) -> Section {
    let mut section = Section::new("Replicas");
    let mut services = Vec::new();
    for kind in Kind::ALL {
        let Some(server) = Server::start() else {
            section.note("Not measured: there is no `redis-server` in `PATH`.");
            return section;
        };
        services.push(Service::start(kind, server, count).await);
    }
    let requests: Vec<_> = requests::first(count).into_iter().enumerate().collect();
    for round in requests.chunks(count / ROUNDS) {
        for service in &mut services {
            service.run(round).await;
        }
    }

    section.note(format!(
        "Two processes of a blog start cold, and share {} requests, {REQUESTS_PER_SECOND} a second. Keys are Zipf, values have 1 to 17 kB, and 3 % of \
         the requests write. By hand, a read is `GET` and `SETEX` with postcard, and a write is one `DEL` of the keys that its row can change. \
         The CPU time is that of both processes and Redis, in {ROUNDS} rounds. It includes the socket of the request, but no database: a query \
         waits for 1 ms and copies text.",
        whole(count as u64)
    ));
    section.table(&["a request", "loads", "Redis commands", "CPU µs", "× by hand"]);
    let by_hand = services[0].cpu_nanos.clone();
    for service in &mut services {
        let name = service.cpu_nanos.name;
        let loads = as_f64(service.sum(Question::Loads)) / as_f64(count as u64);
        let commands = as_f64(service.commands) / as_f64(count as u64);
        let figures = [loads, commands, service.cpu_nanos.median() / 1e3, service.cpu_nanos.ratio(&by_hand)];
        section.line([name.to_owned()].into_iter().chain(figures.map(short)).collect());
        let stale = service.sum(Question::StaleValues);
        section.require(format!("no stale value in the end, {name}"), stale, stale == 0);
    }
    section
}

struct Service {
    replicas: [Replica; 2],
    redis: Connection,
    /// Of a request, in each round.
    cpu_nanos: Figures,
    /// In all rounds.
    commands: u64,
    _server: Server,
}

impl Service {
    async fn start(kind: Kind, server: Server, requests: usize) -> Self {
        Self {
            replicas: [(); 2].map(|()| Replica::start(kind, &server.url, requests)),
            redis: Connection::open(&server.url).await,
            cpu_nanos: Figures { name: kind.caption(), samples: Vec::new() },
            commands: 0,
            _server: server,
        }
    }

    /// Measures one round. What the service does in the background while the others run is not counted.
    async fn run(&mut self, requests: &[(usize, Request)]) {
        let cpu_before = self.cpu_nanos_so_far().await;
        let commands_before = self.redis.commands().await;
        for (number, request) in requests {
            let began = Instant::now();
            self.replicas[request.replica].ask(Question::Request(*number));
            thread::sleep((Duration::from_secs(1) / REQUESTS_PER_SECOND).saturating_sub(began.elapsed()));
        }
        // The first count was a command too.
        self.commands += self.redis.commands().await - commands_before - 1;
        let cpu = self.cpu_nanos_so_far().await - cpu_before;
        self.cpu_nanos.samples.push(cpu / as_f64(requests.len() as u64));
    }

    async fn cpu_nanos_so_far(&mut self) -> f64 {
        as_f64(self.sum(Question::CpuNanos)) + self.redis.cpu_nanos().await
    }

    fn sum(&mut self, question: Question) -> u64 {
        self.replicas.iter_mut().map(|replica| replica.ask(question)).sum()
    }
}
