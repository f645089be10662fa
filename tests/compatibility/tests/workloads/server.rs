//! A Redis server for one workload, so that its statistics count nothing else.

use std::process::{Child, Command, Stdio};

use redis::{Commands as _, Connection, InfoDict, RedisResult};
use tempfile::TempDir;

/// Whether the workloads with Redis are skipped.
pub(crate) fn is_missing() -> bool {
    let is_missing = Command::new("redis-server").arg("--version").output().is_err();
    if is_missing {
        test_tools::servers::missing("redis-server in `PATH`", test_tools::servers::Required::ByXtask);
    }
    is_missing
}

pub(crate) struct Server {
    process: Child,
    folder: TempDir,
}

impl Server {
    pub(crate) fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("redis-server");
        command.args(["--port", "0", "--save", "", "--unixsocket", "socket"]).current_dir(&folder);
        let process =
            command.stdout(Stdio::null()).spawn().expect("`cargo xtask test` installs redis-server");
        let mut server = Self { process, folder };
        while server.connect().is_err() {
            assert_eq!(server.process.try_wait().unwrap(), None, "redis-server has ended");
            std::thread::yield_now();
        }
        server
    }

    pub(crate) fn url(&self) -> String {
        format!("unix://{}/socket", self.folder.path().display())
    }

    fn connect(&self) -> RedisResult<Connection> {
        redis::Client::open(self.url())?.get_connection()
    }

    pub(crate) fn reset_commands(&self) {
        redis::cmd("CONFIG").arg("RESETSTAT").exec(&mut self.connect().unwrap()).unwrap();
    }

    pub(crate) fn commands(&self) -> u64 {
        self.statistic("total_commands_processed")
    }

    pub(crate) fn traffic_bytes(&self) -> u64 {
        self.statistic("total_net_input_bytes") + self.statistic("total_net_output_bytes")
    }

    fn statistic(&self, name: &str) -> u64 {
        let info: InfoDict = redis::cmd("INFO").arg("stats").query(&mut self.connect().unwrap()).unwrap();
        info.get(name).unwrap()
    }

    /// The hours that each key with an expiry has left, rounded up.
    pub(crate) fn hours_to_live(&self) -> Vec<u64> {
        let (mut connection, mut pipeline) = (self.connect().unwrap(), redis::pipe());
        for key in connection.keys::<_, Vec<Vec<u8>>>("*").unwrap() {
            pipeline.ttl(key);
        }
        let seconds: Vec<i64> = pipeline.query(&mut connection).unwrap();
        seconds.into_iter().filter_map(|left| Some(u64::try_from(left).ok()?.div_ceil(3_600))).collect()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}
