//! Clients of the service, which check each answer. A value is the time at which it was loaded.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, SystemTime};

/// The pause of a client.
const PACE: Duration = Duration::from_millis(100);

/// The body of the answer, if it has the status 200.
pub(crate) fn request(method: &str, to: SocketAddr, path: &str) -> Option<String> {
    let (mut connection, mut answer) = (TcpStream::connect(to).ok()?, String::new());
    connection.write_all(format!("{method} {path} HTTP/1.0\r\n\r\n").as_bytes()).ok()?;
    connection.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    (head.split(' ').nth(1) == Some("200")).then(|| body.to_owned())
}

fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros().try_into().unwrap()
}

#[derive(Debug, Default)]
pub(crate) struct Load {
    /// The pods that are ready.
    pub(crate) endpoints: Mutex<Vec<SocketAddr>>,
    /// When the latest confirmed invalidation has begun.
    invalidated_at: AtomicU64,
    pub(crate) confirmed: AtomicU64,
    pub(crate) stale: AtomicU64,
    /// The reads of a key that is never invalidated, and how many of them came from a cache.
    reads: AtomicU64,
    cached: AtomicU64,
}

impl Load {
    /// Runs until the result is dropped.
    pub(crate) fn start() -> Arc<Self> {
        let load = Arc::new(Self::default());
        for client in [Self::read, Self::write] {
            let load = Arc::downgrade(&load);
            thread::spawn(move || {
                while load.upgrade().map(|load| client(&load)).is_some() {
                    thread::sleep(PACE);
                }
            });
        }
        load
    }

    fn read(&self) {
        let endpoints = self.endpoints.lock().unwrap().clone();
        for pod in endpoints {
            let loaded_at = |path| request("GET", pod, path)?.trim().parse::<u64>().ok();
            let (begin, floor) = (now(), self.invalidated_at.load(Ordering::SeqCst));
            self.stale
                .fetch_add(loaded_at("/times/changed").is_some_and(|at| at < floor).into(), Ordering::SeqCst);
            self.cached
                .fetch_add(loaded_at("/times/kept").is_some_and(|at| at < begin).into(), Ordering::SeqCst);
            self.reads.fetch_add(1, Ordering::SeqCst);
        }
    }

    fn write(&self) {
        let (begin, turn) = (now(), usize::try_from(self.confirmed.load(Ordering::SeqCst)).unwrap());
        let pod = self.endpoints.lock().unwrap().iter().copied().cycle().nth(turn);
        if pod.and_then(|pod| request("DELETE", pod, "/times/changed")).is_some() {
            self.invalidated_at.store(begin, Ordering::SeqCst);
            self.confirmed.fetch_add(1, Ordering::SeqCst);
        }
    }

    pub(crate) fn is_cached_everywhere(&self) -> bool {
        let (endpoints, read) =
            (self.endpoints.lock().unwrap().clone(), |pod| request("GET", pod, "/times/kept"));
        !endpoints.is_empty()
            && endpoints.into_iter().all(|pod| read(pod).is_some_and(|first| read(pod) == Some(first)))
    }

    pub(crate) fn assert_mostly_cached(&self) {
        println!("{self:?}");
        assert!(10 * self.cached.load(Ordering::SeqCst) >= 9 * self.reads.load(Ordering::SeqCst), "{self:?}");
    }
}
