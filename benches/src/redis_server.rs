//! A Redis server for one row, and the connection of a cache that is written by hand.

use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Cmd, FromRedisValue, InfoDict, cmd};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A timeout would turn a slow call into a load.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);

/// Dropping it kills the process.
pub(crate) struct Server {
    process: Child,
    pub(crate) url: String,
}

impl Server {
    /// `None` if there is no program for it.
    pub(crate) fn start() -> Option<Self> {
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).ok()?.local_addr().ok()?.port();
        let start = |program: &&str| {
            let mut command = Command::new(program);
            command.args(["--bind", "127.0.0.1", "--save", "", "--port", &port.to_string()]);
            command.stdout(Stdio::null()).spawn().ok()
        };
        let process = ["redis-server", "valkey-server"].iter().find_map(start)?;
        while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            std::thread::yield_now();
        }
        Some(Self { process, url: format!("redis://127.0.0.1:{port}") })
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Both fail only if the process has already exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[derive(Clone)]
pub(crate) struct Connection(MultiplexedConnection);

impl Connection {
    pub(crate) async fn open(url: &str) -> Self {
        let client = redis::Client::open(url).expect("the URL is right");
        let config = AsyncConnectionConfig::new().set_response_timeout(Some(TIMEOUT));
        Self(client.get_multiplexed_async_connection_with_config(&config).await.expect("the server runs"))
    }

    pub(crate) async fn flush(&self) {
        self.send::<()>(&cmd("FLUSHALL")).await;
    }

    /// The commands of all clients so far, including those in scripts, and excluding this one.
    pub(crate) async fn commands(&self) -> u64 {
        let info: InfoDict = self.send(cmd("INFO").arg("stats")).await;
        info.get("total_commands_processed").expect("each server counts its commands")
    }

    /// The CPU time of the server so far.
    pub(crate) async fn cpu_nanos(&self) -> f64 {
        let info: InfoDict = self.send(cmd("INFO").arg("cpu")).await;
        let system: f64 = info.get("used_cpu_sys").expect("each server reports its CPU time");
        let user: f64 = info.get("used_cpu_user").expect("each server reports its CPU time");
        (system + user) * 1e9
    }

    pub(crate) async fn get_or_set<T>(&self, key: String, load: impl Future<Output = T>) -> T
    where
        T: Serialize + DeserializeOwned,
    {
        let stored: Option<Vec<u8>> = self.send(cmd("GET").arg(&key)).await;
        if let Some(bytes) = stored {
            return postcard::from_bytes(&bytes).expect("the key has this type");
        }
        let value = load.await;
        let bytes = postcard::to_vec(&value).expect("the value can be encoded");
        self.send::<()>(cmd("SETEX").arg(&key).arg(300).arg(bytes)).await;
        value
    }

    pub(crate) async fn send<T: FromRedisValue>(&self, command: &Cmd) -> T {
        command.query_async(&mut self.0.clone()).await.expect("the server runs")
    }
}
