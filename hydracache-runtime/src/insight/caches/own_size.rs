//! How full a function is that has a size of its own.

use serde::Serialize;

use super::what_if::Capacity;
use crate::engine::Engine;
use crate::memory::Size;
use crate::memory::store::Store as _;

#[derive(Debug, Serialize)]
pub(crate) struct OwnSizeReport {
    /// In the unit of the capacity.
    used: u64,
    /// `None` if it is unlimited.
    #[serde(flatten)]
    capacity: Option<Capacity>,
}

impl OwnSizeReport {
    /// `None` without a size, and before the first call.
    pub(crate) fn of(engine: &Engine, namespace: &str) -> Option<Self> {
        let partition = engine.memory.partitions.of(namespace.into())?;
        let capacity = match partition.size {
            Size::UNLIMITED => None,
            Size::Entries(entries) => Some(Capacity::CapacityEntries(entries)),
            Size::Bytes(bytes) => Some(Capacity::CapacityBytes(bytes)),
        };
        Some(Self { used: partition.store.weight(), capacity })
    }
}
