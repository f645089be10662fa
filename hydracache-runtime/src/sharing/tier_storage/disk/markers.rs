//! The file `markers`: a sparse table with a slot of 16 bytes for each hash of a name.
//!
//! Names may share a slot. The rule: **the marker of a name is something that its slot has held since the
//! last invalidation of that name**. It is what the slot holds now, unless `pins.rs` knows an earlier state.
//! Without a pin, an invalidation of one name also ends the values of the other, which only costs loads. Each
//! kind of name has its own region, so that a key or an epoch never ends a whole tag or function.
//!
//! A slot is only ever given a new value. So a read that is torn or damaged cannot return an earlier
//! state, and neither can two writes that race.

use std::fs;
use std::io;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use super::pins::{self, Bucket, HEAD, Id, Pins, Slot};
use super::system::{Access, NamedFile, Root, erase, longest_file, read_at, remove, set_length, write_at};
use super::usage::{FolderLock, Locked};
use crate::lease::Marker;
use crate::sharing::tier_storage::Names;

pub(super) const FILE: &str = "markers";

/// The first slot has this, and a checksum of the length of the file.
const MAGIC: [u8; 8] = *b"HCmarks1";

const SLOT: u64 = 16;
const SMALLEST: u64 = 64 << 10;
const LARGEST: u64 = 64 << 20;

/// How many bytes of a slot the creation of a marker writes.
const CREATED: usize = 12;

/// A count tells the states of a slot within one millisecond apart, and wraps after about 2,000 steps. The
/// steps are random, because a writer whose lock was deleted must not repeat the state of another writer.
const LONGEST_STEP: u32 = 1 << 22;

#[derive(Debug)]
pub(super) struct Markers {
    named: NamedFile,
    bytes: u64,
    pub(super) pins: Pins,
}

/// Where the marker of a name is.
struct Place {
    offset: u64,
    hash: u128,
    /// That of its pin. `None` for an epoch, which no stored value has.
    id: Option<Id>,
}

impl Place {
    /// The ids that its pin may have. Another program may take the name for a secret, or not.
    fn ids(&self) -> [Id; 2] {
        [self.hash, number_of(self.hash).into()].map(id_of)
    }

    fn marker(&self, slot: Slot) -> Marker {
        Marker::from_bytes(slot).mixed_with(self.hash)
    }
}

fn id_of(hash: u128) -> Id {
    std::array::from_fn(|at| hash.to_le_bytes()[at])
}

/// The part of a hash that chooses the slot of a key, in a table of any length.
fn number_of(hash: u128) -> u32 {
    u32::try_from(hash % u128::from(LARGEST / SLOT)).expect("the table is small")
}

/// The length of a new table: about four slots for each value that fits.
pub(super) fn bytes_for(max_bytes: u64) -> u64 {
    1 << (max_bytes / 64).clamp(SMALLEST, LARGEST).ilog2()
}

/// For a secret name: one that tells only its slot, and the marker as it is read under that name.
pub(super) fn concealed(name: &str, marker: Marker) -> Option<(String, Marker)> {
    let hash = xxh3_128(name.as_bytes());
    let number = number_of(hash);
    Some((Names::concealed(name, number)?, marker.mixed_with(hash ^ u128::from(number))))
}

/// Zeros and other bytes that are no marker have no time.
fn is_marker(slot: &Slot) -> bool {
    Marker::from_bytes(*slot).age().is_some()
}

fn header(bytes: u64) -> [u8; 16] {
    let checksum = xxh3_64(&bytes.to_le_bytes()).to_le_bytes();
    std::array::from_fn(|at| if at < 8 { MAGIC[at] } else { checksum[at - 8] })
}

impl Markers {
    /// `None` if the table is missing or damaged.
    pub(super) fn open(root: &Root, max_bytes: u64) -> io::Result<Option<Self>> {
        let Some(named) = NamedFile::open(root, FILE, Access::Write)? else { return Ok(None) };
        let (bytes, mut found) = (named.file.metadata()?.len(), [0; 16]);
        read_at(&named.file, &mut found, 0)?;
        if bytes < SMALLEST || found != header(bytes) {
            return Ok(None);
        }
        Ok(Some(Self { named, bytes, pins: Pins::open(root, max_bytes)? }))
    }

    /// Puts an empty table in the place of the present one, which ends all values.
    pub(super) fn replace(root: &Root, max_bytes: u64, _: &Locked<'_>) -> io::Result<()> {
        let bytes = bytes_for(max_bytes).min(1 << longest_file().max(SMALLEST).ilog2());
        let paths = ["markers.new", FILE, pins::FILE].map(|name| root.path.join(name));
        paths.iter().try_for_each(|path| remove(path))?;
        let [unfinished, table, _] = paths;
        let file = root.create_file(&unfinished, Access::Write)?;
        write_at(&file, &header(bytes), 0)?;
        set_length(&file, bytes)?;
        fs::rename(unfinished, table)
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
        let place = self.place(name, Names::number_of_concealed(name));
        Ok(self.slot(&place)?.map(|slot| self.marker(&place, slot)))
    }

    /// Whether the name has a marker, and a pin if it needs one.
    pub(super) fn is_created(&self, name: &str) -> io::Result<bool> {
        let place = self.place(name, None);
        Ok(self.slot(&place)?.is_some_and(|slot| place.id.is_none() || self.pinned(&place, slot).is_some()))
    }

    /// Gives a name the marker and the pin that it lacks.
    pub(super) fn create(&self, name: &str, _: &Locked<'_>) -> io::Result<()> {
        let place = self.place(name, None);
        let found = self.bytes_at(&place)?;
        let slot = if is_marker(&found) { found } else { self.fill(&place, found)? };
        let mut bucket = self.pins.bucket(place.offset, slot);
        if let Some(id) = place.id.filter(|id| bucket.pinned(*id).is_none()) {
            bucket.pin(id);
            bucket.write();
        }
        Ok(())
    }

    /// An invalidation may have come since the slot was found empty. The bytes that are not written show
    /// that, and the marker must then tell of a change.
    fn fill(&self, place: &Place, empty: Slot) -> io::Result<Slot> {
        write_at(&self.named.file, &Marker::created().as_bytes()[..CREATED], place.offset)?;
        let slot = self.bytes_at(place)?;
        if slot[CREATED..] == empty[CREATED..] { Ok(slot) } else { self.overwrite(place) }
    }

    /// Invalidates a name. It needs the lock only to spare other names, and does without if that takes long.
    pub(super) fn change(&self, name: &str, lock: &FolderLock) -> io::Result<()> {
        let place = self.place(name, None);
        let is_shared = |slot| self.pins.bucket(place.offset, slot).has_others_than(&place.ids());
        if place.id.is_some()
            && self.slot(&place)?.is_some_and(is_shared)
            && let Some(locked) = lock.lock_soon()
            && let Some(slot) = self.slot(&place)?
            && let Some((_, bucket)) = self.advance(&place, slot, &locked)?
        {
            bucket.write();
            return Ok(());
        }
        self.overwrite(&place).map(drop)
    }

    /// Changes a marker if it is `expected`, and returns the new one. After `None`, call
    /// [`change`](Self::change).
    pub(super) fn change_from(
        &self,
        name: &str,
        expected: Marker,
        locked: &Locked<'_>,
    ) -> io::Result<Option<Marker>> {
        let place = self.place(name, None);
        let Some(slot) = self.slot(&place)?.filter(|slot| self.marker(&place, *slot) == expected) else {
            return Ok(None);
        };
        Ok(self.advance(&place, slot, locked)?.map(|(new, mut bucket)| {
            if let Some(id) = place.id {
                bucket.pin(id);
            }
            bucket.write();
            place.marker(new)
        }))
    }

    /// Invalidates a name whose slot cannot be written. No value depends on a missing marker.
    pub(super) fn erase(&self, name: &str) -> io::Result<()> {
        let place = self.place(name, None);
        self.slot(&place)?.map_or(Ok(()), |_| erase(&self.named.file, place.offset, SLOT))
    }

    /// Gives a slot its next state, and returns that with the pins of the other names. `None` if the lock has
    /// not excluded all others: the slot must then be overwritten.
    ///
    /// A writer without the lock may come between the read and the write. So only the head is written: if
    /// that writer has replaced the rest, the slot does not hold the returned state.
    fn advance(
        &self,
        place: &Place,
        slot: Slot,
        locked: &Locked<'_>,
    ) -> io::Result<Option<(Slot, Bucket<'_>)>> {
        let (mut new, random) = (slot, *Marker::changed().as_bytes());
        let count_of = |slot: &Slot| u32::from_le_bytes(std::array::from_fn(|at| slot[8 + at]));
        let count = count_of(&slot).wrapping_add(1 + count_of(&random) % LONGEST_STEP);
        new[..8].copy_from_slice(&random[..8]);
        new[8..HEAD].copy_from_slice(&count.to_le_bytes());
        let mut bucket = self.pins.bucket(place.offset, slot);
        bucket.follow(new, &place.ids());
        write_at(&self.named.file, &new[..HEAD], place.offset)?;
        Ok(locked.is_in_place().then_some((new, bucket)))
    }

    /// Ends the markers of all names of the slot.
    fn overwrite(&self, place: &Place) -> io::Result<Slot> {
        let new = *Marker::changed().as_bytes();
        write_at(&self.named.file, &new, place.offset).map(|()| new)
    }

    fn bytes_at(&self, place: &Place) -> io::Result<Slot> {
        let mut slot = [0; 16];
        read_at(&self.named.file, &mut slot, place.offset).map(|_| slot)
    }

    fn slot(&self, place: &Place) -> io::Result<Option<Slot>> {
        Ok(Some(self.bytes_at(place)?).filter(is_marker))
    }

    fn pinned(&self, place: &Place, slot: Slot) -> Option<Slot> {
        place.id.and_then(|id| self.pins.bucket(place.offset, slot).pinned(id))
    }

    fn marker(&self, place: &Place, slot: Slot) -> Marker {
        // A slot that was never changed has no earlier state, so most hits read no pin.
        let earlier = Marker::from_bytes(slot).is_change().then(|| self.pinned(place, slot));
        place.marker(earlier.flatten().unwrap_or(slot))
    }

    /// The pin of a secret name tells no more than its [`concealed`] one, and is found by both.
    fn place(&self, name: &str, concealed: Option<u32>) -> Place {
        let hash = concealed.map_or_else(|| xxh3_128(name.as_bytes()), u128::from);
        let id = id_of(if Names::function_of_secret(name).is_some() { number_of(hash).into() } else { hash });
        Place {
            offset: self.offset(name, hash),
            hash,
            id: (Names::letter_of(name) != Some('e')).then_some(id),
        }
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
