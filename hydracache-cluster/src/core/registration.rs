//! The node of this process: brings its record in the registry to the wanted state.
//!
//! It compares the registry with what the process wants, and requests the next change until the registry
//! contains it. So lost, repeated and late messages do no harm, and a process that was evicted during a long
//! pause joins again.

use std::collections::BTreeSet;
use std::time::Duration;

use hydracache_runtime::ClusterCandidate;

use super::lease::Recipient;
use super::message::Message;
use super::timing::RESEND;
use crate::registry::{JoinId, NodeChange, NodeStart, ProcessId, Registry};

/// What this process wants to be in the cluster.
#[derive(Debug)]
pub(super) struct Registration {
    process: ProcessId,
    wanted: Option<ClusterCandidate>,
    is_ready: bool,
    loaders: BTreeSet<String>,
    leaves: bool,
    /// The next change that the registry lacks.
    missing: Option<NodeChange>,
    /// When it was requested last, and of whom.
    requested: Option<(Duration, Recipient)>,
}

impl Registration {
    pub(super) fn new(process: ProcessId) -> Self {
        Self {
            process,
            wanted: None,
            is_ready: false,
            loaders: BTreeSet::new(),
            leaves: false,
            missing: None,
            requested: None,
        }
    }

    pub(super) fn join(&mut self, candidate: ClusterCandidate, registry: &Registry) {
        self.wanted = Some(candidate);
        self.compare(registry);
    }

    pub(super) fn set_ready(&mut self, loaders: BTreeSet<String>, registry: &Registry) {
        (self.is_ready, self.loaders) = (true, loaders);
        self.compare(registry);
    }

    pub(super) fn leave(&mut self, registry: &Registry) {
        self.leaves = true;
        self.compare(registry);
    }

    /// Finds the next change. Call it whenever the registry has changed.
    pub(super) fn compare(&mut self, registry: &Registry) {
        let missing = self.wanted.as_ref().and_then(|wanted| self.missing_change(wanted, registry));
        if self.missing != missing {
            (self.missing, self.requested) = (missing, None);
        }
    }

    fn missing_change(&self, wanted: &ClusterCandidate, registry: &Registry) -> Option<NodeChange> {
        let Some(node) = registry.node_of(self.process) else {
            let attempt = registry.last_attempt(self.process) + 1;
            // A successor has taken the place of this process, which must not take it back.
            let is_replaced = attempt > 1 && registry.nodes().get(wanted.node_id()).is_some();
            let id = JoinId { process: self.process, attempt };
            return (!self.leaves && !is_replaced)
                .then(|| NodeChange::Join { id, candidate: wanted.clone() });
        };
        let start = NodeStart { node_id: node.node_id().to_owned(), generation: node.generation() };
        if self.leaves {
            Some(NodeChange::Leave(start))
        } else if *node.loaders() != self.loaders {
            // Before it is ready, so that nobody asks in vain.
            Some(NodeChange::SetLoaders(start, self.loaders.clone()))
        } else {
            (self.is_ready && !node.is_ready()).then_some(NodeChange::Ready(start))
        }
    }

    /// The message that is due, if any. The caller sends it to `to`.
    pub(super) fn message(&mut self, to: Recipient, now: Duration) -> Option<Message> {
        let change = self.missing.as_ref()?;
        if self.requested.is_some_and(|(at, before)| before == to && now < at + RESEND) {
            return None;
        }
        self.requested = Some((now, to));
        Some(Message::ChangeNode(change.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::from_secs(1);
    const LEADER: Recipient = (1, 7);

    /// Puts every requested change into the log. Returns their number.
    fn settle(registration: &mut Registration, registry: &mut Registry) -> u32 {
        let mut changes = 0;
        while let Some(Message::ChangeNode(change)) = registration.message(LEADER, START) {
            registry.apply(registry.nodes().epoch() + 1, change);
            registration.compare(registry);
            changes += 1;
        }
        changes
    }

    fn joined(process: u128, registry: &mut Registry) -> Registration {
        let mut registration = Registration::new(ProcessId(process));
        registration.join(ClusterCandidate::member("a"), registry);
        registration.set_ready(["users.get".to_owned()].into(), registry);
        settle(&mut registration, registry);
        registration
    }

    #[test]
    fn a_process_joins_tells_its_loaders_and_becomes_ready() {
        let mut registry = Registry::default();
        let mut registration = joined(1, &mut registry);
        let node = registry.node_of(ProcessId(1)).unwrap();
        assert!(node.is_ready() && node.loaders().contains("users.get"));
        assert_eq!(registry.nodes().epoch(), 3);
        registration.leave(&registry);
        assert_eq!(settle(&mut registration, &mut registry), 1);
        assert_eq!(registry.node_of(ProcessId(1)), None);
    }

    #[test]
    fn an_evicted_process_joins_again_but_a_replaced_one_does_not() {
        let mut registry = Registry::default();
        let mut old = joined(1, &mut registry);
        let (_, start) = registry.starts().next().unwrap();
        registry.apply(10, NodeChange::Evict(start));
        old.compare(&registry);
        assert_eq!(settle(&mut old, &mut registry), 3);

        let mut new = joined(2, &mut registry);
        old.compare(&registry);
        assert_eq!(settle(&mut old, &mut registry), 0);
        assert_eq!(registry.process_of("a"), Some(ProcessId(2)));

        new.leave(&registry);
        settle(&mut new, &mut registry);
        old.compare(&registry);
        assert_eq!(settle(&mut old, &mut registry), 3, "the place is free again");
    }

    #[test]
    fn a_request_is_repeated_after_a_while_and_for_a_new_leader() {
        let mut registration = Registration::new(ProcessId(1));
        registration.join(ClusterCandidate::member("a"), &Registry::default());
        assert!(registration.message(LEADER, START).is_some());
        assert!(registration.message(LEADER, START + RESEND / 2).is_none());
        assert!(registration.message((2, 8), START + RESEND / 2).is_some());
        assert!(registration.message((2, 8), START + RESEND * 2).is_some());
    }
}
