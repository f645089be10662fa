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
    /// The id of its pin. `None` for an epoch, which needs no pin because no stored value has it.
    id: Option<Id>,
}

impl Place {
    /// The ids that its pin may have. Another program may take the name for a secret, or not.
    fn ids(&self) -> [Id; 2] {
        [self.hash, number_of(self.hash).into()].map(id_of)
    }

    /// Mixes in the hash, so that the names of one slot have different markers.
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

/// For a name that may contain a secret: another name that tells only its slot, and the marker as it is read
/// under that name. `None` for other names.
pub(super) fn concealed(name: &str, marker: Marker) -> Option<(String, Marker)> {
    let hash = xxh3_128(name.as_bytes());
    let number = number_of(hash);
    // Mixing is an exclusive or. So this takes the hash out of the marker, and puts the number in.
    Some((Names::concealed(name, number)?, marker.mixed_with(hash ^ u128::from(number))))
}

/// Whether a slot holds a marker. Each marker has a time, which zeros and damaged bytes lack.
fn is_marker(slot: &Slot) -> bool {
    Marker::from_bytes(*slot).age().is_some()
}

/// The state of a slot after a change that keeps pins: the time of the change, a higher count, and the same
/// last bytes.
fn next_state(slot: Slot) -> Slot {
    let changed = *Marker::changed().as_bytes();
    // In a new marker, the bytes of the count are random.
    let step = 1 + count_of(&changed) % LONGEST_STEP;
    let count = count_of(&slot).wrapping_add(step);
    let mut next = slot;
    next[..8].copy_from_slice(&changed[..8]);
    next[8..HEAD].copy_from_slice(&count.to_le_bytes());
    next
}

fn count_of(slot: &Slot) -> u32 {
    u32::from_le_bytes(std::array::from_fn(|at| slot[8 + at]))
}

/// The first slot of a table of this length.
fn header(bytes: u64) -> [u8; 16] {
    let checksum = xxh3_64(&bytes.to_le_bytes()).to_le_bytes();
    std::array::from_fn(|at| if at < 8 { MAGIC[at] } else { checksum[at - 8] })
}

impl Markers {
    /// `None` if the table is missing or damaged.
    pub(super) fn open(root: &Root, max_bytes: u64) -> io::Result<Option<Self>> {
        let Some(named) = NamedFile::open(root, FILE, Access::Write)? else { return Ok(None) };
        let bytes = named.file.metadata()?.len();
        let mut found = [0; 16];
        read_at(&named.file, &mut found, 0)?;
        if bytes < SMALLEST || found != header(bytes) {
            return Ok(None);
        }
        Ok(Some(Self { named, bytes, pins: Pins::open(root, max_bytes)? }))
    }

    /// Puts an empty table in the place of the present one, which ends all values.
    pub(super) fn replace(root: &Root, max_bytes: u64, _: &Locked<'_>) -> io::Result<()> {
        // The length is a power of two, also under a low `ulimit -f`.
        let bytes = bytes_for(max_bytes).min(1 << longest_file().max(SMALLEST).ilog2());
        let paths = ["markers.new", FILE, pins::FILE].map(|name| root.path.join(name));
        paths.iter().try_for_each(|path| remove(path))?;
        let [unfinished, table, _] = paths;
        // The table gets its name only when it is complete, because readers open it without the lock.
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
        let Some(slot) = self.slot(&place)? else { return Ok(false) };
        let needs_pin = place.id.is_some();
        Ok(!needs_pin || self.pinned(&place, slot).is_some())
    }

    /// Gives a name the marker and the pin that it lacks.
    pub(super) fn create(&self, name: &str, _: &Locked<'_>) -> io::Result<()> {
        let place = self.place(name, None);
        let found = self.bytes_at(&place)?;
        let slot = if is_marker(&found) { found } else { self.fill(&place, found)? };
        let mut bucket = self.pins.bucket(place.offset, slot);
        if let Some(id) = place.id
            && bucket.pinned(id).is_none()
        {
            bucket.pin(id);
            bucket.write();
        }
        Ok(())
    }

    /// Creates a marker in a slot that was found `empty`, and returns what the slot holds then.
    ///
    /// Invalidations need no lock, so one may have come since. The last bytes of the slot show that, because
    /// they are not written here. The marker must then tell of a change, and is overwritten.
    fn fill(&self, place: &Place, empty: Slot) -> io::Result<Slot> {
        write_at(&self.named.file, &Marker::created().as_bytes()[..CREATED], place.offset)?;
        let slot = self.bytes_at(place)?;
        if slot[CREATED..] == empty[CREATED..] { Ok(slot) } else { self.overwrite(place) }
    }

    /// Invalidates a name. It needs the lock only to spare other names, and does without if that takes long.
    pub(super) fn change(&self, name: &str, lock: &FolderLock) -> io::Result<()> {
        let place = self.place(name, None);
        let has_other_pins = place.id.is_some()
            && self
                .slot(&place)?
                .is_some_and(|slot| self.pins.bucket(place.offset, slot).has_others_than(&place.ids()));
        // The slot is read again under the lock, because it may have changed during the wait.
        if has_other_pins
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
        let Some(slot) = self.slot(&place)? else { return Ok(None) };
        if self.marker(&place, slot) != expected {
            return Ok(None);
        }
        let Some((new, mut bucket)) = self.advance(&place, slot, locked)? else { return Ok(None) };
        // The caller stores a value with the new marker, which must outlast the changes of other names.
        if let Some(id) = place.id {
            bucket.pin(id);
        }
        bucket.write();
        Ok(Some(place.marker(new)))
    }

    /// Invalidates a name whose slot cannot be written. No value depends on a missing marker.
    pub(super) fn erase(&self, name: &str) -> io::Result<()> {
        let place = self.place(name, None);
        match self.slot(&place)? {
            Some(_) => erase(&self.named.file, place.offset, SLOT),
            None => Ok(()),
        }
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
        let new = next_state(slot);
        let mut bucket = self.pins.bucket(place.offset, slot);
        bucket.follow(new, &place.ids());
        write_at(&self.named.file, &new[..HEAD], place.offset)?;
        // The lock is checked after the write, because its file may be deleted at any moment before.
        Ok(if locked.is_in_place() { Some((new, bucket)) } else { None })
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

    /// What a slot holds. `None` if that is no marker.
    fn slot(&self, place: &Place) -> io::Result<Option<Slot>> {
        let slot = self.bytes_at(place)?;
        Ok(if is_marker(&slot) { Some(slot) } else { None })
    }

    fn pinned(&self, place: &Place, slot: Slot) -> Option<Slot> {
        place.id.and_then(|id| self.pins.bucket(place.offset, slot).pinned(id))
    }

    /// The marker of a name whose slot holds `slot`: the state that its pin has kept, or else the present
    /// one.
    fn marker(&self, place: &Place, slot: Slot) -> Marker {
        // A slot that was never changed has no earlier state, so most hits read no pin.
        let earlier = if Marker::from_bytes(slot).is_change() { self.pinned(place, slot) } else { None };
        place.marker(earlier.unwrap_or(slot))
    }

    /// Finds the slot and the pin of a name. A [`concealed`] name uses its number instead of a hash.
    fn place(&self, name: &str, concealed: Option<u32>) -> Place {
        let hash = concealed.map_or_else(|| xxh3_128(name.as_bytes()), u128::from);
        // The pin of a secret name must tell no more than its concealed name, and both must find it.
        let is_secret = Names::function_of_secret(name).is_some();
        let id = id_of(if is_secret { number_of(hash).into() } else { hash });
        let is_epoch = Names::letter_of(name) == Some('e');
        Place { offset: self.offset(name, hash), hash, id: if is_epoch { None } else { Some(id) } }
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        self.named.file.sync_data()
    }

    /// Where the slot of a name is, in the region of its kind. The offset depends on the name alone, because
    /// programs with other functions must find the same slot.
    fn offset(&self, name: &str, hash: u128) -> u64 {
        let sixteenth = self.bytes / SLOT / 16;
        // The regions are for whole caches, epochs, namespaces, tags and keys. Slot 0 is the header.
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
