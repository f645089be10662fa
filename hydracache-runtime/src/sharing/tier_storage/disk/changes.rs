//! The file `changes`: the names of changed markers, for the processes that run now.
//!
//! Each record is appended with one write, so writers need no lock. The file is never synced.
//! A process removes the file if it is full or damaged. Each process then opens a new one, under a new lease.
//!
//! The keys of `memory_only` functions may be secrets. Their records name the whole function instead.
//!
//! A record has the length of the name (4 bytes), its writer (8), a random number (8), the name, and a
//! checksum of all that (8). So no two end alike, and a reader notices a file that was cut and has grown
//! again.

use std::fs::File;
use std::io::{self, Write as _};

use xxhash_rust::xxh3::xxh3_64;

use super::system::{Access, NamedFile, Root, check_length, read_at, remove};
use crate::base::sync::PlainMutex;
use crate::lease::random_number;
use crate::sharing::tier_storage::Names;

pub(super) const FILE: &str = "changes";

#[derive(Debug)]
pub(super) struct Changes {
    named: NamedFile,
    max_bytes: u64,
    /// All records before this position were reported.
    reported: PlainMutex<Position>,
    /// Held by the thread that reports. Others only try it, because a report may call the tier again.
    reporting: PlainMutex<()>,
}

/// The outcome of looking for new changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Followed {
    /// All changes so far were reported, and later ones will arrive in the same file.
    UpToDate,
    /// A file was removed, replaced or damaged, so changes may be missed. The files must be opened again.
    Outdated,
    /// Another thread is reporting, and may not have finished.
    Busy,
}

/// The end of a record.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Position {
    offset: u64,
    /// The bytes before the offset; zeros at the start of the file.
    checksum: [u8; 8],
}

impl Position {
    fn read(file: &File, offset: u64) -> io::Result<Self> {
        let mut checksum = [0; 8];
        if let Some(at) = offset.checked_sub(8) {
            read_at(file, &mut checksum, at)?;
        }
        Ok(Self { offset, checksum })
    }

    /// Whether the same record still ends here. If not, the file was cut or overwritten.
    fn is_in(self, file: &File) -> bool {
        Self::read(file, self.offset).is_ok_and(|now| now == self)
    }
}

impl Changes {
    /// Opens or creates the file. With `from_start`, the records that it has now will be reported too.
    pub(super) fn open(root: &Root, max_bytes: u64, from_start: bool) -> io::Result<Self> {
        let named = NamedFile::open_or_create(root, FILE, Access::Append)?;
        let start = if from_start { 0 } else { named.file.metadata()?.len() };
        let reported = Position::read(&named.file, start)?;
        Ok(Self { named, max_bytes, reported: PlainMutex::new(reported), reporting: PlainMutex::default() })
    }

    /// Appends a record for each name, and removes the file if it is full then.
    ///
    /// Returns `false` if the file had been removed or replaced before: other processes may read a new one.
    pub(super) fn append(&self, writer: u64, names: &[String]) -> io::Result<bool> {
        let mut records = Vec::new();
        for name in names {
            write_record(&mut records, writer, Names::function_of_secret(name).as_ref().unwrap_or(name));
        }
        // Other processes append too, so the present length says too little.
        check_length(2 * self.max_bytes + records.len() as u64)?;
        (&self.named.file).write_all(&records)?;
        let length = self.named.length_in_place();
        if length.is_some_and(|length| length > self.max_bytes) {
            remove(self.named.path())?;
        }
        Ok(length.is_some())
    }

    /// Reports the new records of all writers except `reader`.
    pub(super) fn follow(&self, reader: u64, report: impl Fn(&str)) -> Followed {
        let length = self.named.length_in_place();
        let reported = *self.reported.lock();
        let has_nothing_new = length == Some(reported.offset) && reported.is_in(&self.named.file);
        if has_nothing_new {
            return Followed::UpToDate;
        }
        let Some(_reporting) = self.reporting.try_lock() else { return Followed::Busy };
        // A removed file is read to its end too. A writer removes a full one just after it has appended.
        let is_damaged = self.report_rest(reader, report).is_none();
        let is_in_place = length.is_some();
        if is_damaged && is_in_place {
            // Otherwise each process would stumble over the same bytes.
            drop(remove(self.named.path()));
        }
        if is_damaged || !is_in_place { Followed::Outdated } else { Followed::UpToDate }
    }

    /// Reports the records after the last reported one. `None` if the file is damaged. Very rarely, a file
    /// whose last record is just being written looks damaged too.
    fn report_rest(&self, reader: u64, report: impl Fn(&str)) -> Option<()> {
        let file = &self.named.file;
        let from = *self.reported.lock();
        let end = file.metadata().ok()?.len();
        let length = end.checked_sub(from.offset)?;
        // Writers remove a full file, so one that is much longer is not read into memory.
        if length > 2 * self.max_bytes {
            return None;
        }
        let mut records = vec![0; usize::try_from(length).ok()?];
        read_at(file, &mut records, from.offset).ok()?;
        // This is checked after the read, so that it also notices a file that was cut during the read.
        if !from.is_in(file) {
            return None;
        }
        let mut rest = &records[..];
        while !rest.is_empty() {
            let (writer, name) = read_record(&mut rest)?;
            if writer != reader {
                report(name);
            }
        }
        // The position moves only now. Other threads take it as proof that the reports have returned.
        let checksum = *records.last_chunk().unwrap_or(&from.checksum);
        *self.reported.lock() = Position { offset: end, checksum };
        Some(())
    }
}

pub(super) fn write_record(out: &mut Vec<u8>, writer: u64, name: &str) {
    let start = out.len();
    let length = u32::try_from(name.len()).expect("names are short");
    out.extend(length.to_le_bytes());
    out.extend([writer, random_number()].map(u64::to_le_bytes).as_flattened());
    out.extend(name.as_bytes());
    out.extend(xxh3_64(&out[start..]).to_le_bytes());
}

/// Takes the first record, and returns its writer and its name. `None` if it is incomplete or damaged.
pub(super) fn read_record<'a>(bytes: &mut &'a [u8]) -> Option<(u64, &'a str)> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (writer, rest) = rest.split_first_chunk()?;
    let (_random, rest) = rest.split_first_chunk::<8>()?;
    let (name, rest) = rest.split_at_checked(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
    let checked = &bytes[..bytes.len() - rest.len()];
    let (checksum, rest) = rest.split_first_chunk()?;
    *bytes = rest;
    if xxh3_64(checked) != u64::from_le_bytes(*checksum) {
        return None;
    }
    let name = std::str::from_utf8(name).ok()?;
    Some((u64::from_le_bytes(*writer), name))
}
