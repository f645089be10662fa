//! [`AccessLog`]: a sample of the accesses to a cache, to simulate other cache sizes.
//!
//! Hits of sampled keys write here, so it takes no lock: each thread writes to its own ring. The simulation
//! reads the rings a few times per second and is told how many accesses were overwritten before.

use std::array;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::base::sync::PlainMutex;
use crate::event::thread_number;

/// Accesses that a thread can record between two readings.
const RING: usize = 2048;

/// One access: which key, and the weight of its entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Access {
    /// Identifies the key: 48 bits of its hash.
    pub(crate) key: u64,
    /// `None` after a miss.
    pub(crate) weight: Option<u32>,
}

#[derive(Debug)]
#[repr(align(128))]
struct Ring {
    /// The number of accesses so far.
    written: AtomicU64,
    slots: [AtomicU64; RING],
}

impl Default for Ring {
    fn default() -> Self {
        Self { written: AtomicU64::new(0), slots: array::from_fn(|_| AtomicU64::new(0)) }
    }
}

/// The sampled accesses of one cache.
#[derive(Debug)]
pub(crate) struct AccessLog {
    /// The first ring is shared by threads without one of their own.
    rings: Box<[Ring]>,
    /// How far each ring was read.
    read: PlainMutex<Vec<u64>>,
}

impl Default for AccessLog {
    fn default() -> Self {
        let threads = crate::base::sync::cores();
        let rings: Box<[Ring]> = (0..=2 * threads).map(|_| Ring::default()).collect();
        Self { read: PlainMutex::new(vec![0; rings.len()]), rings }
    }
}

impl AccessLog {
    /// Records an access.
    pub(crate) fn add(&self, hash: u64, weight: Option<u32>) {
        let number = match thread_number() {
            own if own < self.rings.len() => own,
            _ => 0,
        };
        let ring = &self.rings[number];
        let is_shared = number == 0;
        // Threads that share a ring must reserve their slot before they write it. A reader may then see the
        // older access in that slot, which a sample can bear.
        let at = if is_shared {
            ring.written.fetch_add(1, Ordering::Relaxed)
        } else {
            ring.written.load(Ordering::Relaxed)
        };
        #[allow(clippy::cast_possible_truncation, reason = "the remainder is small")]
        ring.slots[(at % RING as u64) as usize].store(pack(hash, weight), Ordering::Relaxed);
        if !is_shared {
            // Only this thread writes to its ring, so a store is enough. `Release` pairs with the `Acquire`
            // in `take`: a reader that sees the count also sees the slot.
            ring.written.store(at + 1, Ordering::Release);
        }
    }

    /// Calls `each` with the accesses since the last call. Returns how many were overwritten before they
    /// could be read.
    pub(crate) fn take(&self, mut each: impl FnMut(Access)) -> u64 {
        let mut read = self.read.lock();
        let mut lost = 0;
        for (ring, read) in self.rings.iter().zip(read.iter_mut()) {
            let written = ring.written.load(Ordering::Acquire);
            // The ring has only the latest `RING` accesses.
            let first = written.saturating_sub(RING as u64).max(*read);
            lost += first - *read;
            for at in first..written {
                #[allow(clippy::cast_possible_truncation, reason = "the remainder is small")]
                let slot = ring.slots[(at % RING as u64) as usize].load(Ordering::Relaxed);
                each(unpack(slot));
            }
            *read = written;
        }
        lost
    }

    /// Skips everything that was recorded so far.
    pub(crate) fn skip(&self) {
        let mut read = self.read.lock();
        for (ring, read) in self.rings.iter().zip(read.iter_mut()) {
            *read = ring.written.load(Ordering::Acquire);
        }
    }
}

/// Puts the key into the upper 48 bits, and the weight into the lower 16 as a number with 5 bits of exponent
/// and 11 of mantissa. The weight is rounded down by less than 0.1 %, and 0 stands for none.
fn pack(hash: u64, weight: Option<u32>) -> u64 {
    let weight = weight.map_or(0, |weight| {
        let weight = u64::from(weight.max(1));
        let exponent = u64::from(weight.ilog2());
        let mantissa = (weight << 11 >> exponent) - (1 << 11);
        // The smallest weight must differ from no weight, so the mantissa of 1 is raised by the smallest
        // step.
        (exponent << 11 | mantissa).max(1)
    });
    hash >> 16 << 16 | weight
}

fn unpack(packed: u64) -> Access {
    let has_weight = packed & 0xffff != 0;
    let exponent = packed >> 11 & 31;
    let mantissa = packed & 0x7ff;
    let weight = u32::try_from(((1 << 11) + mantissa) << exponent >> 11).unwrap_or(u32::MAX);
    Access { key: packed >> 16, weight: has_weight.then_some(weight) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(log: &AccessLog) -> (Vec<Access>, u64) {
        let mut all = Vec::new();
        let lost = log.take(|access| all.push(access));
        (all, lost)
    }

    #[test]
    fn weights_keep_their_size() {
        for weight in [1, 2, 3, 500, 2047, 4096, 1_000_000, u32::MAX] {
            let unpacked = unpack(pack(u64::MAX, Some(weight)));
            let found = unpacked.weight.expect("it has a weight");
            assert!(found <= weight && f64::from(found) > f64::from(weight) * 0.999, "{weight}: {found}");
            assert_eq!(unpacked.key, u64::MAX >> 16);
        }
        assert_eq!(unpack(pack(7 << 16, None)), Access { key: 7, weight: None });
    }

    #[test]
    fn each_access_is_read_once() {
        let log = AccessLog::default();
        log.add(1 << 16, Some(1));
        log.add(2 << 16, None);
        std::thread::scope(|scope| {
            scope.spawn(|| log.add(3 << 16, None));
        });
        let (mut all, lost) = taken(&log);
        all.sort_by_key(|access| access.key);
        assert_eq!(
            all.iter().map(|access| (access.key, access.weight)).collect::<Vec<_>>(),
            [(1, Some(1)), (2, None), (3, None)]
        );
        assert_eq!((lost, taken(&log)), (0, (Vec::new(), 0)));
    }

    #[test]
    fn overwritten_accesses_are_counted() {
        let log = AccessLog::default();
        (0..RING as u64 + 10).for_each(|n| log.add(n << 16, None));
        let (all, lost) = taken(&log);
        assert_eq!((all.len(), lost, all[0].key), (RING, 10, 10));
        log.add(1, None);
        log.skip();
        assert_eq!(taken(&log).0.len(), 0);
    }
}
