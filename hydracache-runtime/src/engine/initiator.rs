//! Who has changed a cache, for its events and reports.

use std::panic::Location;

use crate::event::{CacheEventKind, CacheEventOrigin, Parts};

/// Who changed something in the cache.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Initiator<'a> {
    /// A caller in this process.
    Caller,
    /// A caller in this process whose place in the source code is known.
    At(&'static Location<'static>),
    /// A person, by name, through the actuator.
    Person(&'a str),
    /// A background refresh.
    Refresh,
    /// The sweeper.
    Sweep,
    /// Another cache, identified by its node name.
    Node(&'a str),
    /// The bus worker, because messages were lost.
    Bus,
}

impl Initiator<'_> {
    /// The caller of the function that calls this one. Use it in functions with `#[track_caller]`.
    #[track_caller]
    pub(crate) fn here() -> Self {
        Self::At(Location::caller())
    }

    pub(super) fn origin(self) -> CacheEventOrigin {
        match self {
            Self::Caller | Self::At(_) | Self::Person(_) => CacheEventOrigin::Local,
            Self::Refresh => CacheEventOrigin::Refresh,
            Self::Sweep => CacheEventOrigin::Sweep,
            Self::Node(_) | Self::Bus => CacheEventOrigin::DistributedBus,
        }
    }

    pub(super) fn add_publisher(self, parts: Parts) -> Parts {
        match self {
            Self::Node(name) => parts.published_by(name),
            _ => parts,
        }
    }
}

/// A change of the cache, as events describe it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Change<'a> {
    pub(super) kind: CacheEventKind,
    pub(super) by: Initiator<'a>,
}

impl Change<'_> {
    pub(super) const STORED: Self = Self { kind: CacheEventKind::Stored, by: Initiator::Caller };
    pub(super) const REFRESHED: Self = Self { kind: CacheEventKind::Refreshed, by: Initiator::Refresh };
}
