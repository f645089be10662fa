//! The kinds of events, and their origins.

/// The kind of a [`CacheEvent`](crate::CacheEvent).
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as event; }
/// use hydracache::event::CacheEventKind;
///
/// assert!(CacheEventKind::Hit.is_access());
/// assert!(CacheEventKind::Stored.is_mutation());
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CacheEventKind {
    /// A value was stored by a load, a put or a fill.
    Stored,
    /// A read found a valid, fresh value.
    Hit,
    /// A read found no valid, fresh value.
    Miss,
    /// A loader started.
    LoadStarted,
    /// A loader returned a value, even if it was not stored.
    LoadSucceeded,
    /// A loader returned an error.
    LoadFailed,
    /// A read returned a stale value, as its options allow.
    StaleServed,
    /// A value was stored by a background refresh.
    Refreshed,
    /// A key was removed.
    Removed,
    /// An entry expired, because of its time to live or time to idle, or by a call of `expire_key`.
    Expired,
    /// An entry was removed because the cache is full, or it was not admitted to the cache.
    ///
    /// The event is left out if another thread stored the same key again before the eviction could be
    /// reported. The eviction is counted in either case.
    Evicted,
    /// All entries with a tag were invalidated.
    TagInvalidated,
    /// All entries of a namespace were invalidated.
    NamespaceInvalidated,
    /// All entries whose key starts with certain segments were invalidated.
    PrefixInvalidated,
    /// All entries were invalidated.
    Flushed,
}

impl CacheEventKind {
    /// Whether it is an event of a read or a load. A cache publishes these only if it was built with
    /// [`enable_access_events`](crate::LocalBuilder::enable_access_events).
    pub const fn is_access(self) -> bool {
        Kinds::ACCESS.contain(self)
    }

    /// Whether it changes what reads return.
    pub const fn is_mutation(self) -> bool {
        !self.is_access()
    }
}

/// The cause of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CacheEventOrigin {
    /// A call in this process.
    Local,
    /// An invalidation that another node published.
    DistributedBus,
    /// A background refresh.
    Refresh,
    /// The sweeper, which removes expired entries.
    Sweep,
}

/// A set of event kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Kinds(u64);

impl Kinds {
    pub(super) const NONE: Self = Self(0);
    pub(super) const ALL: Self = Self((1 << (CacheEventKind::Flushed as u64 + 1)) - 1);
    pub(super) const ACCESS: Self = Self::NONE
        .with(CacheEventKind::Hit)
        .with(CacheEventKind::Miss)
        .with(CacheEventKind::LoadStarted)
        .with(CacheEventKind::LoadSucceeded)
        .with(CacheEventKind::LoadFailed)
        .with(CacheEventKind::StaleServed);
    pub(super) const MUTATIONS: Self = Self(Self::ALL.0 & !Self::ACCESS.0);

    const fn with(self, kind: CacheEventKind) -> Self {
        Self(self.0 | 1 << kind as u64)
    }

    #[inline]
    pub(super) const fn contain(self, kind: CacheEventKind) -> bool {
        self.0 & 1 << kind as u64 != 0
    }

    pub(super) const fn or(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) const fn and(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    #[inline]
    pub(super) const fn from_bits(bits: u64) -> Self {
        Self(bits)
    }

    pub(super) const fn bits(self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::CacheEventKind::*;
    use super::*;

    #[test]
    fn every_kind_is_either_an_access_or_a_mutation() {
        for kind in [Hit, Miss, LoadStarted, LoadSucceeded, LoadFailed, StaleServed] {
            assert!(kind.is_access() && !kind.is_mutation(), "{kind:?}");
        }
        for kind in [
            Stored,
            Refreshed,
            Removed,
            Expired,
            Evicted,
            TagInvalidated,
            NamespaceInvalidated,
            PrefixInvalidated,
            Flushed,
        ] {
            assert!(kind.is_mutation() && !kind.is_access(), "{kind:?}");
        }
        assert_eq!(Kinds::ALL, Kinds::ACCESS.or(Kinds::MUTATIONS));
        assert_eq!(Kinds::ALL.bits().count_ones(), 15);
    }
}
