//! The database that an entry belongs to. `engine/databases.rs` has the rules.

use std::num::NonZeroU64;

use xxhash_rust::xxh3::xxh3_64;

/// The two lowest bits of a [`Database`] say what it was made of.
const KIND: u64 = 3;
const ONE_POOL: u64 = 1;
const SEVERAL_POOLS: u64 = 2;

/// A hash of the database and the role behind the pools of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Database(NonZeroU64);

impl Database {
    /// The database of a value that was fetched from the second tier without a pool. No call has it.
    pub(crate) const UNKNOWN: Self = Self(NonZeroU64::MAX);

    pub(crate) fn at(address: &str) -> Self {
        Self::hashed(address.as_bytes(), ONE_POOL)
    }

    /// The database of a call that has a further pool.
    pub(crate) fn and(self, next: Self) -> Self {
        let both = (u128::from(self.0.get()) << 64) | u128::from(next.0.get());
        Self::hashed(&both.to_le_bytes(), SEVERAL_POOLS)
    }

    fn hashed(bytes: &[u8], kind: u64) -> Self {
        Self(NonZeroU64::new((xxh3_64(bytes) & !KIND) | kind).expect("no kind is zero"))
    }

    /// Whether the two are known to differ. A write may take more pools than the read of its entry, which
    /// proves nothing.
    pub(crate) fn differs_from(self, other: Self) -> bool {
        self != other && self.0.get() & KIND == other.0.get() & KIND
    }

    pub(crate) fn is_of_one_pool(self) -> bool {
        self.0.get() & KIND == ONE_POOL
    }

    /// Whether a call may use an entry or a load. One without a database agrees with all.
    #[inline]
    pub(crate) fn agree(of_call: Option<Self>, of_source: impl FnOnce() -> Option<Self>) -> bool {
        of_call.is_none_or(|own| of_source().is_none_or(|other| other == own))
    }
}
