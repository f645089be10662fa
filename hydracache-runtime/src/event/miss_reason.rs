//! Why reads find no usable value.

use std::sync::atomic::{AtomicU64, Ordering};

/// Why a read found no usable value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MissReason {
    /// The key was not requested before, or so long ago that the cache no longer knows of it.
    First,
    /// The time to live or the time to idle expired.
    Expired,
    /// The entry was evicted because the cache was full.
    Evicted,
    /// The key, one of its tags or its namespace was invalidated, or the cache was flushed.
    Invalidated,
    /// The value was invalidated while it was loaded, so it was not stored.
    Overtaken,
    /// The call did not use the cached value: it asked for a new one, the cache was switched off for it, or
    /// the node had no lease of its cluster.
    Bypassed,
    /// The result of the last load was not stored: it was too large, or the options exclude it, such as
    /// `skip_none`.
    NotStored,
    /// The last load failed.
    Error,
    /// A running write hid the entry.
    Hidden,
}

impl MissReason {
    pub(crate) const ALL: [Self; 9] = [
        Self::First,
        Self::Expired,
        Self::Evicted,
        Self::Invalidated,
        Self::Overtaken,
        Self::Bypassed,
        Self::NotStored,
        Self::Error,
        Self::Hidden,
    ];

    /// The name in metrics and in JSON.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::First => "first",
            Self::Expired => "expired",
            Self::Evicted => "evicted",
            Self::Invalidated => "invalidated",
            Self::Overtaken => "overtaken",
            Self::Bypassed => "bypassed",
            Self::NotStored => "not_stored",
            Self::Error => "error",
            Self::Hidden => "hidden",
        }
    }

    /// Whether the reason is the outcome of the last load. It then applies even if the store still holds an
    /// older entry.
    pub(crate) fn is_outcome_of_a_load(self) -> bool {
        matches!(self, Self::Overtaken | Self::NotStored | Self::Error)
    }
}

impl serde::Serialize for MissReason {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

/// The number of misses for each reason.
#[derive(Debug, Default)]
pub(crate) struct Misses([AtomicU64; MissReason::ALL.len()]);

impl Misses {
    pub(crate) fn add(&self, reason: MissReason) {
        self.0[reason as usize].fetch_add(1, Ordering::Relaxed);
    }

    /// The counts, in the order of [`MissReason::ALL`].
    pub(crate) fn counts(&self) -> [u64; MissReason::ALL.len()] {
        self.0.each_ref().map(|count| count.load(Ordering::Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_contains_each_reason_at_its_own_index() {
        let misses = Misses::default();
        for (at, reason) in MissReason::ALL.into_iter().enumerate() {
            assert_eq!(reason as usize, at);
            (0..=at).for_each(|_| misses.add(reason));
        }
        assert_eq!(misses.counts(), [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    }
}
