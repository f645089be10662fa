//! Finds reads that are older than an invalidation which was confirmed before they began.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use libtest_mimic::Failed;

/// One line of the log of a node. Times are in nanoseconds.
pub(crate) struct Operation {
    pub(crate) kind: char,
    key: String,
    pub(crate) begin: u128,
    took: Duration,
    version: u64,
}

impl Operation {
    /// The last line of a killed process may be cut, and is skipped.
    pub(crate) fn all_in(log: &Path) -> io::Result<Vec<Self>> {
        Ok(fs::read_to_string(log)?.split_inclusive('\n').filter_map(Self::parse).collect())
    }

    fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.strip_suffix('\n')?.split(' ').collect();
        let [kind, key, begin, version, took] = words[..] else { return None };
        Some(Self {
            kind: kind.parse().ok()?,
            key: key.to_owned(),
            begin: begin.parse().ok()?,
            took: Duration::from_nanos(took.parse().ok()?),
            version: version.parse().ok()?,
        })
    }
}

/// A few of the reads that are older than a write which had returned. `kinds` are the writes that count.
fn stale_reads(logs: &[Vec<Operation>], kinds: &str) -> Vec<String> {
    // A key has one writer, so its writes are in the order of their times and versions.
    let mut writes: BTreeMap<&str, Vec<(u128, u64)>> = BTreeMap::new();
    for write in logs.iter().flatten().filter(|it| kinds.contains(it.kind)) {
        writes.entry(&write.key).or_default().push((write.begin + write.took.as_nanos(), write.version));
    }
    let if_stale = |Operation { key, begin, version, .. }: &Operation| {
        let writes = writes.get(key.as_str())?;
        let (_, expected) = writes[..writes.partition_point(|(end, _)| end < begin)].last()?;
        (version < expected)
            .then(|| format!("{key} was {version} at {begin}, but {expected} was written before"))
    };
    logs.iter().flatten().filter(|it| it.kind == 'r').filter_map(if_stale).take(10).collect()
}

#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) reads: usize,
    pub(crate) confirmed: usize,
    pub(crate) unconfirmed: usize,
    /// A few of the stale reads.
    pub(crate) stale: Vec<String>,
    /// The reads that are older than any write, even an unconfirmed one.
    pub(crate) older_than_any_write: Vec<String>,
    /// The longest read of each node.
    pub(crate) slowest: Vec<Duration>,
    /// The longest write of each node.
    pub(crate) slowest_writes: Vec<Duration>,
    /// The most loads that one node has run at once.
    pub(crate) most_loads: u64,
}

impl Report {
    pub(crate) fn read(logs: impl Iterator<Item = PathBuf>) -> io::Result<Self> {
        let logs = logs.map(|log| Operation::all_in(&log)).collect::<io::Result<Vec<_>>>()?;
        let count = |kind| logs.iter().flatten().filter(|it| it.kind == kind).count();
        let slowest = |kinds: &str| {
            let of_node = |log: &Vec<Operation>| {
                log.iter().filter(|it| kinds.contains(it.kind)).map(|it| it.took).max()
            };
            logs.iter().map(|log| of_node(log).unwrap_or_default()).collect()
        };
        Ok(Self {
            reads: count('r'),
            confirmed: count('c'),
            unconfirmed: count('u'),
            stale: stale_reads(&logs, "c"),
            older_than_any_write: stale_reads(&logs, "cu"),
            slowest: slowest("r"),
            slowest_writes: slowest("cu"),
            most_loads: logs
                .iter()
                .flatten()
                .filter(|it| it.kind == 's')
                .map(|it| it.version)
                .max()
                .unwrap_or(0),
        })
    }

    /// With less, a run would prove little.
    pub(crate) fn has_enough_work(&self) -> bool {
        self.reads >= 10_000 && self.confirmed >= 500
    }

    pub(crate) fn check(&self) -> Result<(), Failed> {
        if !self.stale.is_empty() {
            return Err(format!("stale reads: {self:#?}").into());
        }
        if !self.has_enough_work() {
            return Err(format!("the nodes have hardly worked: {self:?}").into());
        }
        Ok(())
    }
}
