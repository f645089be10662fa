//! Functions with values of any type, and the number of values that thread-local caches retain.

use std::convert::Infallible;
use std::sync::{Arc, Barrier};
use std::thread;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    CallSite, Description, ErrorProbe, Facts, KeyBuf, Lookup, Plain, Submitted, ValueFormat, entries,
    inventory,
};
use hydracache_runtime::{CacheOptions, CacheValue, HydraCache, MemoryValue, Runtime};
use serde::{Deserialize, Serialize};

static SITE: CallSite = CallSite::new(Facts {
    name: "kept",
    key: "{key}",
    arguments: &["key"],
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
});

inventory::submit!(Submitted(&SITE));

/// The most entries that all threads together may keep of the cache.
pub(crate) const LIMIT: u64 = 100;

/// The limit is a sixteenth of the capacity.
const CAPACITY: u64 = 16 * LIMIT;

/// A cached function in a runtime of its own.
#[derive(Debug)]
pub(crate) struct Reader<V> {
    cache: HydraCache,
    runtime: Runtime,
    format: ValueFormat<V>,
}

impl<V: MemoryValue> Reader<V> {
    /// For encodable values.
    pub(crate) fn new(capacity: u64) -> Self
    where
        V: CacheValue,
    {
        Self::of(capacity, ValueFormat::encodable())
    }

    fn of(capacity: u64, format: ValueFormat<V>) -> Self {
        let cache = HydraCache::local().max_capacity(capacity).build();
        let runtime = Runtime::builder().cache(cache.clone()).build().expect("nothing is wrong with it");
        Self { cache, runtime, format }
    }

    /// Calls the function. `load` is its body.
    pub(crate) fn read(&self, key: u64, load: impl FnOnce() -> V) -> V {
        let write = |key: u64, text: &mut KeyBuf| {
            text.push_raw(SITE.prefix());
            text.push_segment(&key);
        };
        let error_cloner = (&&&&ErrorProbe::<Infallible>::new()).error_cloner();
        let described = Description::<Plain<V>>::new(&SITE, self.format, error_cloner);
        self.runtime.sync_scope(|| match entries(described).look(write, key) {
            Lookup::Hit(found) => found,
            Lookup::Miss(miss) => miss.run_blocking(CacheOptions::new(), load),
        })
    }

    /// As [`read`](Self::read). The next read of a value that was a hit can put it into the thread-local
    /// cache.
    pub(crate) fn read_and_measure(&self, key: u64, load: impl FnOnce() -> V) -> V {
        let value = self.read(key, load);
        hydracache_runtime::codegen::measure_values();
        value
    }

    /// Removes all entries from the cache.
    pub(crate) fn remove_all(&self) {
        self.cache.flush().local().expect("a flush cannot fail");
        self.cache.sweep();
    }
}

/// A value that is counted by the references to its member.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct Counted {
    #[serde(skip)]
    references: Arc<()>,
}

/// Lets many threads read the same entries, each of them often, and then removes all entries. Returns how
/// many of them the threads still keep.
pub(crate) fn kept_by_threads() -> u64 {
    kept(ValueFormat::encodable())
}

/// As [`kept_by_threads`], for memory-only values.
pub(crate) fn kept_in_memory_only() -> u64 {
    kept(ValueFormat::memory_only())
}

/// Lets a thread read entries often, waits until it exits, and removes all entries. Returns how many of
/// them are still kept.
pub(crate) fn kept_by_an_ended_thread() -> u64 {
    let reader = Reader::of(CAPACITY, ValueFormat::encodable());
    let value = Counted { references: Arc::default() };
    thread::scope(|scope| {
        let reads =
            || (0..20).cycle().take(200).for_each(|key| _ = reader.read_and_measure(key, || value.clone()));
        scope.spawn(reads).join().expect("the reads do not panic");
    });
    reader.remove_all();
    Arc::strong_count(&value.references) as u64 - 1
}

fn kept(format: ValueFormat<Counted>) -> u64 {
    let reader = Reader::of(CAPACITY, format);
    let value = Counted { references: Arc::default() };
    let threads = 4 + 4 * thread::available_parallelism().map_or(1, usize::from);
    let (read_all, counted) = (Barrier::new(threads + 1), Barrier::new(threads + 1));
    thread::scope(|scope| {
        for first in 0..threads as u64 {
            let (reader, value, read_all, counted) = (&reader, &value, &read_all, &counted);
            scope.spawn(move || {
                // Each thread has its own keys, so that the threads retain different entries.
                for key in (20 * first..20 * (first + 1)).cycle().take(200) {
                    reader.read_and_measure(key, || value.clone());
                }
                read_all.wait();
                counted.wait();
            });
        }
        read_all.wait();
        reader.remove_all();
        let kept = Arc::strong_count(&value.references) as u64 - 1;
        counted.wait();
        kept
    })
}
