//! The `Ready` loop: turns what raft wants into outputs whose order keeps the promises of raft.
//!
//! Raft assumes that its user writes to the disk before it continues. This loop only asks for the write, and
//! continues at once. That is safe because the outputs are executed in order: nothing leaves the process
//! before the writes that it depends on.

use std::sync::Arc;

use protobuf::Message as _;
use raft::eraftpb::{ConfChange, Entry, EntryType, Message};
use raft::{INVALID_ID, Ready};

use super::message::RaftMessage;
use super::replica::{Output, Replica};
use super::saved_log::{Checkpoint, HardState, LogWrite};
use super::storage;
use crate::fault_injection::{PlantedBug, planted};
use crate::registry::NodeChange;

impl Replica {
    /// Returns what is to do after the calls since the last time.
    pub(crate) fn drive(&mut self) -> Vec<Output> {
        while self.raft.has_ready() {
            self.handle_ready();
        }
        if self.leads().is_none() {
            self.snapshots.clear();
        }
        std::mem::take(&mut self.outputs)
    }

    /// Whether [`drive`](Self::drive) would return something.
    pub(crate) fn has_work(&self) -> bool {
        self.raft.has_ready() || !self.outputs.is_empty()
    }

    fn handle_ready(&mut self) {
        let mut ready = self.raft.ready();
        for read in ready.take_read_states() {
            self.outputs.push(Output::ReadIndex { context: read.request_ctx, index: read.index });
        }
        // The messages of a leader may leave before its own disk has the entries. That holds even for the
        // only voter, which elects itself in one call: its new term may not be saved yet, but these messages
        // contain only the empty entry with which it begins. After a power failure it would use the same term
        // with the same entry.
        self.send(ready.take_messages());
        self.save(&ready);
        if !ready.snapshot().is_empty() {
            self.skip_to(&ready);
        }
        let mut committed = ready.take_committed_entries();
        let answers = ready.take_persisted_messages();
        let mut more = self.raft.advance_append(ready);
        committed.extend(more.take_committed_entries());
        // Before the answers, because they tell the leader which changes of members this voter will never
        // forget.
        self.apply(&committed);
        self.send(answers);
        self.send(more.take_messages());
        self.raft.advance_apply();
    }

    fn send(&mut self, messages: Vec<Message>) {
        for message in messages.into_iter().map(|message| RaftMessage(Box::new(message))) {
            if message.is_snapshot() {
                self.snapshots.insert(message.to(), 0);
            }
            self.outputs.push(Output::Send(message));
        }
    }

    fn save(&mut self, ready: &Ready) {
        // If only the commit index has moved, the write can wait: a restarted member learns it again.
        if !ready.must_sync() {
            return;
        }
        let snapshot = Some(ready.snapshot()).filter(|snapshot| !snapshot.is_empty());
        self.write(LogWrite {
            restart_at: snapshot.map(storage::checkpoint),
            entries: ready.entries().iter().map(storage::log_entry).collect(),
            hard_state: Some(self.hard_state()),
            sync: true,
            ..LogWrite::default()
        });
    }

    fn hard_state(&self) -> HardState {
        let state = self.raft.raft.hard_state();
        HardState { term: state.term, vote: state.vote, commit: state.commit }
    }

    fn write(&mut self, write: LogWrite) {
        self.raft.mut_store().write(write.clone());
        self.outputs.push(Output::Save(write));
    }

    /// Continues at a checkpoint of the leader.
    fn skip_to(&mut self, ready: &Ready) {
        let checkpoint = storage::checkpoint(ready.snapshot());
        let Checkpoint { index, members, registry, .. } = checkpoint.clone();
        *self.raft.mut_store().applied_mut() = checkpoint;
        self.restart_checkpoints();
        self.outputs.push(Output::Skip { index });
        self.outputs.push(Output::Members(members));
        self.outputs.push(Output::Registry(registry));
    }

    fn apply(&mut self, entries: &[Entry]) {
        let Some(last) = entries.last() else { return };
        let mut data = Vec::new();
        for entry in entries {
            if entry.get_entry_type() != EntryType::EntryNormal {
                self.apply_change(entry);
            } else if let Some(change) = NodeChange::from_entry(&entry.data) {
                self.change_node(entry, change, data.len());
            } else if !entry.data.is_empty() {
                self.bytes_since += entry.data.len() as u64;
                data.push(entry.data.clone());
            }
        }
        let applied = self.raft.mut_store().applied_mut();
        (applied.index, applied.term) = (last.index, last.term);
        self.outputs.push(Output::Apply { index: last.index, data });
        if let Some(checkpoint) = self.take_checkpoint() {
            self.write(LogWrite { compact_to: Some(checkpoint), ..LogWrite::default() });
        }
    }

    fn change_node(&mut self, entry: &Entry, change: NodeChange, after: usize) {
        self.bytes_since += entry.data.len() as u64;
        let registry = &mut self.raft.mut_store().applied_mut().registry;
        let turnover = registry.turnover(&change);
        if Arc::make_mut(registry).apply(entry.index, change) {
            let registry = Arc::clone(registry);
            self.outputs.extend(turnover.map(|turnover| Output::Turnover { turnover, after }));
            self.outputs.push(Output::Registry(registry));
        }
    }

    /// Raft counts a change of members from here on.
    fn apply_change(&mut self, entry: &Entry) {
        // After a restart, raft applies the entries that it knows to be committed. Without this write it
        // could forget the removal of a member, and need the vote of a machine that was switched off.
        if !planted(PlantedBug::ChangeIsNotSaved) {
            let hard_state =
                HardState { commit: self.hard_state().commit.max(entry.index), ..self.hard_state() };
            self.write(LogWrite { hard_state: Some(hard_state), sync: true, ..LogWrite::default() });
        }
        let mut change = ConfChange::default();
        change
            .merge_from_bytes(&entry.data)
            .expect("the leader has decoded this change before it appended it");
        let state =
            self.raft.apply_conf_change(&change).expect("the leader appends only changes that are possible");
        let members = storage::members(entry.index, &state);
        self.raft.mut_store().applied_mut().members = members.clone();
        self.outputs.push(Output::Members(members));
        self.step_down_if_removed();
    }

    /// A leader that is no voter any more would go on leading: it drops every proposal, and its heartbeats
    /// keep the others from electing a successor. It may have been elected after its removal was committed.
    fn step_down_if_removed(&mut self) {
        let votes = self.applied().members.voters.contains(&self.id());
        if self.leads().is_some() && !votes && !planted(PlantedBug::RemovedLeaderStays) {
            let term = self.term();
            self.raft.raft.become_follower(term, INVALID_ID);
        }
    }
}
