//! Key versions. They tell all thread-local caches that a key was written.
//!
//! Many keys share a version. So a write also drops some other thread-local entries, which are then reread
//! from the store.
//!
//! # Before and after
//!
//! A write bumps the version **before and after** it changes the store. A reader takes a snapshot of it
//! before the store lookup. Both halves are necessary:
//!
//! - Without the one before, a thread could read the new value and tell another one, which would still answer
//!   with the old value.
//! - Without the one after, a reader could see the new version and still read the old value.
//!
//! An odd version means that a write is in progress.

use super::VersionSnapshot;
use super::slot::INDEX_BITS;
use crate::fault_injection::{PlantedBug, planted};
use crate::key::KeyRef;
use crate::sync::{AtomicU64, Ordering, shards};

/// The number of versions. A multiple of the shards of the flight table, so that keys with the same version
/// have the same lock: otherwise two writes could be in progress, and the version would be even.
const VERSIONS: usize = shards(1 << INDEX_BITS);

#[derive(Debug)]
pub(crate) struct KeyVersions(Box<[AtomicU64; VERSIONS]>);

/// A write in progress.
#[derive(Debug)]
#[must_use = "dropping it ends the write"]
pub(crate) struct Changing<'a>(&'a AtomicU64);

impl KeyVersions {
    pub(crate) fn new() -> Self {
        let versions: Box<[AtomicU64]> = (0..VERSIONS).map(|_| AtomicU64::new(0)).collect();
        Self(versions.try_into().expect("there are as many as the type says"))
    }

    /// The current version of the keys at this index.
    ///
    /// `Acquire`: a reader that sees the version from after a write also sees the write.
    #[inline]
    pub(super) fn load(&self, index: u16) -> u64 {
        self.0[usize::from(index) % VERSIONS].load(Ordering::Acquire)
    }

    #[inline]
    pub(crate) fn snapshot(&self, key: KeyRef<'_>) -> VersionSnapshot {
        let index = index_of(key);
        VersionSnapshot { index, version: self.load(index) }
    }

    /// Begins a write of `key`. It lasts until the guard is dropped, even by a panic.
    pub(crate) fn changing(&self, key: KeyRef<'_>) -> Changing<'_> {
        let version = &self.0[usize::from(index_of(key)) % VERSIONS];
        let by = steps(PlantedBug::VersionBumpedOnlyAfter, PlantedBug::VersionBumpedOnlyBefore);
        version.fetch_add(by, Ordering::AcqRel);
        Changing(version)
    }

    #[inline]
    pub(crate) fn is_unchanged(&self, snapshot: VersionSnapshot) -> bool {
        self.load(snapshot.index) == snapshot.version
    }

    /// Bumps the version of a key without a write. It needs no lock.
    pub(crate) fn change(&self, key: KeyRef<'_>) {
        self.0[usize::from(index_of(key)) % VERSIONS].fetch_add(2, Ordering::AcqRel);
    }

    /// Bumps all versions. No write is in progress afterwards that was not before.
    pub(crate) fn change_all(&self) {
        for version in self.0.iter() {
            version.fetch_add(2, Ordering::AcqRel);
        }
    }
}

impl Drop for Changing<'_> {
    fn drop(&mut self) {
        let by = steps(PlantedBug::VersionBumpedOnlyBefore, PlantedBug::VersionBumpedOnlyAfter);
        self.0.fetch_add(by, Ordering::AcqRel);
    }
}

/// What each half of a write adds to the version: 1. Planted bugs leave out one half, and the other
/// one makes up for it, so that the version is still even between writes.
fn steps(without_this: PlantedBug, without_the_other: PlantedBug) -> u64 {
    match (planted(without_this), planted(without_the_other)) {
        (false, false) => 1,
        (true, _) => 0,
        (false, true) => 2,
    }
}

/// The lock of a key is chosen by the same bits of its hash, see `Flights::shard`.
#[inline]
#[allow(clippy::cast_possible_truncation, reason = "the remainder is below 1,024")]
fn index_of(key: KeyRef<'_>) -> u16 {
    ((key.hash() >> 32) as usize % VERSIONS) as u16
}

impl VersionSnapshot {
    /// Whether no write was in progress.
    #[inline]
    pub(super) fn is_settled(self) -> bool {
        self.version.is_multiple_of(2)
    }
}
