//! Functions with values of any type, and the number of values that thread-local caches retain.

use std::cell::Cell;
use std::convert::Infallible;
use std::sync::{Arc, Barrier};
use std::thread;

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{
    CallSite, Description, ErrorProbe, Facts, KeyBuf, Lookup, Plain, Submitted, ValueFormat, entries,
    inventory,
};
use hydracache_runtime::{CacheOptions, HydraCache, MemoryValue, Runtime};

const FACTS: Facts = Facts {
    name: "kept",
    key: "{key}",
    arguments: &["key"],
    ..Facts::of(env!("CARGO_PKG_NAME"), module_path!())
};

static SITE: CallSite = CallSite::new(FACTS);
static OTHER: CallSite = CallSite::new(Facts { name: "kept.other", ..FACTS });

inventory::submit!(Submitted(&SITE));
inventory::submit!(Submitted(&OTHER));

/// A cached function in a runtime of its own.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    pub(crate) cache: HydraCache,
    runtime: Runtime,
    site: &'static CallSite,
}

impl Reader {
    pub(crate) fn new(capacity: u64) -> Self {
        let cache = HydraCache::local().max_capacity(capacity).build();
        let runtime = Runtime::builder().cache(cache.clone()).build().expect("nothing is wrong with it");
        Self { cache, runtime, site: &SITE }
    }

    /// Another function with the same arguments and the same cache.
    pub(crate) fn other(&self) -> Self {
        Self { site: &OTHER, ..self.clone() }
    }

    /// Calls the function. `load` is its body.
    pub(crate) fn read<V: MemoryValue>(&self, key: u64, load: impl FnOnce() -> V) -> V {
        self.read_with_place(key, load).0
    }

    /// Also returns whether the thread-local cache has answered. Then the key is written only once.
    pub(crate) fn read_with_place<V: MemoryValue>(&self, key: u64, load: impl FnOnce() -> V) -> (V, bool) {
        let written = Cell::new(0);
        let write = |key: u64, text: &mut KeyBuf| {
            written.set(written.get() + 1);
            text.push_raw(self.site.prefix());
            text.push_segment(&key);
        };
        let error_cloner = (&&&&ErrorProbe::<Infallible>::new()).error_cloner();
        let described = Description::<Plain<V>>::new(self.site, ValueFormat::memory_only(), error_cloner);
        let value = self.runtime.sync_scope(|| match entries(described).look(write, key) {
            Lookup::Hit(found) => found,
            Lookup::Miss(miss) => miss.run_blocking(CacheOptions::new(), load),
        });
        (value, written.get() == 1)
    }

    pub(crate) fn invalidate(&self, key: u64) {
        self.cache.remove(format!("{}{key}", self.site.prefix())).fire();
    }
}

/// Lets more threads than there are tables read entries often. While they are idle, the entries are
/// invalidated. Returns how many values the threads still keep.
pub(crate) fn kept_by_idle_threads() -> u64 {
    const KEYS: u64 = 20;
    let (reader, value) = (Reader::new(10_000), Arc::new(()));
    let threads = 4 + 4 * thread::available_parallelism().map_or(1, usize::from);
    let (read_all, counted) = (Barrier::new(threads + 1), Barrier::new(threads + 1));
    thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                (0..KEYS).cycle().take(200).for_each(|key| drop(reader.read(key, || Arc::clone(&value))));
                read_all.wait();
                counted.wait();
            });
        }
        read_all.wait();
        (0..KEYS).for_each(|key| reader.invalidate(key));
        let kept = Arc::strong_count(&value) as u64 - 1;
        counted.wait();
        kept
    })
}
