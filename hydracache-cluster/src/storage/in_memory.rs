//! A log that is lost with its process.

use super::{LogStore, new_member};
use crate::error::Error;
use crate::raft::{LogWrite, MemberId, SavedLog};

/// A [`LogStore`] in memory. Each one has a new id, so a member that restarts joins the cluster as a new one.
///
/// Use it for learners and tests, not for voters: a majority of voters that restart together would forget
/// confirmed invalidations.
#[derive(Debug)]
pub struct InMemoryLogStore {
    member: MemberId,
    log: SavedLog,
}

impl InMemoryLogStore {
    /// An empty log.
    pub fn new() -> Self {
        Self { member: new_member(), log: SavedLog::default() }
    }
}

impl Default for InMemoryLogStore {
    fn default() -> Self {
        Self::new()
    }
}

impl LogStore for InMemoryLogStore {
    fn member(&self) -> MemberId {
        self.member
    }

    fn read(&self) -> Result<SavedLog, Error> {
        Ok(self.log.clone())
    }

    fn write(&mut self, write: &LogWrite) -> Result<(), Error> {
        self.log.write(write.clone());
        Ok(())
    }
}
