//! A contestant: a cache operation that is measured in batches.

use std::hint::black_box;
use std::time::{Duration, Instant};

use crate::allocator::Watch;
use crate::workload::{IdSequence, Ids, loads};

/// What every operation must do. Otherwise the program panics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Expected {
    /// The loader does not run.
    Hit,
    /// The loader runs once.
    Load,
}

type Batch = Box<dyn Fn(IdSequence, u64) -> Duration + Send + Sync>;

/// A named operation that can run any number of times on any thread.
pub(crate) struct Contestant {
    pub(crate) name: &'static str,
    ids: Ids,
    expected: Expected,
    batch: Batch,
}

/// The name and the constructor of a contestant. The constructor fills the cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ContestantSpec {
    pub(crate) name: &'static str,
    /// Arguments: the name, and the number of entries to fill in. Contestants that measure misses ignore the
    /// number.
    pub(crate) make: fn(&'static str, u64) -> Contestant,
}

impl ContestantSpec {
    pub(crate) fn make(&self, entries: u64) -> Contestant {
        (self.make)(self.name, entries)
    }
}

impl Contestant {
    /// Creates a contestant from a blocking function.
    pub(crate) fn blocking<R>(
        name: &'static str,
        ids: Ids,
        expected: Expected,
        call: impl Fn(u64) -> R + Send + Sync + 'static,
    ) -> Self {
        let batch = move |mut ids: IdSequence, count: u64| {
            let start = Instant::now();
            for _ in 0..count {
                black_box(&call(black_box(ids.next())));
            }
            start.elapsed()
        };
        Self { name, ids, expected, batch: Box::new(batch) }
    }

    /// Creates a contestant from an async function. One task runs the whole batch, so the executor adds no
    /// measurable time.
    pub(crate) fn awaited<R>(
        name: &'static str,
        ids: Ids,
        expected: Expected,
        call: impl AsyncFn(u64) -> R + Send + Sync + 'static,
    ) -> Self {
        let batch = move |mut ids: IdSequence, count: u64| {
            block_on(async {
                let start = Instant::now();
                for _ in 0..count {
                    black_box(&call(black_box(ids.next())).await);
                }
                start.elapsed()
            })
        };
        Self { name, ids, expected, batch: Box::new(batch) }
    }

    /// Runs the operation `count` times and returns the total time.
    pub(crate) fn run(&self, count: u64) -> Duration {
        let before = loads();
        let elapsed = (self.batch)(self.ids.take(count), count);
        let expected = match self.expected {
            Expected::Hit => 0,
            Expected::Load => count,
        };
        assert_eq!(loads() - before, expected, "loads of {count} calls of `{}`", self.name);
        elapsed
    }

    /// Runs the operation `count` times and returns the number of allocations.
    pub(crate) fn run_and_count_allocations(&self, count: u64) -> u64 {
        let watch = Watch::start();
        let before = watch.allocations();
        self.run(0);
        let overhead = watch.allocations() - before;
        self.run(count);
        watch.allocations() - before - 2 * overhead
    }
}

/// Runs a future on a new single-threaded runtime.
pub(crate) fn block_on<F: Future>(future: F) -> F::Output {
    tokio::runtime::Builder::new_current_thread()
        .build()
        .expect("a runtime without I/O and timers needs no system resources")
        .block_on(future)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::load;

    #[test]
    fn a_batch_runs_the_given_number_of_operations() {
        Contestant::blocking("blocking", Ids::Fresh, Expected::Load, load).run(7);
        Contestant::awaited("awaited", Ids::Fresh, Expected::Load, async |id| load(id)).run(7);
    }

    #[test]
    #[should_panic(expected = "loads of 7 calls of `loads on a hit`")]
    fn an_unexpected_load_panics() {
        Contestant::blocking("loads on a hit", Ids::Stored(10), Expected::Hit, load).run(7);
    }

    #[test]
    #[should_panic(expected = "loads of 7 calls of `never loads`")]
    fn a_missing_load_panics() {
        Contestant::blocking("never loads", Ids::Fresh, Expected::Load, |id| id).run(7);
    }
}
