//! Locks, atomics and task handles of the engine, replaceable by those of the model checker [shuttle].
//!
//! With `--cfg hydracache_shuttle` this module exports shuttle's types. shuttle runs one task at a time and
//! chooses at each visible step which task continues. Some types stay those of `std`, on purpose:
//!
//! - Counters, and the lock around their list. No decision depends on them, and each would multiply the
//!   schedules.
//! - Statics. They live longer than one run of a model, and models that run in parallel share them
//!   ([`PlainMutex`], [`StaticU64`]).
//! - `Arc` and `OnceLock`. Their order relative to other steps makes no difference.
//! - Locks of other crates: those inside stores and wait lists. No step that shuttle schedules happens under
//!   one of them. A task stopped there would block all others forever, because all run on one thread.
//!
//! [shuttle]: https://docs.rs/shuttle

pub(crate) mod fork;
#[cfg(hydracache_shuttle)]
pub(crate) mod model;
#[cfg(not(hydracache_shuttle))]
mod park;
pub(crate) mod stack;
pub(crate) mod standby;
mod thread_stack;
pub(crate) mod worker;

pub(crate) use std::sync::Arc;
pub(crate) use std::sync::atomic::Ordering;

#[cfg(hydracache_shuttle)]
use model as steps;

#[cfg(not(hydracache_shuttle))]
mod steps {
    pub(crate) use std::sync::atomic::{AtomicBool, AtomicU64, AtomicU64 as StaticU64};
    pub(crate) use std::thread_local;

    pub(crate) use event_listener::Event;

    pub(crate) use super::PlainMutex as Mutex;
    pub(crate) use crate::base::platform::Handle;
    pub(crate) use crate::base::sync::park::block_on;
}

pub(crate) use steps::{AtomicBool, AtomicU64, Event, Handle, Mutex, StaticU64, block_on, thread_local};

/// Starts a detached thread.
pub(crate) fn start_thread(name: &str, work: impl FnOnce() + Send + 'static) -> std::io::Result<()> {
    std::thread::Builder::new().name(name.into()).spawn(work).map(drop)
}

/// The number of shards of a table: `usual`, or 1 in a model. Which keys share a shard depends on a random
/// hash, and a schedule that depends on it could not be replayed.
pub(crate) const fn shards(usual: usize) -> usize {
    if cfg!(hydracache_shuttle) { 1 } else { usual }
}

/// The number of cores that the process may use.
pub(crate) fn cores() -> u64 {
    static CORES: std::sync::OnceLock<u64> = std::sync::OnceLock::new();
    if cfg!(hydracache_shuttle) {
        // The schedules of a model must not depend on the machine.
        return 4;
    }
    *CORES.get_or_init(|| std::thread::available_parallelism().map_or(1, |cores| cores.get() as u64))
}

/// A mutex without poisoning that the model checker does not control. Use [`Mutex`] unless the lock is static
/// or irrelevant for models.
///
/// A panic cannot leave the guarded data half changed: no user code runs under the lock except the store, and
/// its call is the last step.
#[derive(Debug, Default)]
pub(crate) struct PlainMutex<T>(std::sync::Mutex<T>);

impl<T> PlainMutex<T> {
    pub(crate) const fn new(value: T) -> Self {
        Self(std::sync::Mutex::new(value))
    }

    #[inline]
    pub(crate) fn lock(&self) -> std::sync::MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    #[inline]
    pub(crate) fn get_mut(&mut self) -> &mut T {
        self.0.get_mut().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Returns `None` if another thread holds the lock.
    pub(crate) fn try_lock(&self) -> Option<std::sync::MutexGuard<'_, T>> {
        match self.0.try_lock() {
            Ok(guard) => Some(guard),
            Err(std::sync::TryLockError::Poisoned(poisoned)) => Some(poisoned.into_inner()),
            Err(std::sync::TryLockError::WouldBlock) => None,
        }
    }
}

/// An atomic number on its own cache line, so that writes to it do not slow down reads of its neighbours.
#[derive(Debug, Default)]
#[repr(align(128))]
pub(crate) struct Padded(pub(crate) AtomicU64);
