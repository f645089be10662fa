//! A primary behind a Sentinel, and what goes wrong with it.

use test_tools::wait::until_blocking;

use crate::server::{Server, rejected_calls};

const STREAM: &str = "hydracache:invalidations";

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Fault {
    Trim,
    Delete,
    FlushAll,
    RestartEmpty,
    RestartFromSnapshot,
    /// The primary is killed, and Sentinel promotes a standby that lacks the last messages.
    FailoverWithLoss,
    /// The primary is killed, and Sentinel promotes a standby that was connected until the end.
    Failover,
    /// Sentinel promotes a standby. The former primary keeps answering reads, but has
    /// `min-replicas-to-write`.
    PlannedFailover,
    /// The primary answers reads, and refuses writes until the readers have noticed that.
    RefusedWrites,
    /// A replica is killed, and a new one joins a stream that has lost its first messages.
    NewReplica,
    None,
}

pub(super) struct Servers {
    primary: Server,
    /// It exists only from the preparation of a failover until its promotion.
    standby: Option<Server>,
    /// It exists only from a planned failover until the end of the round.
    former_primary: Option<Server>,
    sentinel: Server,
}

impl Servers {
    /// `None` if there is no program for them.
    pub(super) fn start() -> Option<Self> {
        let primary = Server::start()?;
        let sentinel = Server::sentinel(primary.port);
        // On a busy machine, Sentinel would replace a primary that still runs, which `RedisBus` does not
        // protect against. After a pause of its own, it would do nothing for 30 s.
        succeed(&sentinel, &["SENTINEL", "SET", "main", "down-after-milliseconds", "3600000"]);
        succeed(&sentinel, &["SENTINEL", "DEBUG", "tilt-trigger", "3600000"]);
        // By default it looks for a new standby only every 10 s.
        succeed(&sentinel, &["SENTINEL", "DEBUG", "info-period", "300"]);
        Some(Self { primary, standby: None, former_primary: None, sentinel })
    }

    pub(super) fn url(&self) -> String {
        format!("redis-sentinel://127.0.0.1:{}#main", self.sentinel.port)
    }

    /// Sets the moment to which the data will go back.
    pub(super) fn prepare(&mut self, fault: Fault) {
        match fault {
            Fault::RestartFromSnapshot => succeed(&self.primary, &["SAVE"]),
            Fault::Failover | Fault::PlannedFailover => self.standby = Some(self.known_standby()),
            Fault::FailoverWithLoss => {
                let standby = self.known_standby();
                // With a wrong password it cannot connect again.
                standby.set("masterauth", "wrong");
                succeed(&standby, &["CLIENT", "KILL", "TYPE", "master"]);
                self.standby = Some(standby);
            }
            _ => {}
        }
    }

    /// Returns when a primary accepts writes again, except after [`Fault::RefusedWrites`].
    pub(super) fn inflict(&mut self, fault: Fault) {
        match fault {
            Fault::Trim => succeed(&self.primary, &["XTRIM", STREAM, "MAXLEN", "0"]),
            Fault::NewReplica => succeed(&self.primary, &["XTRIM", STREAM, "MAXLEN", "5"]),
            Fault::Delete => succeed(&self.primary, &["DEL", STREAM]),
            Fault::FlushAll => succeed(&self.primary, &["FLUSHALL"]),
            Fault::RestartEmpty => {
                self.primary.kill();
                let snapshot = self.primary.folder.path().join("dump.rdb");
                if snapshot.exists() {
                    std::fs::remove_file(snapshot).unwrap();
                }
                self.primary.restart();
            }
            Fault::RestartFromSnapshot => {
                self.primary.kill();
                self.primary.restart();
            }
            Fault::Failover | Fault::FailoverWithLoss => {
                self.primary.kill();
                self.fail_over();
            }
            Fault::PlannedFailover => {
                self.primary.set("min-replicas-to-write", "1");
                self.former_primary = Some(self.fail_over());
                // Sentinel would demote it after about 10 s, which drives away even a reader that notices
                // nothing.
                succeed(&self.sentinel, &["SENTINEL", "RESET", "main"]);
            }
            Fault::RefusedWrites => self.primary.set("min-replicas-to-write", "1"),
            Fault::None => {}
        }
    }

    pub(super) fn accept_writes_once_probed(&self) {
        let probes = || rejected_calls(&self.primary, "xtrim");
        let enough = probes() + 3;
        until_blocking("the readers notice that writes are refused", || probes() >= enough);
        self.primary.set("min-replicas-to-write", "0");
    }

    pub(super) fn stop_former_primary(&mut self) {
        self.former_primary = None;
    }

    fn known_standby(&self) -> Server {
        let standby = self.primary.replica();
        // Sentinel forgets the former primaries. A failover would wait for them.
        succeed(&self.sentinel, &["SENTINEL", "RESET", "main"]);
        self.sentinel.until(&["SENTINEL", "REPLICAS", "main"], &port_field(&standby));
        standby
    }

    /// Returns the former primary.
    fn fail_over(&mut self) -> Server {
        let standby = self.standby.take().expect("the failover is prepared");
        until_blocking("Sentinel promotes the standby", || {
            // A second failover could promote the former primary. The promotion closes all connections.
            if standby.try_command(&["ROLE"]).is_some_and(|role| role.contains("slave")) {
                // It refuses until it has heard from the standby, and while the failover runs.
                self.sentinel.command(&["SENTINEL", "FAILOVER", "main"]);
            }
            self.sentinel.command(&["SENTINEL", "MASTER", "main"]).contains(&port_field(&standby))
        });
        std::mem::replace(&mut self.primary, standby)
    }
}

/// How Sentinel lists the port of a server.
fn port_field(server: &Server) -> String {
    let port = server.port.to_string();
    format!("\r\nport\r\n${}\r\n{port}\r\n", port.len())
}

fn succeed(server: &Server, command: &[&str]) {
    let answer = server.command(command);
    assert!(!answer.starts_with('-'), "{command:?}: {answer}");
}
