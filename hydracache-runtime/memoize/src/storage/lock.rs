//! The locks of the shards.
//!
//! The user's `Hash`, `Eq` and `Clone` run under it, and may call memoized functions. Such a call gets no
//! second lock and just runs its body, so it cannot deadlock.

use std::cell::Cell;
use std::sync::{PoisonError, RwLock};
use std::time::Duration;

use spin::mutex::{SpinMutex, SpinMutexGuard};

pub(super) const MOST_SHARDS: usize = 16;

const ATTEMPTS_BEFORE_SLEEP: u32 = 7;
const SLEEP: Duration = Duration::from_micros(20);

thread_local!(static IS_HELD: Cell<bool> = const { Cell::new(false) });

/// Whether this thread holds the lock of a shard, of any function.
#[inline]
pub(crate) fn is_any_lock_held() -> bool {
    IS_HELD.with(Cell::get)
}

/// What each of the [`Locks`] protects.
pub(super) trait Protected {
    const EMPTY: Self;

    /// Whether a read takes only nanoseconds. If so, readers take turns.
    fn has_brief_reads() -> bool;
}

/// One lock for each shard. Their kind is stored once, so that asking for it reads no contended cache line.
pub(super) enum Locks<T> {
    /// Costs one atomic operation instead of two.
    Exclusive(PerShard<SpinMutex<T>>),
    /// Lets threads compare complex keys and clone large values in parallel. Poisoning is ignored, because a
    /// panic in the user's code can only lose entries.
    Shared(PerShard<RwLock<T>>),
}

// The guards of the `match` arms are always true. They let the compiler drop the code of the other kind.
impl<T: Protected> Locks<T> {
    /// Its code is the same for all types of entries. Unless it is inlined, the compiler merges the copies.
    #[inline(never)]
    pub(super) fn new() -> Self {
        if T::has_brief_reads() {
            Self::Exclusive(PerShard([const { Padded(SpinMutex::new(T::EMPTY)) }; MOST_SHARDS]))
        } else {
            Self::Shared(PerShard([const { Padded(RwLock::new(T::EMPTY)) }; MOST_SHARDS]))
        }
    }

    /// Returns the default instead of running `work` if this thread already holds a lock.
    #[inline(always)]
    pub(super) fn read<R: Default>(&self, index: usize, work: impl FnOnce(&T) -> R) -> R {
        let Some(_held) = Held::mark() else { return R::default() };
        match self {
            Self::Exclusive(locks) if T::has_brief_reads() => work(&acquire(locks.at(index))),
            Self::Shared(locks) if !T::has_brief_reads() => {
                work(&locks.at(index).read().unwrap_or_else(PoisonError::into_inner))
            }
            _ => R::default(),
        }
    }

    /// As [`read`](Self::read), with exclusive access.
    #[inline(always)]
    pub(super) fn write<R: Default>(&self, index: usize, work: impl FnOnce(&mut T) -> R) -> R {
        let Some(_held) = Held::mark() else { return R::default() };
        match self {
            Self::Exclusive(locks) if T::has_brief_reads() => work(&mut acquire(locks.at(index))),
            Self::Shared(locks) if !T::has_brief_reads() => {
                work(&mut locks.at(index).write().unwrap_or_else(PoisonError::into_inner))
            }
            _ => R::default(),
        }
    }
}

/// With an array instead of a slice, a hit needs no further pointer and no bounds check.
pub(super) struct PerShard<L>([Padded<L>; MOST_SHARDS]);

/// Keeps neighbouring shards out of each other's cache lines.
#[repr(align(128))]
struct Padded<L>(L);

impl<L> PerShard<L> {
    #[inline(always)]
    fn at(&self, index: usize) -> &L {
        &self.0[index % MOST_SHARDS].0
    }
}

/// Marks this thread as the holder of a lock until it is dropped.
struct Held(());

impl Held {
    #[inline(always)]
    fn mark() -> Option<Self> {
        let was_held = IS_HELD.with(|is_held| is_held.replace(true));
        if was_held { None } else { Some(Self(())) }
    }
}

impl Drop for Held {
    #[inline(always)]
    fn drop(&mut self) {
        IS_HELD.with(|is_held| is_held.set(false));
    }
}

#[inline(always)]
fn acquire<T>(lock: &SpinMutex<T>) -> SpinMutexGuard<'_, T> {
    let mut attempts = 0;
    loop {
        if let Some(guard) = lock.try_lock() {
            return guard;
        }
        back_off(attempts);
        attempts = attempts.saturating_add(1);
    }
}

#[cold]
fn back_off(attempts: u32) {
    if attempts < ATTEMPTS_BEFORE_SLEEP {
        for _ in 0..4 << attempts {
            std::hint::spin_loop();
        }
    } else {
        // The holder may be growing the table, or may have a lower priority and need this core.
        std::thread::sleep(SLEEP);
    }
}
