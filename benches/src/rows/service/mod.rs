//! What a call costs in a service: skewed keys, rows with strings, a time to live and a tag, and a cache that
//! is not much larger than its contents.
//!
//! If all keys fit, a hit mostly waits for memory: it reads a slot, then the entry behind a pointer, then its
//! strings. `quick_cache` keeps the value in its slot. A time to live also costs a look at the clock. With
//! more keys or with invalidations, misses dominate.

mod caches;
mod replay;

use hydracache::HydraCache;
use hydracache::store::Eviction;
use hydracache_cluster::HydraCluster;

use self::caches::CAPACITY;
use self::replay::{Player, Workload, replay_in_turns};
use crate::contestants::ours::runtime_with_named;
use crate::number::{short, whole};
use crate::rounds::{Effort, Figures};
use crate::table::Section;
use crate::zipf::EXPONENT;

const WORKLOADS: [Workload; 5] = [
    Workload::reads("25,000 keys, which all fit", 25_000),
    Workload::reads("100,000 keys", 100_000),
    Workload { writes: 0.05, ..Workload::reads("25,000 keys, 5 % invalidations", 25_000) },
    Workload { waits: true, ..Workload::reads("100,000 keys, the loader waits once", 100_000) },
    Workload {
        writes: 0.05,
        by_tag: true,
        ..Workload::reads("25,000 keys, 5 % invalidations by tag", 25_000)
    },
];

pub(crate) fn measure(effort: Effort) -> Section {
    let mut section = Section::new("A call in a service: Zipf keys, a TTL and a tag");
    section.note(format!(
        "Each cache holds {} entries. Keys follow Zipf {EXPONENT}, the value has two strings, and the loader is trivial. The \
         peers use the argument as their key and have no tags, so they always remove the key; quick_cache and foyer have no TTL either. Times are the \
         mean of hits, misses and invalidations, as a multiple of quick_cache.",
        whole(CAPACITY as u64)
    ));
    section.table(&[
        "",
        "HydraCache",
        "quick_cache",
        "`cached`",
        "foyer",
        "moka",
        "quick_cache, ns",
        "our misses, %",
    ]);
    let all = install(None);
    for (workload, threads) in cases() {
        let (times, misses) = run(&all, &caches::with_peers(workload.by_tag), workload, threads, effort);
        let (name, quick) = (workload.on(threads), &times[1]);
        let figures = times.iter().map(|one| one.ratio(quick)).chain([quick.median(), 100.0 * misses]);
        section.line([name].into_iter().chain(figures.map(short)).collect());
    }
    section
}

pub(crate) fn measure_variants(effort: Effort) -> Section {
    let mut section = Section::new("The same calls with other arguments, values and caches");
    section.note(
        "Times as a multiple of the function above, whose argument is an integer. The `String` has about 16 bytes, and the \
         `Arc` is `memory_only`. The cluster has one node; an invalidation there waits for the cluster, see its section. \
         `Eviction::S3Fifo` has no thread-local caches.",
    );
    section.table(&[
        "",
        "`String` argument",
        "`Arc` value",
        "`Eviction::S3Fifo`",
        "cluster node",
        "integer, ns",
    ]);
    let tokio = tokio::runtime::Builder::new_multi_thread().enable_all().build().expect("there are threads");
    let (_cluster, node) = tokio.block_on(start_node());
    let all = install(Some(node));
    for (workload, threads) in cases().filter(|(workload, _)| !workload.by_tag && !workload.waits) {
        let players = caches::variants(workload.writes == 0.0);
        let (times, _) = run(&all, &players, workload, threads, effort);
        let (name, integer) = (workload.on(threads), &times[0]);
        let cell = |at| times.get(at).map_or_else(String::new, |one: &Figures| short(one.ratio(integer)));
        section.line([name].into_iter().chain((1..=4).map(cell)).chain([short(integer.median())]).collect());
    }
    section
}

fn cases() -> impl Iterator<Item = (&'static Workload, usize)> {
    [1, 2].into_iter().flat_map(|threads| WORKLOADS.iter().map(move |workload| (workload, threads)))
}

/// Installs a cache for each function, because a scope would make each hit slower. Returns them.
fn install(node: Option<HydraCache>) -> Vec<HydraCache> {
    let sized = || HydraCache::local().max_capacity(CAPACITY as u64);
    let named = [
        ("strings", sized().build()),
        ("shared", sized().build()),
        ("s3_fifo", sized().eviction(Eviction::S3Fifo).build()),
        ("node", node.unwrap_or_else(|| sized().build())),
    ];
    let default = sized().build();
    runtime_with_named(default.clone(), &named).install().expect("this row runs in a process of its own");
    named.into_iter().map(|(_, cache)| cache).chain([default]).collect()
}

async fn start_node() -> (std::sync::Arc<HydraCluster>, HydraCache) {
    const SETTINGS: &str = "the settings are right";
    let cluster =
        HydraCluster::builder("service").node_id("only").listen("127.0.0.1:0").start().await.expect(SETTINGS);
    let cache = cluster
        .member_cache()
        .local(HydraCache::local().max_capacity(CAPACITY as u64))
        .start()
        .await
        .expect(SETTINGS);
    cache.invalidate_tag("warm").await.expect("the node elects itself");
    (cluster, cache)
}

/// Each workload begins with empty caches.
fn run(
    ours: &[HydraCache],
    players: &[Player],
    workload: &Workload,
    threads: usize,
    effort: Effort,
) -> (Vec<Figures>, f64) {
    for cache in ours {
        cache.flush().wait_blocking().expect("the node is its own leader");
        cache.sweep();
    }
    replay_in_turns(players, workload, threads, effort.rounds.min(21))
}
