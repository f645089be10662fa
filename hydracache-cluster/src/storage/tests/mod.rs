//! The conformance tests of log stores. They run over every store.
//!
//! A simulated disk loses power at any moment, also in the middle of a write. See `disk.rs`.

#[cfg(feature = "redb")]
mod disk;
#[cfg(feature = "redb")]
mod on_disk;
mod random;

use bytes::Bytes;

use super::*;
use crate::raft::{Checkpoint, EntryKind, HardState, LogEntry, Members};
use random::Random;

/// A place for a store, whose power can fail.
trait Place {
    type Store: LogStore;

    fn open(&mut self) -> Result<Self::Store, Error>;

    /// The power fails after a few more steps of the disk.
    fn fail_power_soon(&mut self, random: &mut Random);

    /// The power is back. Some writes after the last sync are lost, and some have reached the disk in part.
    fn restart(&mut self, random: &mut Random);
}

/// A process with an [`InMemoryLogStore`]. Its power failures leave nothing.
struct Memory;

impl Place for Memory {
    type Store = InMemoryLogStore;

    fn open(&mut self) -> Result<InMemoryLogStore, Error> {
        Ok(InMemoryLogStore::new())
    }

    fn fail_power_soon(&mut self, _: &mut Random) {}

    fn restart(&mut self, _: &mut Random) {}
}

/// A write as a member makes it: `log` is what it has written so far.
fn any_write(log: &SavedLog, random: &mut Random) -> LogWrite {
    let (first, last) = (log.checkpoint.index, log.last_index());
    let checkpoint = |index| Checkpoint {
        index,
        term: 3,
        members: Members::founding([1, 2], [3]),
        ..Checkpoint::default()
    };
    let mut write = LogWrite { sync: random.below(3) > 0, ..LogWrite::default() };
    match random.below(10) {
        0 => write.restart_at = Some(checkpoint(last + random.below(5))),
        1 | 2 => write.compact_to = Some(checkpoint(first + random.below(last - first + 1))),
        3 => {}
        _ => {
            let after = first + random.below(last - first + 1);
            let start = if random.below(3) == 0 { after } else { last } + 1;
            let entry = |index: u64| {
                let size = if random.below(20) == 0 { 20_000 } else { random.below(200) };
                let data = Bytes::from(vec![index.to_le_bytes()[0]; usize::try_from(size).unwrap()]);
                LogEntry { index, term: 3, kind: EntryKind::Data, data }
            };
            write.entries = (start..start + 3).map(entry).collect();
        }
    }
    if random.below(2) == 0 {
        write.hard_state = Some(HardState { term: 3, vote: random.below(3), commit: random.below(last + 1) });
    }
    write
}

/// Starts the store again and again, and loses power in between. Returns what is wrong.
///
/// A store with the same id must contain everything up to its last sync. It may contain later writes, each
/// one completely and none without those before it. A store with a new id must be empty.
fn lose_power(place: &mut impl Place, seed: u64) -> Result<(), String> {
    let mut random = Random::new(seed);
    // The id, and the logs that the next start may find.
    let mut known: Option<(MemberId, Vec<SavedLog>)> = None;
    for start in 0..4 {
        let mut store = place.open().map_err(|error| format!("start {start}: {error}"))?;
        let found = store.read().map_err(|error| format!("start {start}: {error}"))?;
        let allowed = match &known {
            Some((member, possible)) if *member == store.member() => possible.clone(),
            _ => vec![SavedLog::default()],
        };
        if !allowed.contains(&found) {
            return Err(format!("start {start} finds {found:?}, but one of these was written: {allowed:?}"));
        }
        let (mut log, mut possible) = (found.clone(), vec![found]);
        place.fail_power_soon(&mut random);
        for _ in 0..random.below(30) {
            let write = any_write(&log, &mut random);
            log.write(write.clone());
            let is_written = store.write(&write).is_ok();
            if is_written && write.sync {
                possible.clear();
            }
            possible.push(log.clone());
            if !is_written {
                break;
            }
            if store.read().is_ok_and(|read| read != log) {
                return Err(format!("start {start}: after {write:?} the log is another one"));
            }
        }
        known = Some((store.member(), possible));
        drop(store);
        place.restart(&mut random);
    }
    Ok(())
}

#[test]
fn a_log_in_memory_has_a_new_id_and_no_entries_after_a_restart() {
    for seed in 0..200 {
        lose_power(&mut Memory, seed).unwrap();
    }
}

#[test]
fn a_founding_log_is_read_as_it_was_written() {
    let founding = SavedLog::founding(Members::founding([1], [2]));
    let mut store = InMemoryLogStore::new();
    store.write(&LogWrite::replacing_all(founding.clone())).unwrap();
    assert_eq!(store.read(), Ok(founding));
}
