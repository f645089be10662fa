//! Finds reads that are older than an invalidation which was confirmed before they began.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use libtest_mimic::Failed;

#[derive(Debug, Default)]
pub(crate) struct Report {
    pub(crate) reads: usize,
    pub(crate) confirmed: usize,
    /// A few of the stale reads.
    pub(crate) stale: Vec<String>,
    /// The longest read of each node.
    pub(crate) slowest: Vec<Duration>,
}

impl Report {
    pub(crate) fn read(logs: impl Iterator<Item = PathBuf>) -> io::Result<Self> {
        let mut reads = Vec::new();
        let mut confirmed: BTreeMap<String, Vec<(u128, u64)>> = BTreeMap::new();
        let mut slowest = Vec::new();
        for log in logs {
            let mut longest = 0_u64;
            for line in fs::read_to_string(log)?.lines() {
                let words: Vec<&str> = line.split(' ').collect();
                // The last line of a killed process may be cut.
                let [kind, key, at, version, took] = words[..] else { continue };
                let (Ok(at), Ok(version), Ok(took)) = (at.parse(), version.parse(), took.parse::<u64>())
                else {
                    continue;
                };
                match kind {
                    "c" => confirmed.entry(key.to_owned()).or_default().push((at, version)),
                    _ => {
                        reads.push((key.to_owned(), at, version));
                        longest = took.max(longest);
                    }
                }
            }
            slowest.push(Duration::from_nanos(longest));
        }
        for times in confirmed.values_mut() {
            times.sort_unstable();
            let mut latest = 0;
            for (_, version) in times {
                latest = latest.max(*version);
                *version = latest;
            }
        }
        let mut report = Self {
            reads: reads.len(),
            confirmed: confirmed.values().map(Vec::len).sum(),
            slowest,
            ..Self::default()
        };
        for (key, begin, version) in reads {
            let times = confirmed.get(&key).map_or(&[][..], Vec::as_slice);
            let before = times.partition_point(|(at, _)| *at < begin);
            let expected = before.checked_sub(1).map_or(0, |last| times[last].1);
            if version < expected && report.stale.len() < 10 {
                report
                    .stale
                    .push(format!("{key} was {version} at {begin}, but {expected} was confirmed before"));
            }
        }
        Ok(report)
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
