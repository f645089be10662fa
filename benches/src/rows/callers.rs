//! Cache stampede: how often the loader runs for many concurrent callers of one missing key.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use cached::macros::{cached as cached_by, concurrent_cached};
use foyer_memory::{Cache as Foyer, CacheBuilder};
use hydracache::{CacheOptions, HydraCache, cached};
use tokio::task::yield_now;

use crate::contestants::ours;
use crate::number::whole;
use crate::rounds::Effort;
use crate::table::Section;
use crate::workload::{Failure, Ids, Record, key};

const CALLERS: u64 = 1_000;

/// The state of one run: callers that have started, and loads.
#[derive(Debug, Default)]
struct Stampede {
    arrived: AtomicU64,
    loads: AtomicU64,
}

impl Stampede {
    /// The loader. It waits until every caller has started.
    async fn load(&self, id: u64) -> Record {
        self.loads.fetch_add(1, Ordering::SeqCst);
        while self.arrived.load(Ordering::SeqCst) < CALLERS {
            yield_now().await;
        }
        Record::of(id)
    }
}

type CallFuture = Pin<Box<dyn Future<Output = Record> + Send>>;
type CacheCall = Box<dyn Fn(Arc<Stampede>, u64) -> CallFuture + Send + Sync>;

/// Requests one key from all callers at the same time and returns the number of loads.
fn run(runtime: &tokio::runtime::Runtime, call_cache: &CacheCall) -> u64 {
    let stampede = Arc::new(Stampede::default());
    let id = Ids::Fresh.take(1).next();
    runtime.block_on(async {
        let callers: Vec<_> = (0..CALLERS)
            .map(|_| {
                let call = call_cache(Arc::clone(&stampede), id);
                let stampede = Arc::clone(&stampede);
                tokio::spawn(async move {
                    stampede.arrived.fetch_add(1, Ordering::SeqCst);
                    call.await
                })
            })
            .collect();
        for caller in callers {
            assert_eq!(caller.await.expect("a caller does not panic"), Record::of(id));
        }
    });
    stampede.loads.load(Ordering::SeqCst)
}

pub(crate) fn measure(effort: Effort) -> Section {
    let runs = if effort.quick { 5 } else { 50 };
    let mut section =
        Section::new(format!("{} concurrent callers of one missing key: loads", whole(CALLERS)));
    section.note(format!(
        "{runs} runs, each with a new key, on a runtime with one thread per core. The loader waits until all callers have \
         started."
    ));
    section.table(&["", "fewest loads", "most loads"]);
    let mut own = Vec::new();
    for (name, call_cache) in contestants() {
        let loads = loads(&call_cache, runs);
        let (fewest, most) = (loads.iter().min().unwrap_or(&0), loads.iter().max().unwrap_or(&0));
        section.line(vec![name.to_owned(), fewest.to_string(), most.to_string()]);
        if name == OURS || name == OURS_MANUAL {
            own.push((name, (*fewest, *most)));
        }
    }
    for (name, range) in own {
        section.require(
            format!("{name}: exactly one load in each run"),
            format!("{} to {}", range.0, range.1),
            range == (1, 1),
        );
    }
    section
}

fn loads(call_cache: &CacheCall, runs: u64) -> Vec<u64> {
    let runtime = tokio::runtime::Builder::new_multi_thread().build().expect("threads can be started");
    (0..runs).map(|_| run(&runtime, call_cache)).collect()
}

const OURS: &str = "`#[cached]` async";
const OURS_MANUAL: &str = "HydraCache `get_or_load`";
const UNSYNCHRONISED: &str = "`cached`: `concurrent_cached`";

#[cached(crate = ::hydracache, name = "stampede.get", key = "user:{id}", skip(stampede))]
async fn user(stampede: Arc<Stampede>, id: u64) -> Result<Record, Failure> {
    Ok(stampede.load(id).await)
}

#[concurrent_cached(key = "String", convert = { key(id).to_string() })]
async fn user_unsynchronised(stampede: Arc<Stampede>, id: u64) -> Result<Record, Failure> {
    Ok(stampede.load(id).await)
}

#[cached_by(sync_writes = "by_key", key = "String", convert = { key(id).to_string() })]
async fn user_synchronised(stampede: Arc<Stampede>, id: u64) -> Result<Record, Failure> {
    Ok(stampede.load(id).await)
}

fn boxed<F: Future<Output = Record> + Send + 'static>(
    call_cache: impl Fn(Arc<Stampede>, u64) -> F + Send + Sync + 'static,
) -> CacheCall {
    Box::new(move |stampede, id| Box::pin(call_cache(stampede, id)))
}

/// The caches that coalesce loads, and one form of `cached` that does not.
fn contestants() -> Vec<(&'static str, CacheCall)> {
    const NEVER: &str = "the loader does not fail";
    ours::install();
    let manual = HydraCache::local().build();
    let quick: Arc<quick_cache::sync::Cache<String, Record>> =
        Arc::new(quick_cache::sync::Cache::new(10_000));
    let moka: moka::future::Cache<String, Record> = moka::future::Cache::new(10_000);
    let foyer: Foyer<String, Record> = CacheBuilder::new(10_000).build();
    vec![
        (OURS, boxed(async |stampede, id| user(stampede, id).await.expect(NEVER))),
        (
            OURS_MANUAL,
            boxed(move |stampede, id| {
                let cache = manual.clone();
                async move {
                    let load = move || async move { Ok::<_, Failure>(stampede.load(id).await) };
                    cache.get_or_load(key(id), CacheOptions::new(), load).await.expect(NEVER)
                }
            }),
        ),
        (
            "quick_cache `get_or_insert_async`",
            boxed(move |stampede, id| {
                let cache = Arc::clone(&quick);
                async move {
                    let load = async { Ok::<_, Failure>(stampede.load(id).await) };
                    cache.get_or_insert_async(key(id).as_str(), load).await.expect(NEVER)
                }
            }),
        ),
        (
            "moka (future) `try_get_with`",
            boxed(move |stampede, id| {
                let cache = moka.clone();
                async move {
                    let load = async { Ok::<_, Failure>(stampede.load(id).await) };
                    cache.try_get_with(key(id).to_string(), load).await.expect(NEVER)
                }
            }),
        ),
        (
            "foyer (memory) `get_or_fetch`",
            boxed(move |stampede, id| {
                let cache = foyer.clone();
                async move {
                    let load = move || async move { Ok::<_, Failure>(stampede.load(id).await) };
                    cache.get_or_fetch(key(id).as_str(), load).await.expect(NEVER).value().clone()
                }
            }),
        ),
        (UNSYNCHRONISED, boxed(async |stampede, id| user_unsynchronised(stampede, id).await.expect(NEVER))),
        (
            "`cached`: `cached(sync_writes = \"by_key\")`",
            boxed(async |stampede, id| user_synchronised(stampede, id).await.expect(NEVER)),
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_caches_without_coalescing_load_more_than_once() {
        for (name, call_cache) in contestants() {
            let loads = loads(&call_cache, 3);
            // Some callers may start after the first value was stored, and some caches sometimes load twice.
            let has_stampede = loads.iter().any(|&loads| loads > CALLERS / 10);
            assert_eq!(has_stampede, name == UNSYNCHRONISED, "{name}: {loads:?}");
        }
    }
}
