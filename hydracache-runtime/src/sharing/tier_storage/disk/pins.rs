//! The file `pins`: it keeps the marker of a name while other names change the slot that they share.
//!
//! A pin says: "while the slot holds these bytes, this name has that earlier marker". Its checksum covers the
//! bytes of the slot. So a change of the slot ends all its pins, unless the writer signs them again, which it
//! does for the names that it does not invalidate.
//!
//! A slot never holds the same bytes twice, so a pin that was true once stays true. That makes every state of
//! this file safe: torn, outdated or lost. It is never synced, and its errors are ignored.
//!
//! The file is a sparse row of buckets. Each lists the pins of several slots, the newest first. A pin has
//! the id of the name (6 bytes), the head of the marker (12) and the checksum (8).

use std::io;

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::system::{Access, NamedFile, Root, longest_file, read_at, set_length, write_at};

pub(super) const FILE: &str = "pins";

/// How many bytes of a slot a change writes if it keeps pins. So the rest of a pinned marker is in the slot.
pub(super) const HEAD: usize = 12;

const ID: usize = 6;
const SIGNED: usize = ID + HEAD;
const PIN: usize = SIGNED + 8;
const BUCKET: usize = 1024;
const LARGEST: u64 = 256 << 20;

/// Tells the names of one slot apart.
pub(super) type Id = [u8; ID];

/// The bytes of a slot of the table of markers.
pub(super) type Slot = [u8; 16];

type Pin = [u8; PIN];

#[derive(Debug)]
pub(super) struct Pins {
    named: NamedFile,
    bytes: u64,
}

/// A bucket, as one of its slots sees it.
pub(super) struct Bucket<'a> {
    pins: &'a Pins,
    /// `None` if the file has no room for buckets.
    offset: Option<u64>,
    slot: Slot,
    bytes: [u8; BUCKET],
}

impl Pins {
    /// Opens or creates the file. A new one has about five pins for each value that fits.
    pub(super) fn open(root: &Root, max_bytes: u64) -> io::Result<Self> {
        let named = NamedFile::open_or_create(root, FILE, Access::Write)?;
        let mut bytes = named.file.metadata()?.len();
        // The file is new, or was made for a much larger `max_bytes`. Changing its length only loses pins.
        if bytes == 0 || bytes > max_bytes / 4 {
            bytes = (max_bytes / 32).min(LARGEST).min(longest_file());
            drop(set_length(&named.file, bytes));
        }
        Ok(Self { named, bytes })
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn is_in_place(&self) -> bool {
        self.named.length_in_place().is_some()
    }

    /// The bucket of the slot at this offset of the table, which holds `slot`.
    pub(super) fn bucket(&self, in_table: u64, slot: Slot) -> Bucket<'_> {
        let number = xxh3_64(&in_table.to_le_bytes()).checked_rem(self.bytes / BUCKET as u64);
        let offset = number.map(|number| number * BUCKET as u64);
        let mut bytes = [0; BUCKET];
        if let Some(offset) = offset {
            drop(read_at(&self.named.file, &mut bytes, offset));
        }
        Bucket { pins: self, offset, slot, bytes }
    }
}

fn checksum(pin: &Pin, slot: &Slot) -> [u8; 8] {
    xxh3_64_with_seed(&pin[..SIGNED], xxh3_64(slot)).to_le_bytes()
}

/// Whether a pin was signed for this state of a slot. Pins of other slots and of earlier states were not.
fn holds(pin: &Pin, slot: &Slot) -> bool {
    *pin != [0; PIN] && pin[SIGNED..] == checksum(pin, slot)
}

fn sign(pin: &mut Pin, slot: &Slot) {
    let checksum = checksum(pin, slot);
    pin[SIGNED..].copy_from_slice(&checksum);
}

fn is_of(pin: &Pin, ids: &[Id]) -> bool {
    ids.iter().any(|id| pin.starts_with(id))
}

impl Bucket<'_> {
    fn all(&self) -> impl Iterator<Item = &Pin> {
        self.bytes.as_chunks().0.iter()
    }

    /// What the slot held when the name was pinned.
    pub(super) fn pinned(&self, id: Id) -> Option<Slot> {
        let pin = self.all().find(|pin| pin.starts_with(&id) && holds(pin, &self.slot))?;
        let mut earlier = self.slot;
        earlier[..HEAD].copy_from_slice(&pin[ID..SIGNED]);
        Some(earlier)
    }

    /// Whether the slot has pins of other names.
    pub(super) fn has_others_than(&self, ids: &[Id]) -> bool {
        self.all().any(|pin| holds(pin, &self.slot) && !is_of(pin, ids))
    }

    /// Pins a name to what the slot holds. A full bucket loses its oldest pin.
    pub(super) fn pin(&mut self, id: Id) {
        let own = self.all().position(|pin| pin.starts_with(&id));
        let free = own.or_else(|| self.all().position(|pin| *pin == [0; PIN])).unwrap_or(BUCKET / PIN - 1);
        let pins = self.bytes.as_chunks_mut::<PIN>().0;
        // The place that is given up moves to the front, so the pins stay in the order of their age.
        pins[..=free].rotate_right(1);
        pins[0][..ID].copy_from_slice(&id);
        pins[0][ID..SIGNED].copy_from_slice(&self.slot[..HEAD]);
        sign(&mut pins[0], &self.slot);
    }

    /// Carries the pins over to the next state of the slot, except those of the name that has changed it.
    pub(super) fn follow(&mut self, next: Slot, changed: &[Id]) {
        for pin in self.bytes.as_chunks_mut().0.iter_mut().filter(|pin| holds(pin, &self.slot)) {
            if is_of(pin, changed) {
                *pin = [0; PIN];
            } else {
                sign(pin, &next);
            }
        }
        self.slot = next;
    }

    /// Writes the bucket back. The caller must have held the lock since the bucket was read, or the pins of
    /// another writer are lost.
    pub(super) fn write(&self) {
        if let Some(offset) = self.offset {
            drop(write_at(&self.pins.named.file, &self.bytes, offset));
        }
    }
}
