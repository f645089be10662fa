//! [`Watch`]: whether anybody watches the reads of a cache. A hit asks with one load.

use super::kind::{CacheEventKind, Kinds};
use crate::base::sync::{AtomicU64, Ordering};

/// The bit that is set while the log wants a line for each read.
const LOGGED: u64 = 1 << 31;

/// What is watched, in one number that is 0 if nothing is.
///
/// The lower half contains the kinds of events that subscribers want, and [`LOGGED`]. The upper half is the
/// sampling threshold: accesses of keys whose hash is below it are recorded. On its own cache line, because
/// its neighbours are written often.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(super) struct Watch(AtomicU64);

/// What is watched at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Watched(u64);

impl Watch {
    /// A relaxed load is sufficient: an operation is seen by every subscriber whose subscription happened
    /// before it.
    #[inline]
    pub(super) fn get(&self) -> Watched {
        Watched(self.0.load(Ordering::Relaxed))
    }

    /// Replaces both halves. The caller holds the lock of the hub, so no update is lost.
    pub(super) fn set(&self, kinds: Kinds, threshold: u32, is_logged: bool) {
        let logged = if is_logged { LOGGED } else { 0 };
        self.0.store(kinds.bits() | logged | u64::from(threshold) << 32, Ordering::Relaxed);
    }
}

impl Watched {
    /// Whether nobody watches anything.
    #[inline]
    pub(crate) fn is_nothing(self) -> bool {
        self.0 == 0
    }

    /// Whether a subscriber wants events of this kind.
    #[inline]
    pub(crate) fn wants(self, kind: CacheEventKind) -> bool {
        Kinds::from_bits(self.0 & u64::from(u32::MAX)).contain(kind)
    }

    /// Whether a subscriber or the log wants reads of this kind.
    #[inline]
    pub(crate) fn wants_read(self, kind: CacheEventKind) -> bool {
        self.wants(kind) || self.is_logged()
    }

    #[inline]
    pub(crate) fn is_logged(self) -> bool {
        self.0 & LOGGED != 0
    }

    /// Whether accesses of a key with this hash are recorded.
    #[inline]
    pub(crate) fn samples(self, hash: u64) -> bool {
        hash >> 32 < self.0 >> 32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_two_halves_are_independent() {
        let watch = Watch::default();
        assert!(watch.get().is_nothing() && !watch.get().samples(0));
        watch.set(Kinds::ALL, 0, false);
        assert!(watch.get().wants(CacheEventKind::Flushed) && !watch.get().samples(0));
        assert!(!watch.get().is_logged());
        watch.set(Kinds::NONE, 5, true);
        assert!(watch.get().wants_read(CacheEventKind::Hit));
        let watched = watch.get();
        assert!(!watched.is_nothing() && !watched.wants(CacheEventKind::Hit));
        assert!(watched.samples((5 << 32) - 1) && !watched.samples(5 << 32));
    }
}
