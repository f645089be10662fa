//! The stores that other crates implement. They need the `eviction` feature.

mod s3_fifo;
mod tiny_lfu;

use std::sync::Arc;

pub(crate) use self::s3_fifo::S3FifoStore;
pub(crate) use self::tiny_lfu::TinyLfuStore;
use super::{AnyStore, Capacity, ClockStore, Eviction};
use crate::base::platform::IN_BROWSER;

#[allow(deprecated, reason = "`TinyLfu` in a browser")]
pub(super) fn store(eviction: Eviction, capacity: Capacity) -> AnyStore {
    match eviction {
        Eviction::S3Fifo => AnyStore::Other(Arc::new(S3FifoStore::new(capacity))),
        // mini-moka reads the clock of `std`.
        Eviction::TinyLfu if !IN_BROWSER => AnyStore::Other(Arc::new(TinyLfuStore::new(capacity))),
        Eviction::TinyLfu | Eviction::Clock => AnyStore::Clock(ClockStore::new(capacity)),
    }
}

/// A hasher that returns the hash which the key already contains.
#[derive(Debug, Clone, Copy, Default)]
struct KeyHash;

impl std::hash::BuildHasher for KeyHash {
    type Hasher = KeyHasher;

    fn build_hasher(&self) -> KeyHasher {
        KeyHasher(0)
    }
}

#[derive(Debug)]
struct KeyHasher(u64);

impl std::hash::Hasher for KeyHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, _: &[u8]) {
        unreachable!("the `Hash` of a key writes a single `u64`")
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }
}
