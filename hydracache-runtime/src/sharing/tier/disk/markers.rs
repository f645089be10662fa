//! The file `markers`: a sparse table with a slot of 16 bytes for each hash of a name.
//!
//! Names may share a slot. An invalidation of one then also ends the values of the other, which only costs
//! loads. Each kind of name has its own region, so that a frequent invalidation of a key or an epoch never
//! ends a whole tag or function.
//!
//! A slot is only ever given a new random value. So a read that is torn or damaged cannot return an earlier
//! state, and neither can two writes that race.

use std::fs;
use std::io;
use std::path::Path;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use super::system::{NamedFile, is_absent, read_at, read_write, write_at};
use crate::lease::Marker;
use crate::sharing::tier::Names;

pub(super) const FILE: &str = "markers";

/// The first slot has this, and a checksum of the length of the file.
const MAGIC: [u8; 8] = *b"HCmarks1";

const SLOT: u64 = 16;
const SMALLEST: u64 = 64 << 10;
const LARGEST: u64 = 64 << 20;

#[derive(Debug)]
pub(super) struct Markers {
    named: NamedFile,
    bytes: u64,
}

/// The length of a new table: about four slots for each value that fits.
pub(super) fn bytes_for(max_bytes: u64) -> u64 {
    1 << (max_bytes / 64).clamp(SMALLEST, LARGEST).ilog2()
}

/// For a secret name: one that tells only its slot, and the marker as it is read under that name.
pub(super) fn concealed(name: &str, marker: Marker) -> Option<(String, Marker)> {
    let hash = xxh3_128(name.as_bytes());
    let number = u32::try_from(hash % u128::from(LARGEST / SLOT)).expect("the table is small");
    Some((Names::concealed(name, number)?, marker.mixed_with(hash ^ u128::from(number))))
}

fn header(bytes: u64) -> [u8; 16] {
    let checksum = xxh3_64(&bytes.to_le_bytes()).to_le_bytes();
    std::array::from_fn(|at| if at < 8 { MAGIC[at] } else { checksum[at - 8] })
}

impl Markers {
    /// `None` if the table is missing or damaged.
    pub(super) fn open(folder: &Path) -> io::Result<Option<Self>> {
        let named = match NamedFile::open(folder.join(FILE), &read_write()) {
            Err(error) if is_absent(&error) => return Ok(None),
            opened => opened?,
        };
        let (bytes, mut found) = (named.file.metadata()?.len(), [0; 16]);
        read_at(&named.file, &mut found, 0)?;
        Ok((bytes >= SMALLEST && found == header(bytes)).then_some(Self { named, bytes }))
    }

    /// Puts an empty table in the place of the present one, which ends all values. Hold the lock.
    pub(super) fn create(folder: &Path, bytes: u64) -> io::Result<()> {
        let unfinished = folder.join("markers.new");
        let file = read_write().create(true).truncate(true).open(&unfinished)?;
        write_at(&file, &header(bytes), 0)?;
        file.set_len(bytes)?;
        fs::rename(unfinished, folder.join(FILE))
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn is_in_place(&self) -> bool {
        self.named.length_in_place() == Some(self.bytes)
    }

    /// Reads the markers one after the other, in this order.
    pub(super) fn read_all(&self, names: &[String]) -> io::Result<Vec<Option<Marker>>> {
        names.iter().map(|name| self.read(name)).collect()
    }

    pub(super) fn read(&self, name: &str) -> io::Result<Option<Marker>> {
        let (concealed, mut slot) = (Names::number_of_concealed(name), [0; 16]);
        let hash = concealed.map_or_else(|| xxh3_128(name.as_bytes()), u128::from);
        read_at(&self.named.file, &mut slot, self.offset(name, hash))?;
        // Zeros and other bytes that are no marker have no time.
        let marker = Marker::from_bytes(slot);
        Ok(marker.age().map(|_| marker.mixed_with(hash)))
    }

    pub(super) fn write(&self, name: &str, marker: Marker) -> io::Result<()> {
        write_at(&self.named.file, marker.as_bytes(), self.offset(name, xxh3_128(name.as_bytes())))
    }

    /// Changes a marker if it is `expected`, and returns the new one. Hold the lock.
    ///
    /// An invalidation takes no lock, and may come between the read and the write. So the last six bytes are
    /// not written: if an invalidation has replaced them, the slot does not hold the returned marker.
    pub(super) fn advance(&self, name: &str, expected: Marker) -> io::Result<Option<Marker>> {
        if self.read(name)? != Some(expected) {
            return Ok(None);
        }
        let hash = xxh3_128(name.as_bytes());
        let mut new = *expected.mixed_with(hash).as_bytes();
        let count = u16::from_le_bytes([new[8], new[9]]).wrapping_add(1);
        new[..8].copy_from_slice(&Marker::changed().as_bytes()[..8]);
        new[8..10].copy_from_slice(&count.to_le_bytes());
        write_at(&self.named.file, &new[..10], self.offset(name, hash))?;
        Ok(Some(Marker::from_bytes(new).mixed_with(hash)))
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        self.named.file.sync_data()
    }

    /// It depends on the name alone, because programs with other functions must find the same slot.
    fn offset(&self, name: &str, hash: u128) -> u64 {
        let sixteenth = self.bytes / SLOT / 16;
        let slots = match Names::letter_of(name) {
            Some('a') => 1..sixteenth / 2,
            Some('e') => sixteenth / 2..sixteenth,
            Some('n') => sixteenth..2 * sixteenth,
            Some('t') => 2 * sixteenth..8 * sixteenth,
            _ => 8 * sixteenth..16 * sixteenth,
        };
        let within = u64::try_from(hash % u128::from(slots.end - slots.start)).expect("it is below a `u64`");
        (slots.start + within) * SLOT
    }
}
