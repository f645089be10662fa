//! The log in memory, in the form that raft reads.

use std::sync::Arc;

use raft::eraftpb::{ConfState, Entry, EntryType, HardState as RaftHardState, Snapshot};
use raft::{Error, GetEntriesContext, RaftState, Result, Storage, StorageError};

use super::saved_log::{Checkpoint, EntryKind, HardState, LogEntry, LogWrite, Members, SavedLog};

/// A copy of the log on the disk, and how far this process has applied it.
#[derive(Debug)]
pub(super) struct Log {
    saved: SavedLog,
    /// What a joining member receives instead of the entries up to here.
    applied: Checkpoint,
}

impl Log {
    /// Starts at the checkpoint of the saved log. Raft delivers the committed entries after it once more.
    pub(super) fn new(saved: SavedLog) -> Self {
        Self { applied: saved.checkpoint.clone(), saved }
    }

    pub(super) fn saved(&self) -> &SavedLog {
        &self.saved
    }

    pub(super) fn applied(&self) -> &Checkpoint {
        &self.applied
    }

    pub(super) fn write(&mut self, write: LogWrite) {
        self.saved.write(write);
    }

    pub(super) fn applied_mut(&mut self) -> &mut Checkpoint {
        &mut self.applied
    }
}

impl Storage for Log {
    fn initial_state(&self) -> Result<RaftState> {
        let HardState { term, vote, commit } = self.saved.hard_state;
        let mut hard_state = RaftHardState::default();
        (hard_state.term, hard_state.vote) = (term, vote);
        // The commit index is not always synced, but everything before the checkpoint is committed.
        hard_state.commit = commit.max(self.saved.checkpoint.index);
        Ok(RaftState::new(hard_state, conf_state(&self.saved.checkpoint.members)))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        if low <= self.saved.checkpoint.index {
            return Err(Error::Store(StorageError::Compacted));
        }
        let entries = &self.saved.entries[self.saved.offset(low)..self.saved.offset(high)];
        let mut entries: Vec<Entry> = entries.iter().map(raft_entry).collect();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        let Checkpoint { index: start, term, .. } = self.saved.checkpoint;
        match self.saved.entry(index) {
            Some(entry) => Ok(entry.term),
            None if index == start => Ok(term),
            None if index < start => Err(Error::Store(StorageError::Compacted)),
            None => Err(Error::Store(StorageError::Unavailable)),
        }
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.saved.checkpoint.index + 1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.saved.last_index())
    }

    fn snapshot(&self, request_index: u64, _to: u64) -> Result<Snapshot> {
        if self.applied.index < request_index.max(1) {
            return Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable));
        }
        let mut snapshot = Snapshot::default();
        let metadata = snapshot.mut_metadata();
        (metadata.index, metadata.term) = (self.applied.index, self.applied.term);
        metadata.set_conf_state(conf_state(&self.applied.members));
        let state = (self.applied.members.epoch, &self.applied.registry);
        snapshot.data = postcard::to_vec(&state).expect("a vector accepts any number of bytes").into();
        Ok(snapshot)
    }
}

/// The checkpoint in a snapshot of raft.
pub(super) fn checkpoint(snapshot: &Snapshot) -> Checkpoint {
    let metadata = snapshot.get_metadata();
    // A snapshot of another version has other data. The next change of the members repairs the epoch, and the
    // nodes that are missing join again.
    let (epoch, registry) =
        postcard::from_bytes(&snapshot.data).unwrap_or_else(|_| (metadata.index, Arc::default()));
    let members = members(epoch, metadata.get_conf_state());
    Checkpoint { index: metadata.index, term: metadata.term, members, registry }
}

pub(super) fn members(epoch: u64, state: &ConfState) -> Members {
    let (voters, learners) = (state.voters.iter().copied(), state.learners.iter().copied());
    Members { epoch, voters: voters.collect(), learners: learners.collect() }
}

fn conf_state(members: &Members) -> ConfState {
    let mut state = ConfState::default();
    state.set_voters(members.voters.iter().copied().collect());
    state.set_learners(members.learners.iter().copied().collect());
    state
}

pub(super) fn log_entry(entry: &Entry) -> LogEntry {
    let kind = match entry.get_entry_type() {
        EntryType::EntryNormal => EntryKind::Data,
        EntryType::EntryConfChange | EntryType::EntryConfChangeV2 => EntryKind::Members,
    };
    LogEntry { index: entry.index, term: entry.term, kind, data: entry.data.clone() }
}

fn raft_entry(entry: &LogEntry) -> Entry {
    let mut raft_entry = Entry::default();
    (raft_entry.index, raft_entry.term, raft_entry.data) = (entry.index, entry.term, entry.data.clone());
    raft_entry.set_entry_type(match entry.kind {
        EntryKind::Data => EntryType::EntryNormal,
        EntryKind::Members => EntryType::EntryConfChange,
    });
    raft_entry
}
