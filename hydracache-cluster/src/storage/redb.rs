//! A log on the disk, in a file of the embedded database redb.

use std::path::Path;

use redb::{Builder, Database, Durability, ReadableDatabase, ReadableTable, TableDefinition};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{LogStore, new_member};
use crate::error::{Error, ErrorKind};
use crate::raft::{Checkpoint, EntryKind, HardState, LogEntry, LogWrite, MemberId, SavedLog};

/// Each entry by its index, as term, kind and data.
const ENTRIES: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("entries");

/// Everything else.
const STATE: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("state");

const MEMBER: &str = "member";
const HARD_STATE: &str = "hard_state";
const CHECKPOINT: &str = "checkpoint";

/// The pages that redb keeps in memory, in bytes. The member has its own copy of the log.
const CACHE_BYTES: usize = 1024 * 1024;

/// A [`LogStore`] in a file. It survives a power failure, and belongs to one process at a time.
///
/// If the file is lost, the next start creates a new one with a new id. A `HydraCluster` removes the old
/// id by itself. A program that drives a [`Member`](crate::core::Member) must do that.
///
/// ```
/// use hydracache_cluster::core::{Command, Member, MemberConfig, ProcessId};
/// use hydracache_cluster::raft::{LogWrite, Members, SavedLog};
/// use hydracache_cluster::storage::{LogStore, RedbLogStore};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let folder = tempfile::tempdir()?;
/// # let path = folder.path().join("raft.redb");
/// let mut store = RedbLogStore::open(&path)?;
/// // The first start of a cluster with one member.
/// let founding = SavedLog::founding(Members::founding([store.member()], []));
/// store.write(&LogWrite::replacing_all(founding))?;
///
/// let config = MemberConfig::new(store.member(), ProcessId(7));
/// let mut member = Member::start(config, store.read()?, std::time::Duration::ZERO)?;
/// for command in member.take_commands() {
///     if let Command::Save(write) = command {
///         store.write(&write)?;
///     }
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct RedbLogStore {
    database: Database,
    member: MemberId,
}

impl RedbLogStore {
    /// Opens the file, or creates it.
    ///
    /// # Errors
    ///
    /// [`ErrorKind::Storage`] if the file cannot be read or written, or another process uses it.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, Error> {
        let path = path.as_ref();
        let open = || {
            let store = Self::start(builder().create(path)?)?;
            sync_folder(path)?;
            Ok(store)
        };
        open().map_err(|error| failed(&format!("the raft log `{}` cannot be opened", path.display()), &error))
    }

    /// As [`open`](Self::open), on a simulated disk.
    #[cfg(test)]
    pub(super) fn on(disk: impl redb::StorageBackend) -> Result<Self, Error> {
        let open = || Self::start(builder().create_with_backend(disk)?);
        open().map_err(|error| failed("the raft log cannot be opened", &error))
    }

    /// Reads the id, or chooses one if the database is new.
    fn start(database: Database) -> Result<Self, redb::Error> {
        let transaction = database.begin_write()?;
        let member = {
            transaction.open_table(ENTRIES)?;
            let mut state = transaction.open_table(STATE)?;
            let known = state.get(MEMBER)?.map(|known| decode(known.value())).transpose()?;
            match known {
                Some(member) => member,
                None => {
                    let member = new_member();
                    state.insert(MEMBER, &*encode(&member))?;
                    member
                }
            }
        };
        transaction.commit()?;
        Ok(Self { database, member })
    }

    fn read_all(&self) -> Result<SavedLog, redb::Error> {
        let transaction = self.database.begin_read()?;
        let state = transaction.open_table(STATE)?;
        let mut log = SavedLog::default();
        if let Some(hard_state) = state.get(HARD_STATE)? {
            log.hard_state = decode::<HardState>(hard_state.value())?;
        }
        if let Some(checkpoint) = state.get(CHECKPOINT)? {
            log.checkpoint = decode::<Checkpoint>(checkpoint.value())?;
        }
        for entry in transaction.open_table(ENTRIES)?.iter()? {
            let (index, entry) = entry?;
            let (term, kind, data) = decode::<(u64, EntryKind, bytes::Bytes)>(entry.value())?;
            log.entries.push(LogEntry { index: index.value(), term, kind, data });
        }
        Ok(log)
    }

    fn write_all(&self, write: &LogWrite) -> Result<(), redb::Error> {
        let mut transaction = self.database.begin_write()?;
        // A transaction that is not durable reaches the disk together with the next one that is.
        transaction.set_durability(if write.sync { Durability::Immediate } else { Durability::None })?;
        {
            let mut entries = transaction.open_table(ENTRIES)?;
            let mut state = transaction.open_table(STATE)?;
            if let Some(checkpoint) = &write.restart_at {
                entries.retain(|_, _| false)?;
                state.insert(CHECKPOINT, &*encode(checkpoint))?;
            }
            if let Some(checkpoint) = &write.compact_to {
                entries.retain_in(..=checkpoint.index, |_, _| false)?;
                state.insert(CHECKPOINT, &*encode(checkpoint))?;
            }
            if let Some(first) = write.entries.first() {
                entries.retain_in(first.index.., |_, _| false)?;
            }
            for LogEntry { index, term, kind, data } in &write.entries {
                entries.insert(index, &*encode(&(term, kind, data)))?;
            }
            if let Some(hard_state) = &write.hard_state {
                state.insert(HARD_STATE, &*encode(hard_state))?;
            }
        }
        transaction.commit()?;
        Ok(())
    }
}

impl LogStore for RedbLogStore {
    fn member(&self) -> MemberId {
        self.member
    }

    fn read(&self) -> Result<SavedLog, Error> {
        self.read_all().map_err(|error| failed("the raft log cannot be read", &error))
    }

    fn write(&mut self, write: &LogWrite) -> Result<(), Error> {
        self.write_all(write).map_err(|error| failed("the raft log cannot be written", &error))
    }
}

fn builder() -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(CACHE_BYTES);
    builder
}

fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("a vector accepts any number of bytes")
}

fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, redb::Error> {
    postcard::from_bytes(bytes).map_err(|error| redb::Error::Corrupted(format!("{error:?}")))
}

cfg_select! {
    unix => {
        /// Makes sure that a new file is still there after a power failure.
        fn sync_folder(path: &Path) -> std::io::Result<()> {
            let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
            std::fs::File::open(folder.unwrap_or(Path::new(".")))?.sync_all()
        }
    }
    _ => {
        /// Other systems cannot sync a folder. If they lose a new file, the member starts again with a new
        /// id.
        fn sync_folder(_: &Path) -> std::io::Result<()> {
            Ok(())
        }
    }
}

fn failed(what: &str, error: &redb::Error) -> Error {
    let cure = "stop this process and check its disk; if the file is damaged, delete it, and the node joins as a new member";
    Error::new(ErrorKind::Storage, format!("{what} ({error}); {cure}"))
}
