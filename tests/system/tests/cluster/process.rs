//! Three processes, and what happens to them.

use std::net::{SocketAddr, TcpListener};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use libtest_mimic::Failed;
use tempfile::TempDir;

use crate::checker::{Operation, Report};
use crate::node::{KEYS, NODES, Settings, now, sign_of_crashing, sign_of_hanging, write_version};
use crate::proxy::Proxy;

/// The nodes work undisturbed for this long between two faults.
const PAUSE: Duration = Duration::from_secs(1);

/// How long a node may take for the next step of a test, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// How nodes are lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    Killed,
    /// The nodes keep their cached values.
    Paused,
}

struct Node {
    settings: Settings,
    proxy: Proxy,
    address: SocketAddr,
    process: Option<(Child, ChildStdin)>,
}

impl Node {
    fn start(&mut self) -> Result<(), Failed> {
        let mut command = Command::new(std::env::current_exe()?);
        let mut process = command.args(self.settings.arguments()).stdin(Stdio::piped()).spawn()?;
        let input = process.stdin.take().ok_or("the node has no input")?;
        self.proxy.set_target(Some(self.address));
        self.process = Some((process, input));
        Ok(())
    }

    fn kill(&mut self) -> Result<(), Failed> {
        self.proxy.set_target(None);
        if let Some((mut process, _)) = self.process.take() {
            process.kill()?;
            process.wait()?;
        }
        Ok(())
    }

    fn signal(&self, signal: &str) -> Result<(), Failed> {
        let (process, _) = self.process.as_ref().ok_or("the node is not running")?;
        let sent = Command::new("kill").args([signal, &process.id().to_string()]).status()?;
        if sent.success() { Ok(()) } else { Err("the signal was not sent".into()) }
    }
}

/// A folder with the first version of the keys of these nodes.
fn new_source(nodes: &[&str]) -> Result<TempDir, Failed> {
    let folder = tempfile::tempdir()?;
    for node in nodes {
        for key in 0..KEYS {
            write_version(folder.path(), &format!("{node}{key}"), 0)?;
        }
    }
    Ok(folder)
}

pub(crate) struct Cluster {
    nodes: Vec<Node>,
    folder: TempDir,
}

impl Cluster {
    pub(crate) fn start(bug: Option<&str>) -> Result<Self, Failed> {
        Self::with_seeds(NODES.len(), bug)
    }

    /// Only the first nodes are seeds.
    pub(crate) fn with_seeds(seeds: usize, bug: Option<&str>) -> Result<Self, Failed> {
        let folder = new_source(&NODES)?;
        let proxies = NODES.iter().map(|_| Proxy::start()).collect::<Result<Vec<_>, _>>()?;
        let seeds: Vec<String> = proxies[..seeds].iter().map(|proxy| proxy.address().to_string()).collect();
        // All at once, so that each port is another one.
        let free = NODES.iter().map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<Vec<_>, _>>()?;
        let addresses = free.iter().map(TcpListener::local_addr).collect::<Result<Vec<_>, _>>()?;
        drop(free);
        let nodes = NODES.iter().zip(proxies).zip(addresses).map(|((node_id, proxy), address)| Node {
            settings: Settings {
                node_id: (*node_id).to_owned(),
                listen: address.to_string(),
                advertise: proxy.address().to_string(),
                seeds: seeds.join(","),
                folder: folder.path().to_owned(),
                bug: bug.unwrap_or_default().to_owned(),
            },
            proxy,
            address,
            process: None,
        });
        let mut cluster = Self { nodes: nodes.collect(), folder };
        for node in &mut cluster.nodes {
            node.start()?;
        }
        cluster.until_all('c', 0)?;
        Ok(cluster)
    }

    fn node(&mut self, number: usize) -> &mut Node {
        let nodes = self.nodes.len();
        &mut self.nodes[number % nodes]
    }

    pub(crate) fn kill_and_restart(&mut self, number: usize) -> Result<(), Failed> {
        let node = self.node(number);
        node.kill()?;
        sleep(PAUSE);
        node.start()?;
        sleep(PAUSE);
        Ok(())
    }

    /// Restarts a node without its log. It dies after `lifetime`, or as soon as it has a vote.
    pub(crate) fn crash_after_start(&mut self, number: usize, lifetime: Duration) -> Result<(), Failed> {
        let node = self.node(number);
        node.kill()?;
        std::fs::remove_file(node.settings.folder.join(format!("{}.raft", node.settings.node_id)))?;
        std::fs::write(sign_of_crashing(&node.settings), lifetime.as_millis().to_string())?;
        node.start()?;
        node.process.as_mut().ok_or("the node is not running")?.0.wait()?;
        node.kill()?;
        self.until_others_confirm(number)
    }

    /// For a while, a node of another installation has the address of this one. It has the same cluster name,
    /// but another source. Without a `seed`, it founds a cluster.
    pub(crate) fn lend_address(
        &mut self,
        number: usize,
        seed: Option<SocketAddr>,
        time: Duration,
    ) -> Result<(), Failed> {
        let source = new_source(&[&NODES[..], &["x"]].concat())?;
        let node = self.node(number);
        let own = node.settings.clone();
        let seeds = seed.unwrap_or(node.proxy.address()).to_string();
        node.kill()?;
        node.settings =
            Settings { node_id: "x".to_owned(), seeds, folder: source.path().into(), ..own.clone() };
        node.start()?;
        sleep(time);
        self.until_others_confirm(number)?;
        let node = self.node(number);
        node.kill()?;
        node.settings = own;
        node.start()?;
        self.until_all('c', now()).map(drop)
    }

    fn until_others_confirm(&self, number: usize) -> Result<(), Failed> {
        let since = now();
        self.until(number + 1, 'c', since, 1)?;
        self.until(number + 2, 'c', since, 1).map(drop)
    }

    pub(crate) fn pause(&mut self, number: usize, time: Duration) -> Result<(), Failed> {
        let node = self.node(number);
        node.signal("-STOP")?;
        sleep(time);
        node.signal("-CONT")?;
        sleep(PAUSE);
        Ok(())
    }

    /// The node can send, but nobody reaches it.
    pub(crate) fn cut(&mut self, number: usize, time: Duration) {
        let node = self.node(number);
        node.proxy.set_target(None);
        sleep(time);
        node.proxy.set_target(Some(node.address));
        sleep(PAUSE);
    }

    /// As [`cut`](Self::cut), but those who call the node get no error.
    pub(crate) fn swallow(&mut self, number: usize, time: Duration) {
        self.node(number).proxy.swallow();
        sleep(time);
        self.cut(number, Duration::ZERO);
    }

    /// No load of the node returns for this long.
    pub(crate) fn hang_source(&mut self, number: usize, time: Duration) -> Result<(), Failed> {
        let sign = sign_of_hanging(&self.node(number).settings);
        std::fs::write(&sign, "")?;
        sleep(time);
        std::fs::remove_file(sign)?;
        // The reads that have waited are logged when they return.
        sleep(PAUSE);
        Ok(())
    }

    /// Loses both other nodes until the survivor has a backlog of unconfirmed writes, and brings them back.
    /// Returns the time from then until each node has a lease.
    pub(crate) fn lose_majority(&mut self, survivor: usize, loss: Loss) -> Result<Duration, Failed> {
        let others = [survivor + 1, survivor + 2];
        for number in others {
            let node = self.node(number);
            if loss == Loss::Killed { node.kill() } else { node.signal("-STOP") }?;
        }
        self.until_backlog(survivor)?;
        let back = now();
        for number in others {
            let node = self.node(number);
            if loss == Loss::Killed { node.start() } else { node.signal("-CONT") }?;
        }
        self.until_all('c', back)?;
        Ok(Duration::from_nanos_u128(self.until_all('l', back)? - back))
    }

    /// Cuts all connections from and to a node, until it has a backlog of unconfirmed writes.
    pub(crate) fn isolate(&mut self, number: usize) -> Result<(), Failed> {
        let process = self.node(number).process.as_ref().map(|(process, _)| process.id());
        for (at, node) in self.nodes.iter().enumerate() {
            node.proxy.refuse(move |connection| {
                process.is_some_and(|process| crate::sockets::comes_from(connection, process).unwrap_or(true))
            });
            node.proxy.set_target((at != number).then_some(node.address));
        }
        self.until_backlog(number)?;
        self.until(number + 1, 'c', now(), 1)?;
        for node in &self.nodes {
            node.proxy.refuse(|_| false);
            node.proxy.set_target(Some(node.address));
        }
        self.until_all('c', now()).map(drop)
    }

    fn until_backlog(&self, number: usize) -> Result<(), Failed> {
        self.until(number, 'u', now(), 200).map(drop)
    }

    fn until_all(&self, kind: char, since: u128) -> Result<u128, Failed> {
        (0..NODES.len()).try_fold(since, |last, number| Ok(last.max(self.until(number, kind, since, 1)?)))
    }

    /// Waits until a node has logged so many operations that began after `since`. Returns the start of the
    /// last.
    fn until(&self, number: usize, kind: char, since: u128, count: usize) -> Result<u128, Failed> {
        let (node_id, end) = (NODES[number % NODES.len()], now() + TIMEOUT.as_nanos());
        while now() < end {
            // The node creates its log when it has joined.
            let log =
                Operation::all_in(&self.folder.path().join(format!("{node_id}.log"))).unwrap_or_default();
            if let Some(last) = log.iter().filter(|it| it.kind == kind && it.begin >= since).nth(count - 1) {
                return Ok(last.begin);
            }
            sleep(PAUSE / 2);
        }
        Err(format!("the node `{node_id}` has not logged {count} × `{kind}` within {TIMEOUT:?}").into())
    }

    /// Stops all processes and reads their logs.
    pub(crate) fn stop(mut self) -> Result<Report, Failed> {
        for node in &mut self.nodes {
            node.kill()?;
        }
        self.report()
    }

    /// What the logs say so far.
    pub(crate) fn report(&self) -> Result<Report, Failed> {
        let logs = NODES.iter().map(|node_id| self.folder.path().join(format!("{node_id}.log")));
        Ok(Report::read(logs)?)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            // After a failure, nobody else stops the processes.
            let _ = node.kill();
        }
    }
}
