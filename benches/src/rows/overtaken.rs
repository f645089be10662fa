//! An invalidation overtakes a load: which caches store the old value?

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use cached::Cached as _;
use tokio::task::yield_now;

use crate::contestant::block_on;
use crate::number::whole;
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::Failure;

/// Room for the keys of all races, so that no eviction hides an old value.
const CAPACITY: usize = 100_000;

/// How often a load yields after it has read. It does not wait for the invalidation, which may wait for it.
const LOAD_YIELDS: u32 = 20;

static VERSION: AtomicU64 = AtomicU64::new(0);
static LOADS: AtomicU64 = AtomicU64::new(0);

pub(crate) fn measure(effort: Effort) -> Section {
    let races = if effort.quick { 100 } else { 10_000 };
    let mut section = Section::new("An invalidation overtakes a load");
    section.note(format!(
        "A load reads its source. Before it returns, the source changes and the key is invalidated. When \
         both have ended, the key is read again. All {} races have this order, so the table says what a \
         cache does then, not how often that happens in a service.",
        whole(races)
    ));
    section.table(&["", "old values stored"]);
    let own = ours(races);
    for (name, old) in [
        ("HydraCache `#[cached]`, `invalidate`", own),
        ("quick_cache `get_or_insert_async`, `remove`", quick_cache(races)),
        ("moka (future) `get_with`, `invalidate`", moka(races)),
        ("foyer (memory) `get_or_fetch`, `remove`", foyer(races)),
        ("mini-moka `get` and `insert` (it has no loading call), `invalidate`", mini_moka(races)),
        ("`cached`: `sync_writes = \"by_key\"`, `cache_remove`", cached_by_key(races)),
        ("`cached`: `sync_writes = true` (a load locks all keys), `cache_remove`", cached_locked(races)),
    ] {
        section.line(vec![name.to_owned(), whole(old)]);
    }
    section.require(
        "HydraCache stores no old value",
        format!("{} of {}", whole(own), whole(races)),
        own == 0,
    );
    section
}

/// Runs each race on a new key. Returns how many have left the old value in the cache.
fn count_old(races: u64, read: impl AsyncFn(u64) -> u64, invalidate: impl AsyncFn(u64)) -> u64 {
    let leaves_old = async |key| {
        let loads = LOADS.load(SeqCst);
        let write = async {
            while LOADS.load(SeqCst) == loads {
                yield_now().await;
            }
            VERSION.fetch_add(1, SeqCst);
            invalidate(key).await;
        };
        tokio::join!(read(key), write);
        let found = read(key).await;
        let current = VERSION.fetch_add(1, SeqCst);
        assert_eq!(read(key).await, found, "the cache stores what it loads");
        invalidate(key).await;
        assert_eq!(read(key).await, current + 1, "the invalidation works without a race");
        found < current
    };
    block_on(async {
        let mut old = 0;
        for key in 0..races {
            old += u64::from(leaves_old(key).await);
        }
        old
    })
}

async fn load() -> u64 {
    let version = VERSION.load(SeqCst);
    LOADS.fetch_add(1, SeqCst);
    for _ in 0..LOAD_YIELDS {
        yield_now().await;
    }
    version
}

async fn try_load() -> Result<u64, Failure> {
    Ok(load().await)
}

#[hydracache::cached(crate = ::hydracache, name = "overtaken", key = "{key}")]
async fn version(key: u64) -> u64 {
    load().await
}

fn ours(races: u64) -> u64 {
    count_old(races, version, async |key| _ = version::invalidate(key).await)
}

fn quick_cache(races: u64) -> u64 {
    let cache = quick_cache::sync::Cache::<u64, u64>::new(CAPACITY);
    let read =
        async |key| cache.get_or_insert_async(&key, try_load()).await.expect("the loader does not fail");
    count_old(races, read, async |key| _ = cache.remove(&key))
}

fn moka(races: u64) -> u64 {
    let cache = moka::future::Cache::<u64, u64>::new(CAPACITY as u64);
    count_old(races, async |key| cache.get_with(key, load()).await, async |key| cache.invalidate(&key).await)
}

fn foyer(races: u64) -> u64 {
    let cache: foyer_memory::Cache<u64, u64> = foyer_memory::CacheBuilder::new(CAPACITY).build();
    let read =
        async |key| *cache.get_or_fetch(&key, try_load).await.expect("the loader does not fail").value();
    count_old(races, read, async |key| _ = cache.remove(&key))
}

fn mini_moka(races: u64) -> u64 {
    let cache = mini_moka::sync::Cache::<u64, u64>::new(CAPACITY as u64);
    let read = async |key| {
        if let Some(found) = cache.get(&key) {
            return found;
        }
        let loaded = load().await;
        cache.insert(key, loaded);
        loaded
    };
    count_old(races, read, async |key| cache.invalidate(&key))
}

fn cached_by_key(races: u64) -> u64 {
    #[cached::macros::cached(sync_writes = "by_key")]
    async fn read(id: u64) -> u64 {
        let _ = id;
        load().await
    }
    count_old(races, read, async |key| _ = READ.write().await.cache_remove(&key))
}

fn cached_locked(races: u64) -> u64 {
    #[cached::macros::cached(sync_writes = true)]
    async fn read(id: u64) -> u64 {
        let _ = id;
        load().await
    }
    count_old(races, read, async |key| _ = READ.write().await.cache_remove(&key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_race_tells_a_fenced_load_from_a_plain_insert() {
        assert_eq!((ours(5), mini_moka(5)), (0, 5));
    }
}
