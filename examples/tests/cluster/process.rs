//! Three processes, and what happens to them.

use std::net::{SocketAddr, TcpListener};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::thread::sleep;
use std::time::Duration;

use libtest_mimic::Failed;
use tempfile::TempDir;

use crate::checker::Report;
use crate::node::{KEYS, NODES, Settings, write_version};
use crate::proxy::Proxy;

/// The nodes work undisturbed for this long between two faults.
const PAUSE: Duration = Duration::from_secs(1);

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

pub(crate) struct Cluster {
    nodes: Vec<Node>,
    folder: TempDir,
}

impl Cluster {
    pub(crate) fn start(bug: Option<&str>) -> Result<Self, Failed> {
        let folder = tempfile::tempdir()?;
        for node in NODES {
            for key in 0..KEYS {
                write_version(folder.path(), &format!("{node}{key}"), 0)?;
            }
        }
        let proxies = NODES.iter().map(|_| Proxy::start()).collect::<Result<Vec<_>, _>>()?;
        let seeds: Vec<String> = proxies.iter().map(|proxy| proxy.address().to_string()).collect();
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
        // Until the leases from before the first election have expired.
        sleep(Duration::from_secs(6));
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
