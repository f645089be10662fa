//! The failure detector of the leader: finds nodes whose processes are silent.

use std::collections::BTreeMap;
use std::time::Duration;

use super::timing::{EVICT_AFTER, RENEW};
use crate::registry::{NodeChange, ProcessId, Registry};

/// When the leader last heard from each process. Every process requests a lease each second.
///
/// To evict a node that works does no harm: it joins again, and somebody else owns its keys in the meantime.
#[derive(Debug)]
pub(super) struct FailureDetector {
    elected_at: Duration,
    heard: BTreeMap<ProcessId, Duration>,
    checked_at: Duration,
}

impl FailureDetector {
    /// For a leader that was elected now.
    pub(super) fn new(now: Duration) -> Self {
        Self { elected_at: now, heard: BTreeMap::new(), checked_at: now }
    }

    /// A process has requested a lease.
    pub(super) fn heard(&mut self, process: ProcessId, now: Duration) {
        self.heard.insert(process, now);
    }

    /// The nodes to evict, because they were silent for [`EVICT_AFTER`].
    pub(super) fn silent(&mut self, registry: &Registry, now: Duration) -> Vec<NodeChange> {
        if now < self.checked_at + RENEW {
            return Vec::new();
        }
        self.checked_at = now;
        self.heard.retain(|_, heard| now < *heard + EVICT_AFTER);
        let is_silent =
            |process: &ProcessId| now >= self.elected_at + EVICT_AFTER && !self.heard.contains_key(process);
        let silent = registry.starts().filter(|(process, _)| is_silent(process));
        silent.map(|(_, start)| NodeChange::Evict(start)).collect()
    }
}

#[cfg(test)]
mod tests {
    use hydracache_runtime::ClusterCandidate;

    use super::*;
    use crate::registry::JoinId;

    #[test]
    fn a_node_is_evicted_when_its_process_was_silent_for_long() {
        let mut registry = Registry::default();
        for process in [1, 2] {
            let id = JoinId { process: ProcessId(process), attempt: 1 };
            let candidate = ClusterCandidate::member(process.to_string());
            registry.apply(registry.nodes().epoch() + 1, NodeChange::Join { id, candidate });
        }
        let elected = Duration::from_secs(100);
        let mut detector = FailureDetector::new(elected);
        let mut evicted = |after: Duration| {
            if after < EVICT_AFTER * 2 {
                detector.heard(ProcessId(1), elected + after);
            }
            let silent = detector.silent(&registry, elected + after);
            let names = silent.into_iter().map(|change| match change {
                NodeChange::Evict(start) => start.node_id,
                other => panic!("{other:?}"),
            });
            names.collect::<Vec<_>>()
        };
        assert_eq!(evicted(EVICT_AFTER / 2), [""; 0], "a new leader waits");
        assert_eq!(evicted(EVICT_AFTER), ["2"]);
        assert_eq!(evicted(EVICT_AFTER + RENEW / 2), [""; 0], "it asks once in a while");
        assert_eq!(evicted(EVICT_AFTER * 2), ["2"]);
        assert_eq!(evicted(EVICT_AFTER * 3), ["1", "2"]);
    }
}
