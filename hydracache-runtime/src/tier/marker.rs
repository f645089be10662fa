//! Markers: random numbers that stand for one state of a tag or a key.

use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::time::SystemTime;

use crate::sync::fork::process_id;

/// A random number that stands for one state of a tag, a key or another group of values.
///
/// A value is stored together with its markers, and is valid as long as the tier still holds the same ones.
/// So changing one marker invalidates all its values at once, and losing one costs a load, but never returns
/// a stale value.
///
/// ```
/// use hydracache_runtime::Marker;
///
/// assert_ne!(Marker::random(), Marker::random());
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Marker([u8; 16]);

impl Marker {
    /// A new marker. No other process gets the same one.
    pub fn random() -> Self {
        // `RandomState` is seeded by the operating system for each thread, and differs with each call. But
        // the children of a `fork` inherit it, and a later child can get the id of an earlier one.
        let (random, process) = (RandomState::new(), (process_id(), SystemTime::now()));
        let half = |which: u8| u128::from(random.hash_one((process, which)));
        Self((half(0) << 64 | half(1)).to_le_bytes())
    }

    /// A marker with these bytes.
    pub fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// The bytes of the marker.
    pub fn as_bytes(&self) -> &[u8; 16] {
        &self.0
    }
}

impl fmt::Debug for Marker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Marker({:032x})", u128::from_le_bytes(self.0))
    }
}
