//! One process of the blog. It answers each question on its socket with a number.

use std::collections::HashSet;
use std::error::Error;
use std::hint::black_box;
use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command};

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::blog::Blog;
use super::caches::{Answer, Cache, Kind};
use super::requests::{self, Call, Request};
use crate::machine::cpu_nanos;

/// Internal option: run as one of the processes.
pub(crate) const CHILD: &str = "replica";

/// The size of a question on the socket.
const QUESTION_BYTES: usize = 16;

const RUNS: &str = "the replica runs";

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) enum Question {
    /// Serve the request with this number.
    Request(usize),
    Loads,
    CpuNanos,
    /// How many of the values that were requested differ from the database.
    StaleValues,
}

/// Dropping it kills the process.
pub(super) struct Replica {
    process: Child,
    socket: TcpStream,
}

impl Replica {
    pub(super) fn start(kind: Kind, url: &str, requests: usize) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
        let address = listener.local_addr().expect("it is bound");
        let mut command = Command::new(std::env::current_exe().expect("the program has a path"));
        command.args([format!("--{CHILD}"), format!("{} {url} {requests} {address}", kind as usize)]);
        let process = command.spawn().expect(RUNS);
        let (socket, _) = listener.accept().expect(RUNS);
        socket.set_nodelay(true).expect(RUNS);
        Self { process, socket }
    }

    pub(super) fn ask(&mut self, question: Question) -> u64 {
        let mut bytes = [0; QUESTION_BYTES];
        postcard::to_slice(&question, &mut bytes).expect("a question is short");
        self.socket.write_all(&bytes).expect(RUNS);
        let mut answer = [0; 8];
        self.socket.read_exact(&mut answer).expect(RUNS);
        u64::from_be_bytes(answer)
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The child process.
pub(crate) fn serve(settings: &str) -> Result<(), Box<dyn Error>> {
    let [kind, url, count, address] = settings.split(' ').collect::<Vec<_>>()[..] else {
        return Err(format!("`--{CHILD}` is only for the row `replicas`").into());
    };
    let kind = *Kind::ALL.get(kind.parse::<usize>()?).ok_or("there is no such kind of cache")?;
    let requests = requests::first(count.parse()?);
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        // First, so that a failure below closes the socket instead of leaving the parent to wait.
        let socket = tokio::net::TcpStream::connect(address).await?;
        socket.set_nodelay(true)?;
        let server =
            Server { kind, cache: Cache::connect(kind, url).await, blog: Blog::new(), requests, next: 0 };
        // As in a web server, the requests run on a worker thread.
        Ok(tokio::spawn(server.answer_all(socket)).await??)
    })
}

struct Server {
    kind: Kind,
    cache: Cache,
    blog: Blog,
    requests: Vec<Request>,
    /// The first request that `blog` does not reflect yet.
    next: usize,
}

impl Server {
    async fn answer_all(mut self, mut socket: tokio::net::TcpStream) -> io::Result<()> {
        let mut bytes = [0; QUESTION_BYTES];
        loop {
            socket.read_exact(&mut bytes).await?;
            let answer = match postcard::from_bytes(&bytes).map_err(io::Error::other)? {
                Question::Request(number) => {
                    self.serve(number).await;
                    0
                }
                Question::Loads => self.blog.queries(),
                #[expect(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "whole nanoseconds"
                )]
                Question::CpuNanos => cpu_nanos() as u64,
                Question::StaleValues => self.stale_values().await,
            };
            socket.write_u64(answer).await?;
        }
    }

    async fn serve(&mut self, number: usize) {
        self.apply_other_writes(number);
        let request = self.requests[number];
        if self.kind.catches_up(request.has_cookie) {
            self.cache.catch_up().await;
        }
        match request.call {
            Call::Read(read) => drop(black_box(self.cache.read(&self.blog, read).await)),
            Call::Write(write) => self.cache.write(&mut self.blog, write).await,
        }
        self.next = number + 1;
    }

    /// Brings this copy of the database up to date with the writes that the other replica has served.
    fn apply_other_writes(&mut self, end: usize) {
        for request in &self.requests[self.next..end] {
            if let Call::Write(write) = request.call {
                self.blog.apply(write);
            }
        }
        self.next = end;
    }

    async fn stale_values(&mut self) -> u64 {
        self.apply_other_writes(self.requests.len());
        self.cache.catch_up().await;
        let mut compared = HashSet::new();
        let mut stale = 0;
        for request in &self.requests {
            if let Call::Read(read) = request.call
                && compared.insert(read)
            {
                let cached = self.cache.read(&self.blog, read).await;
                stale += u64::from(cached != Answer::without_cache(&self.blog, read).await);
            }
        }
        stale
    }
}
