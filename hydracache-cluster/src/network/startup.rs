//! The start and the end of the thread of the protocol: it finds its cluster, and reports a failure.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use hydracache_runtime::bus_support::masked;

use super::clock;
use super::inputs::Input;
use super::protocol::{Protocol, Running};
use super::role::{Following, Role};
use crate::core::{Member, MemberConfig, TICK};
use crate::error::Error;
use crate::raft::{LogWrite, Members, SavedLog};

impl Protocol {
    pub(super) fn spawn(self, inputs: Receiver<Input>) -> std::io::Result<()> {
        // A bug exists only on the threads that plant it.
        #[cfg(feature = "planted-bugs")]
        let bug =
            Some(crate::PlantedBug::OutageKeepsValues).filter(|bug| crate::fault_injection::planted(*bug));
        let run = move || {
            #[cfg(feature = "planted-bugs")]
            let _planted = bug.map(crate::plant);
            self.run(&inputs);
        };
        std::thread::Builder::new().name("hydracache-node".into()).spawn(run).map(drop)
    }

    /// Runs until the node stops, or until its disk or its discovery fails.
    fn run(self, inputs: &Receiver<Input>) {
        let shared = Arc::clone(&self.shared);
        let failure = match catch_unwind(AssertUnwindSafe(|| self.find_and_run(inputs))) {
            Ok(ended) => ended.err().map(|error| error.to_string()),
            Err(_) => Some("its thread has panicked, see the standard error; restart the process".to_owned()),
        };
        if let Some(error) = failure {
            tracing::error!(error = %masked(&error), "this node of the cluster has stopped: its caches load every value from the source until it is restarted");
            shared.status.send_modify(|status| status.failure = Some(error));
            // Its gossip may go on, so the others would leave it its vote.
            shared.said.send_modify(|said| (said.may_vote, said.leads, said.settled) = (false, false, None));
        }
        shared.leader_contact.set(None);
        // Without the thread, nobody receives invalidations.
        shared.gate.set_lease(Duration::ZERO);
        shared.status.send_modify(|status| (status.is_running, status.is_ready) = (false, false));
    }

    fn find_and_run(mut self, inputs: &Receiver<Input>) -> Result<(), Error> {
        let mut early = Vec::new();
        let Some((saved, cluster)) = self.find_cluster(inputs, &mut early)? else { return Ok(()) };
        let (process, now) = (self.shared.process, clock::now());
        let role = if self.is_client() {
            Role::Client(Box::new(Following::start(process, cluster, &self.directory.borrow(), now)))
        } else {
            Role::Member(Box::new(Member::start(
                MemberConfig::new(self.store.member(), process),
                saved,
                now,
            )?))
        };
        Running::new(self, role, cluster, now).run(inputs, early)
    }

    fn is_client(&self) -> bool {
        self.shared.said.borrow().client.is_some()
    }

    /// The log of this member and the id of its cluster. A new member waits until a leader calls it, or
    /// founds one. `None` if the node stops before.
    fn find_cluster(
        &mut self,
        inputs: &Receiver<Input>,
        early: &mut Vec<Input>,
    ) -> Result<Option<(SavedLog, u128)>, Error> {
        let saved = self.store.read()?;
        if let Some(cluster) = saved.cluster() {
            return Ok(Some((saved, cluster)));
        }
        let mut founder_since = None;
        loop {
            if self.is_dropped(inputs)? {
                return Ok(None);
            }
            let input = inputs.recv_timeout(TICK);
            let (directory, now) = (Arc::clone(&self.directory.borrow()), clock::now());
            match (input, directory.cluster()) {
                (Ok(Input::Stop) | Err(RecvTimeoutError::Disconnected), _) => return Ok(None),
                // Nobody calls a client.
                (input, Some(cluster)) if self.is_client() => {
                    early.extend(input);
                    return Ok(Some((saved, cluster)));
                }
                // Join only after a member has sent a message. The discovered nodes may all be stopping, and
                // then this node must create a cluster.
                (Ok(messages @ Input::Messages(_)), Some(cluster)) => {
                    early.push(messages);
                    return Ok(Some((saved, cluster)));
                }
                (Ok(Input::Messages(_)) | Err(RecvTimeoutError::Timeout), _) => {}
                (Ok(input), _) => early.push(input),
            }
            // A cache that is switched off runs meanwhile, and repeats what it has given up.
            early.retain(|input| !matches!(input, Input::Invalidate { done, .. } if done.is_closed()));
            founder_since = directory
                .must_found(&self.shared.node_id, self.founders)
                .then(|| founder_since.unwrap_or(now));
            if founder_since.is_some_and(|since| now >= since + self.found_after) {
                let cluster = crate::registry::ProcessId::random().0;
                let founding =
                    SavedLog::founding(Members::founding([self.store.member()], [])).of_cluster(cluster);
                self.store.write(&LogWrite::replacing_all(founding.clone()))?;
                tracing::info!(
                    cluster = self.shared.membership.cluster(),
                    "this node has founded the cluster"
                );
                return Ok(Some((founding, cluster)));
            }
        }
    }
}
