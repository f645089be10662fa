//! The rolling deploy and its staleness checker.
//!
//! Values have no time to live, and each write is checked before the next one. So nothing hides a lost
//! invalidation.

use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{anyhow, ensure};
use tempfile::TempDir;

use crate::node::Node;
use crate::program::Program;

/// The ways in which the program invalidates. Each has a value of its own.
const WAYS: [&str; 7] = ["key", "tag", "all", "entity", "list", "namespace", "query"];

/// How long an old value may be seen after a write, except in a cluster.
const DELAY: Duration = Duration::from_secs(2);

pub(super) struct Deploy {
    /// What the processes share.
    url: String,
    writes: usize,
    /// The source: a file for each way, with the number of the last write.
    folder: TempDir,
    version: usize,
    hits: usize,
}

impl Deploy {
    pub(super) fn new(url: String, writes: usize) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        WAYS.iter().try_for_each(|way| fs::write(folder.path().join(way), "0"))?;
        Ok(Self { url, writes, folder, version: 0, hits: 0 })
    }

    /// Replaces three old processes one by one, then rolls one back. Returns a summary.
    pub(super) fn roll(mut self, old: &Program, new: &Program) -> anyhow::Result<String> {
        let mut nodes = Vec::new();
        for name in ["a", "b", "c"] {
            self.add(&mut nodes, old, name)?;
        }
        for program in [new, new, new, old] {
            self.stage(&mut nodes)?;
            let mut stopped = nodes.remove(0);
            stopped.ask("stop")?;
            let name = stopped.name.clone();
            drop(stopped);
            self.add(&mut nodes, program, &name)?;
        }
        self.stage(&mut nodes)?;
        self.forget_to_invalidate(&mut nodes)?;
        Ok(format!("{} writes, which outdated {} cached values; 0 stale", self.version, self.hits))
    }

    /// Starts a process while the others keep writing.
    fn add(&mut self, nodes: &mut Vec<Node>, program: &Program, name: &str) -> anyhow::Result<()> {
        let seeds = nodes.iter().map(|node| node.address.as_str()).collect::<Vec<_>>().join(",");
        let (url, folder) =
            (self.url.clone() + seeds.trim_matches(','), self.folder.path().display().to_string());
        let node = thread::scope(|scope| {
            let starting = scope.spawn(|| Node::start(program, name, &[&folder, &url]));
            while !nodes.is_empty() && !starting.is_finished() {
                self.write(nodes)?;
            }
            starting.join().map_err(|_| anyhow!("the start of `{name}` has panicked"))?
        })?;
        nodes.push(node);
        Ok(())
    }

    fn stage(&mut self, nodes: &mut [Node]) -> anyhow::Result<()> {
        nodes.iter_mut().try_for_each(|node| node.ask("settle").map(drop))?;
        let before = self.hits;
        (0..self.writes).try_for_each(|_| self.write(nodes))?;
        ensure!(self.hits - before >= self.writes, "the processes hardly cache, so the run proves nothing");
        if ["redis", "disk", "cluster"].iter().any(|kind| self.url.starts_with(kind)) {
            self.share_values(nodes)?;
        }
        Ok(())
    }

    /// Lets all processes cache a value, changes it through one of them, and checks all.
    fn write(&mut self, nodes: &mut [Node]) -> anyhow::Result<()> {
        let (way, writer) = (WAYS[self.version % WAYS.len()], self.version / WAYS.len() % nodes.len());
        self.change_source(nodes, way)?;
        nodes[writer].ask(&format!("invalidate {way}"))?;
        let stale = self.find_stale(nodes, way)?;
        ensure!(
            stale.is_none(),
            "{stale:?} is stale after `{}` has invalidated by {way}",
            nodes[writer].name
        );
        Ok(())
    }

    fn change_source(&mut self, nodes: &mut [Node], way: &str) -> anyhow::Result<()> {
        for node in nodes {
            self.hits += usize::from(node.ask(&format!("cache {way}"))? == "true");
        }
        self.version += 1;
        let new = self.folder.path().join("new");
        fs::write(&new, self.version.to_string())?;
        Ok(fs::rename(new, self.folder.path().join(way))?)
    }

    /// The name of a process that returns an old value for longer than it may.
    fn find_stale(&self, nodes: &mut [Node], way: &str) -> anyhow::Result<Option<String>> {
        let end = Instant::now() + if self.is_cluster() { Duration::ZERO } else { DELAY };
        for node in nodes {
            loop {
                let is_due = Instant::now() >= end;
                if node.ask(&format!("read {way}"))? == self.version.to_string() {
                    break;
                } else if is_due {
                    return Ok(Some(node.name.clone()));
                }
            }
        }
        Ok(None)
    }

    /// Checks that values are shared: the source changes, yet all return what the first one has loaded.
    ///
    /// It takes many rounds, because few reads come early enough to wait for the claim of the first process.
    fn share_values(&self, nodes: &mut [Node]) -> anyhow::Result<()> {
        for (round, first) in (0..nodes.len()).cycle().take(self.writes * nodes.len()).enumerate() {
            let name = format!("shared-{}-{round}", self.version);
            let (source, read) = (self.folder.path().join(&name), format!("read {name}"));
            fs::write(&source, "1")?;
            nodes[first].ask(&read)?;
            fs::write(&source, "2")?;
            for node in &mut *nodes {
                ensure!(node.ask(&read)? == "1", "`{}` has loaded a shared value again", node.name);
            }
            fs::write(&source, "3")?;
            for node in &mut *nodes {
                ensure!(node.ask(&read)? != "3", "`{}` keeps loading a shared value", node.name);
            }
        }
        Ok(())
    }

    /// The planted bug, which shows that the checker can fail.
    fn forget_to_invalidate(&mut self, nodes: &mut [Node]) -> anyhow::Result<()> {
        self.change_source(nodes, WAYS[0])?;
        ensure!(
            self.find_stale(nodes, WAYS[0])?.is_some(),
            "a write without an invalidation was not noticed"
        );
        Ok(())
    }

    fn is_cluster(&self) -> bool {
        self.url.starts_with("cluster")
    }
}
