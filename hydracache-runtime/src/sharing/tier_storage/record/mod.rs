//! The bytes under the name of a value: the value with its markers, or the load lock of a process that is
//! loading it.
//!
//! Both begin with a [`Token`], a letter and a random number. It names this record among all that the name
//! ever had, so a process can replace exactly the record that it has seen.
//!
//! A value continues with its [`History`], its markers and its payload. Numbers are little-endian, and a list
//! begins with its length in 16 bits.
//!
//! Large payloads are compressed with LZ4. It is faster than a network, also for data that does not become
//! much smaller.

use std::time::Duration;

use bytes::Bytes;
use lz4_flex::block::{compress_prepend_size, decompress, uncompressed_size};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use crate::key::Definition;
use crate::lease::Marker;

/// The length of a token.
const TOKEN: usize = 17;

const LOCK: u8 = b'L';
const CHECKPOINT: u8 = b'P';
/// A load lock that is not renewed itself, see [`LoadLock::heartbeat`].
const LOCK_WITH_HEARTBEAT: u8 = b'H';

// Format 4.
const ENTRY: u8 = b'E';
const ENTRY_COMPRESSED: u8 = b'F';

// Formats 1 to 3 are only read. They lack the `History`. Format 3 has more tags than an entry may have.
const VALUE_2: u8 = b'W';
const COMPRESSED_2: u8 = b'Y';
const VALUE_3: u8 = b'T';
const COMPRESSED_3: u8 = b'U';
const VALUE_1: u8 = b'V';
const COMPRESSED_1: u8 = b'Z';

/// The unique prefix of a record. Empty if there is no record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Token(Bytes);

impl Token {
    /// Stands for a name without a record.
    pub(crate) const ABSENT: Self = Self(Bytes::new());

    /// The token of what is stored. Bytes that are no record have one as well.
    pub(crate) fn of(stored: &Bytes) -> Self {
        Self(stored.slice(..stored.len().min(TOKEN)))
    }

    /// The token of what a read has found.
    pub(crate) fn of_present(present: Option<&(Bytes, Duration)>) -> Self {
        present.map_or(Self::ABSENT, |(stored, _)| Self::of(stored))
    }

    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// A short form that keeps no record in memory.
    pub(crate) fn id(&self) -> u64 {
        xxh3_64(&self.0)
    }
}

/// What is stored under the name of a value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Record {
    Value(Value),
    Lock(LoadLock),
}

/// A value and the markers that it depends on, with their names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Value {
    /// `None` in a record of an earlier release.
    pub(crate) history: Option<History>,
    pub(crate) markers: Vec<(String, Marker)>,
    pub(crate) payload: Bytes,
}

/// When a value was loaded, and by which code.
///
/// It has no time of day. The age of the value is `kept_for` minus the time that the tier has left for it, so
/// the clocks of the processes need not agree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct History {
    /// From the start of the load until the value expires, in nanoseconds.
    pub(crate) fresh_for: u64,
    /// From the start of the load until the tier removes the value, in nanoseconds.
    pub(crate) kept_for: u64,
    /// The id of another body of the same function, whose record this one has replaced; 0 for none.
    pub(crate) replaced_body: u64,
    /// The definition of its own function, and of each function that its loader has called, at any depth.
    pub(crate) definitions: Vec<Definition>,
}

/// Says that a process is loading the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LoadLock {
    /// A hash of the markers before the load. If they have changed since, nobody needs to wait for this load.
    digest: u64,
    /// Names the one load lock that its holder renews for all keys of its bulk loads.
    pub(crate) heartbeat: Option<u64>,
}

impl Record {
    /// Whether a record that begins like this is a load lock.
    #[cfg(feature = "disk")]
    pub(crate) fn is_lock(beginning: &[u8]) -> bool {
        matches!(beginning, [LOCK | LOCK_WITH_HEARTBEAT, ..])
    }

    /// The first markers of a value, as far as its `beginning` has them. Any other record has none.
    pub(crate) fn first_markers(beginning: &Bytes) -> impl Iterator<Item = (String, Marker)> + use<> {
        let mut rest = beginning.slice(TOKEN.min(beginning.len())..);
        let count = match beginning.first().copied() {
            Some(ENTRY | ENTRY_COMPRESSED) => History::take(&mut rest).and_then(|_| take_number(&mut rest)),
            Some(VALUE_1 | VALUE_2 | VALUE_3 | COMPRESSED_1 | COMPRESSED_2 | COMPRESSED_3) => {
                take_number(&mut rest)
            }
            _ => None,
        };
        (0..count.unwrap_or(0)).map_while(move |_| take_marker(&mut rest))
    }

    /// Reads a record. `None` if the bytes are damaged, or in a format that this release does not know.
    pub(crate) fn read(stored: &Bytes) -> Option<Self> {
        let letter = *stored.first()?;
        let rest = &mut stored.slice(TOKEN.min(stored.len())..);
        let history = match letter {
            LOCK | LOCK_WITH_HEARTBEAT => {
                let digest = take_word(rest)?;
                let heartbeat = if letter == LOCK { None } else { Some(take_word(rest)?) };
                return if rest.is_empty() { Some(Self::Lock(LoadLock { digest, heartbeat })) } else { None };
            }
            ENTRY | ENTRY_COMPRESSED => Some(History::take(rest)?),
            VALUE_1 | VALUE_2 | VALUE_3 | COMPRESSED_1 | COMPRESSED_2 | COMPRESSED_3 => None,
            _ => return None,
        };
        let markers = take_list(rest, take_marker)?;
        let is_compressed = matches!(letter, ENTRY_COMPRESSED | COMPRESSED_1 | COMPRESSED_2 | COMPRESSED_3);
        let payload = if is_compressed { decompressed(rest)? } else { rest.clone() };
        Some(Self::Value(Value { history, markers, payload }))
    }
}

impl History {
    fn take(from: &mut Bytes) -> Option<Self> {
        Some(Self {
            fresh_for: take_word(from)?,
            kept_for: take_word(from)?,
            replaced_body: take_word(from)?,
            definitions: take_list(from, |from| {
                Some(Definition { function: take_word(from)?, id: take_word(from)? })
            })?,
        })
    }

    /// A new record of a value. A payload of at least `compress_from` bytes is compressed, if that saves an
    /// eighth of it.
    pub(crate) fn write(&self, markers: &[(String, Marker)], payload: &[u8], compress_from: usize) -> Bytes {
        let compressed = compressed(payload, compress_from);
        let (letter, payload) = match &compressed {
            Some(compressed) => (ENTRY_COMPRESSED, &compressed[..]),
            None => (ENTRY, payload),
        };
        // A marker takes 18 bytes besides its name. The three words and the lengths of both lists take 28.
        let names: usize = markers.iter().map(|(name, _)| name.len() + 18).sum();
        let mut out = begin(letter, 28 + 16 * self.definitions.len() + names + payload.len());
        put_words(&mut out, &[self.fresh_for, self.kept_for, self.replaced_body]);
        put_number(&mut out, self.definitions.len());
        self.definitions.iter().for_each(|one| put_words(&mut out, &[one.function, one.id]));
        put_number(&mut out, markers.len());
        for (name, marker) in markers {
            put_number(&mut out, name.len());
            out.extend_from_slice(name.as_bytes());
            out.extend_from_slice(marker.as_bytes());
        }
        out.extend_from_slice(payload);
        out.into()
    }
}

/// `None` if the payload is shorter than `compress_from`, or if compression saves less than an eighth.
fn compressed(payload: &[u8], compress_from: usize) -> Option<Vec<u8>> {
    let length = payload.len();
    if length < compress_from {
        return None;
    }
    let compressed = compress_prepend_size(payload);
    if compressed.len() <= length - length / 8 { Some(compressed) } else { None }
}

fn decompressed(payload: &[u8]) -> Option<Bytes> {
    let (length, compressed) = uncompressed_size(payload).ok()?;
    // LZ4 makes nothing smaller than a 255th. Without this check, a damaged length could reserve gigabytes.
    if length / 255 > compressed.len() {
        return None;
    }
    decompress(compressed, length).ok().map(Bytes::from)
}

/// Removes the first bytes, and returns them. `None` if there are too few.
fn take(from: &mut Bytes, length: usize) -> Option<Bytes> {
    if length <= from.len() { Some(from.split_to(length)) } else { None }
}

/// Takes a marker with its name.
fn take_marker(from: &mut Bytes) -> Option<(String, Marker)> {
    let length = take_number(from)?;
    let name = String::from_utf8(take(from, length)?.to_vec()).ok()?;
    let marker = Marker::from_bytes(take(from, 16)?[..].try_into().ok()?);
    Some((name, marker))
}

/// Takes a length, which has 16 bits.
fn take_number(from: &mut Bytes) -> Option<usize> {
    Some(usize::from(u16::from_le_bytes(take(from, 2)?[..].try_into().ok()?)))
}

fn take_word(from: &mut Bytes) -> Option<u64> {
    Some(u64::from_le_bytes(take(from, 8)?[..].try_into().ok()?))
}

fn take_list<T>(from: &mut Bytes, element: impl Fn(&mut Bytes) -> Option<T>) -> Option<Vec<T>> {
    (0..take_number(from)?).map(|_| element(from)).collect()
}

fn put_number(out: &mut Vec<u8>, number: usize) {
    let number = u16::try_from(number).expect("dependencies are limited, and names are short");
    out.extend_from_slice(&number.to_le_bytes());
}

fn put_words(out: &mut Vec<u8>, words: &[u64]) {
    out.extend(words.iter().flat_map(|word| word.to_le_bytes()));
}

/// Begins a record with a new token, and reserves room for `capacity` more bytes.
fn begin(letter: u8, capacity: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(TOKEN + capacity);
    out.push(letter);
    out.extend_from_slice(Marker::random().as_bytes());
    out
}

impl LoadLock {
    /// The lock of a load that begins with these markers.
    pub(crate) fn new(markers: &[Option<Marker>]) -> Self {
        let mut hash = Xxh3::new();
        markers.iter().flatten().for_each(|marker| hash.update(marker.as_bytes()));
        Self { digest: hash.digest(), heartbeat: None }
    }

    /// Whether its load has begun with these markers.
    pub(crate) fn has(self, markers: &[Option<Marker>]) -> bool {
        self.digest == Self::new(markers).digest
    }

    /// A new record of the load lock.
    pub(crate) fn write(self) -> Bytes {
        let mut out = begin(if self.heartbeat.is_some() { LOCK_WITH_HEARTBEAT } else { LOCK }, 16);
        put_words(&mut out, &[self.digest]);
        put_words(&mut out, self.heartbeat.as_slice());
        out.into()
    }
}

/// The fingerprints of the stored types; the oldest first.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Types {
    by_group: Vec<(u8, u64)>,
    /// Also has the builds, each with [`Types::BUILD`] and its last hour in place of a family. The marks of
    /// queries are here too, with [`Types::QUERY`]. That is where 0.2.0 reads and writes both.
    by_family: Vec<(u64, u64)>,
}

impl Types {
    const LETTER: u8 = b'L';
    const MOST: usize = 2_048;
    const BUILD: u64 = 0x4255_494C << 32;
    /// Each build costs the erasure of a key one more command.
    const MOST_BUILDS: usize = 16;
    const QUERY: u64 = 0x5155_4552 << 32;
    /// So does each query of its group. A program that puts values into its SQL has any number of them.
    pub(crate) const MOST_QUERIES: usize = 512;

    /// Empty if the bytes are no such record.
    pub(crate) fn read(stored: &Bytes) -> Self {
        let rest = &mut stored.slice(TOKEN.min(stored.len())..);
        let by_group = take_list(rest, |rest| Some((take(rest, 1)?[0], take_word(rest)?)));
        // The record of an earlier release ends before this list.
        let by_family =
            take_list(rest, |rest| Some((take_word(rest)?, take_word(rest)?))).unwrap_or_default();
        match by_group {
            Some(by_group) if stored.first() == Some(&Self::LETTER) => Self { by_group, by_family },
            _ => Self::default(),
        }
    }

    /// Records a type in a group. Returns whether it was missing there.
    pub(crate) fn add(&mut self, group: u8, fingerprint: u64) -> bool {
        Self::add_to(&mut self.by_group, (group, fingerprint))
    }

    /// Records a type in a family. Returns whether it was missing there.
    pub(crate) fn add_to_family(&mut self, family: u64, fingerprint: u64) -> bool {
        Self::add_to(&mut self.by_family, (family, fingerprint))
    }

    /// Records that a build may have values until the hour `last`, and forgets those that have none `now`.
    /// Returns whether it was not listed for that long.
    pub(crate) fn add_build(&mut self, build: u64, last: u32, now: u32) -> bool {
        if self.builds(last).any(|known| known == build) {
            return false;
        }
        self.by_family.retain(|&(family, known)| {
            Self::last_hour(family).is_none_or(|last| last >= now && known != build)
        });
        Self::add_to(&mut self.by_family, (Self::BUILD | u64::from(last), build))
    }

    /// The newest builds that may have values in this hour.
    pub(crate) fn builds(&self, hour: u32) -> impl Iterator<Item = u64> {
        let all = self.by_family.iter().rev();
        let running =
            all.filter(move |(family, _)| Self::last_hour(*family).is_some_and(|last| last >= hour));
        running.map(|(_, build)| *build).take(Self::MOST_BUILDS)
    }

    /// Records the mark of a query whose results have this group and type. Returns whether it was missing.
    pub(crate) fn add_query(&mut self, group: u8, fingerprint: u64, query: u64) -> bool {
        let is_new = self.add_to_family(Self::family_of_queries(group, fingerprint), query);
        let is_query = |(family, _): &(u64, u64)| family >> 32 == Self::QUERY >> 32;
        let mut excess =
            self.by_family.iter().filter(|one| is_query(one)).count().saturating_sub(Self::MOST_QUERIES);
        self.by_family.retain(|one| {
            let goes = excess > 0 && is_query(one);
            excess -= usize::from(goes);
            !goes
        });
        is_new
    }

    /// The hashes in the marks of the queries with this group and type.
    pub(crate) fn queries(&self, group: u8, fingerprint: u64) -> impl Iterator<Item = u64> {
        self.of_family(Self::family_of_queries(group, fingerprint))
    }

    fn family_of_queries(group: u8, fingerprint: u64) -> u64 {
        Self::QUERY | ((fingerprint >> 32) ^ u64::from(group))
    }

    /// `None` for the number of a real family.
    fn last_hour(family: u64) -> Option<u32> {
        u32::try_from(family ^ Self::BUILD).ok()
    }

    /// Appends what is missing, and returns whether it was. A list that is too long loses its oldest items.
    fn add_to<T: PartialEq>(list: &mut Vec<T>, one: T) -> bool {
        let is_new = !list.contains(&one);
        if is_new {
            list.push(one);
        }
        list.drain(..list.len().saturating_sub(Self::MOST));
        is_new
    }

    /// The fingerprints of a group, the newest first.
    pub(crate) fn of(&self, group: u8) -> impl Iterator<Item = u64> {
        self.by_group
            .iter()
            .rev()
            .filter(move |(known, _)| *known == group)
            .map(|(_, fingerprint)| *fingerprint)
    }

    /// The fingerprints of a family, the newest first.
    pub(crate) fn of_family(&self, family: u64) -> impl Iterator<Item = u64> {
        self.by_family
            .iter()
            .rev()
            .filter(move |(known, _)| *known == family)
            .map(|(_, fingerprint)| *fingerprint)
    }

    pub(crate) fn write(&self) -> Bytes {
        let mut out = begin(Self::LETTER, 4 + 9 * self.by_group.len() + 16 * self.by_family.len());
        put_number(&mut out, self.by_group.len());
        for (group, fingerprint) in &self.by_group {
            out.push(*group);
            put_words(&mut out, &[*fingerprint]);
        }
        put_number(&mut out, self.by_family.len());
        self.by_family.iter().for_each(|(family, fingerprint)| put_words(&mut out, &[*family, *fingerprint]));
        out.into()
    }
}

/// A new record of a checkpoint.
pub(crate) fn write_checkpoint(position: &str) -> Bytes {
    let mut out = begin(CHECKPOINT, position.len());
    out.extend_from_slice(position.as_bytes());
    out.into()
}

/// The position in the record of a checkpoint. `None` if the bytes are no such record.
pub(crate) fn read_checkpoint(stored: &[u8]) -> Option<&str> {
    std::str::from_utf8(stored.strip_prefix(&[CHECKPOINT])?.get(TOKEN - 1..)?).ok()
}

#[cfg(test)]
mod tests;
