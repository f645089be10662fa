//! Mistakes with a second tier or a cluster.

use std::sync::atomic::{AtomicU8, Ordering::SeqCst};

use hydracache::bus::{
    CacheInvalidation, CacheInvalidationBus as _, CacheInvalidationMessage, InMemoryInvalidationBus,
};
use hydracache::cluster::ClusterControlPlane as _;
use hydracache::prelude::*;
use hydracache::testing::{InMemoryTier, ManualClock};
use hydracache::tier::{ServiceTier, TierRequest, TierService};
use hydracache::{DiskTier, LocalBuilder};
use hydracache_cluster::RedisTier;
use hydracache_db::outbox::{OutboxFollower, OutboxRelay};
use serde::{Deserialize, Serialize};
use test_fixtures::nodes::{Node, settings};
use tower::ServiceExt as _;

use crate::databases::pool;
use crate::process::{SECOND, builder, built, installed, local};

pub(crate) fn on_tier(tier: impl hydracache::tier::Tier) -> LocalBuilder {
    local().tier(tier).tier_timeout(60 * SECOND)
}

/// One run of a program, until the tier has its values.
async fn run(cache: LocalBuilder, calls: impl Future) -> Runtime {
    let runtime = built(cache);
    runtime.scope(calls).await;
    runtime.default_cache().drain(60 * SECOND).await.unwrap();
    runtime
}

/// Another process opens a write, and never closes it.
pub(crate) async fn silent_writer(cured: bool) -> Runtime {
    let (bus, clock) = (std::sync::Arc::new(InMemoryInvalidationBus::default()), ManualClock::new());
    let reader = built(local().shared_invalidation_bus(bus.clone()).clock(clock.clone()));
    let notices = ["%pause:o:0000000000000001:12000:e:t:user:7", "%pause:c:0000000000000001", "fence"];
    let mut events = reader.default_cache().subscribe_tag("fence");
    for tag in notices.into_iter().filter(|tag| cured || !tag.starts_with("%pause:c")) {
        let what = CacheInvalidation::Tag(tag.to_owned());
        bus.publish(CacheInvalidationMessage::unsequenced("writer", what)).await.unwrap();
    }
    while events.recv().await.unwrap().tag() != Some("fence") {}
    clock.advance(15 * SECOND);
    let is_listed = || reader.problems().iter().any(|line| line.contains("fell silent"));
    test_tools::wait::until("the write is repaired", async || cured || is_listed()).await;
    reader
}

pub(crate) async fn long_list(cured: bool) -> Runtime {
    #[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "line")]
    struct Line(#[hydracache(id)] u32);
    #[cached]
    async fn lines(count: u32) -> Vec<Line> {
        (0..count).map(Line).collect()
    }
    run(on_tier(InMemoryTier::new()), lines(if cured { 100 } else { 20_001 })).await
}

pub(crate) async fn long_ttl(cured: bool) -> Runtime {
    #[cached(ttl = "30d")]
    async fn coordinates(id: u8) -> u8 {
        id
    }
    let cache = on_tier(InMemoryTier::new());
    run(if cured { cache.tier_max_ttl(30 * 24 * 3600 * SECOND) } else { cache }, coordinates(7)).await
}

/// The tier takes 300 ms for a value. The fix is a variable.
pub(crate) async fn slow_value(_cured: bool) -> Runtime {
    #[cached]
    async fn document(id: u8) -> u8 {
        id
    }
    let slow_link = |tier: TierService| {
        tower::service_fn(move |request| {
            let has_value = matches!(request, TierRequest::Read { value: Some(_), .. });
            let answer = tier.clone().oneshot(request);
            async move {
                if has_value {
                    tokio::time::sleep(3 * SECOND / 10).await;
                }
                answer.await
            }
        })
    };
    let clock = ManualClock::new();
    let tier = ServiceTier::layered(InMemoryTier::new(), tower::layer::layer_fn(slow_link));
    let runtime = installed(local().clock(clock.clone()).tier(tier));
    // A pause of a busy machine can hide a timeout, so there are several keys.
    for id in [1, 1, 1, 2, 2, 2, 3, 3, 3] {
        document(id).await;
        clock.advance(2 * SECOND);
    }
    runtime
}

#[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "parcel")]
struct Parcel(#[hydracache(id)] u8);

pub(crate) async fn cached_error(cured: bool) -> Runtime {
    #[cached(errors = "1m")]
    async fn untagged_parcel(id: u8) -> Result<Parcel, u8> {
        Err(id)
    }
    #[cached(errors = "1m", tags = ["parcel:{id}"])]
    async fn tagged_parcel(id: u8) -> Result<Parcel, u8> {
        Err(id)
    }
    let call = async { if cured { tagged_parcel(7).await } else { untagged_parcel(7).await } };
    run(on_tier(InMemoryTier::new()), call).await
}

pub(crate) async fn error_by_name(cured: bool) -> Runtime {
    #[cached(errors = "1m")]
    async fn untagged_search(label: &str) -> Result<Parcel, usize> {
        Err(label.len())
    }
    #[cached(errors = "1m", tags = ["parcel:*"])]
    async fn tagged_search(label: &str) -> Result<Parcel, usize> {
        Err(label.len())
    }
    let call =
        async { if cured { tagged_search("fragile").await } else { untagged_search("fragile").await } };
    run(on_tier(InMemoryTier::new()), call).await
}

/// An unrelated write overlaps the load. Unless the lookup has a tag, its caller is then not cached.
pub(crate) async fn error_during_writes(cured: bool) -> Runtime {
    #[cached]
    async fn untagged_lookup(id: u8) -> Result<Parcel, u8> {
        Err(id)
    }
    #[cached(tags = ["parcel:{id}"])]
    async fn tagged_lookup(id: u8) -> Result<Parcel, u8> {
        Err(id)
    }
    #[cached(memory_only, weight = |_| 1)]
    async fn has_parcel(cured: bool) -> bool {
        let found = if cured { tagged_lookup(7).await } else { untagged_lookup(7).await };
        let cache = Runtime::current().default_cache().clone();
        std::thread::spawn(move || cache.invalidate_tag("unrelated").fire()).join().unwrap();
        found.is_ok()
    }
    run(on_tier(InMemoryTier::new()), has_parcel(cured)).await
}

pub(crate) async fn absence(cured: bool) -> Runtime {
    #[derive(Debug, Clone, Serialize, Deserialize, HydraCacheEntity)]
    #[hydracache(entity = "guest", collection = "guests")]
    struct Guest(#[hydracache(id)] u8);
    #[cached]
    async fn untagged(_id: u8) -> Option<Guest> {
        None
    }
    #[cached(tags = ["guest:{id}"])]
    async fn tagged(id: u8) -> Option<Guest> {
        None
    }
    #[cached(tags = ["guest:*"])]
    async fn guests() -> (Vec<Guest>, u8) {
        (Vec::new(), 0)
    }

    let writer = folder("cache", true).build();
    run(folder("cache", true), async {
        for _ in 0..3 {
            if cured {
                tagged(7).await;
                guests().await;
                assert_eq!(guests::stats().loads, 1);
            } else {
                untagged(7).await;
            }
            Runtime::current().default_cache().drain(60 * SECOND).await.unwrap();
            writer.invalidate_tag("unrelated").await.unwrap();
            Runtime::current().catch_up().await.unwrap();
        }
    })
    .await
}

pub(crate) async fn namesakes(cured: bool) -> Runtime {
    macro_rules! constant {
        ($value:literal, $name:literal) => {{
            #[cached(name = $name)]
            fn constant() -> u8 {
                $value
            }
            constant()
        }};
    }
    run(on_tier(InMemoryTier::new()), async {
        if cured {
            (constant!(1, "first"), constant!(2, "second"))
        } else {
            (constant!(1, "twin"), constant!(2, "twin"))
        }
    })
    .await
}

pub(crate) async fn changed_type(cured: bool) -> Runtime {
    static RELEASE: AtomicU8 = AtomicU8::new(1);
    /// Each release reads only its own values.
    #[derive(Debug, Clone, Serialize, Deserialize)]
    #[serde(try_from = "u8")]
    struct Answer(u8);
    impl TryFrom<u8> for Answer {
        type Error = u8;
        fn try_from(written: u8) -> Result<Self, u8> {
            if written == RELEASE.load(SeqCst) { Ok(Self(written)) } else { Err(written) }
        }
    }
    #[cached(name = "answer", version = 1)]
    async fn answer() -> Answer {
        Answer(RELEASE.load(SeqCst))
    }
    #[cached(name = "answer", version = 2)]
    async fn raised() -> Answer {
        Answer(RELEASE.load(SeqCst))
    }

    run(folder("cache", true), answer()).await;
    RELEASE.store(2, SeqCst);
    run(folder("cache", true), async { if cured { raised().await } else { answer().await } }).await
}

pub(crate) async fn unverified(cured: bool) -> Runtime {
    #[cached(skip(is_down), ttl = "1m", stale_on_error = "1h")]
    async fn rate(is_down: bool) -> Result<u8, u8> {
        if is_down { Err(0) } else { Ok(1) }
    }

    let (tier, clock) = (InMemoryTier::new(), ManualClock::new());
    let runtime = run(on_tier(tier.same_connection()).clock(clock.clone()), rate(false)).await;
    if !cured {
        tier.disconnect();
    }
    clock.advance(120 * SECOND);
    for _ in 0..2 {
        assert_eq!(runtime.scope(rate(true)).await.is_ok(), cured);
    }
    runtime
}

pub(crate) async fn same_cache_name(cured: bool) -> Runtime {
    let cache = || on_tier(DiskTier::open("cache"));
    builder()
        .cache(cache())
        .named("second", if cured { cache().name("second") } else { cache() })
        .build()
        .unwrap()
}

#[cached]
async fn text(_id: u32, length: usize) -> String {
    std::iter::repeat_with(fastrand::alphanumeric).take(length).collect()
}

fn folder(path: impl AsRef<std::path::Path>, is_large: bool) -> LocalBuilder {
    on_tier(DiskTier::open(path).max_bytes(if is_large { 16 << 20 } else { 1 << 20 }))
}

pub(crate) async fn value_larger_than_folder(cured: bool) -> Runtime {
    run(folder("cache", cured), text(0, 1 << 20)).await
}

async fn read_all(ids: impl Iterator<Item = u32>) {
    for id in ids {
        text(id, 1).await;
    }
}

pub(crate) async fn small_folder(cured: bool) -> Runtime {
    run(folder("cache", cured), read_all(0..400)).await;
    let second = run(folder("cache", cured), read_all(0..400)).await;
    assert_eq!(second.sync_scope(text::stats).loads == 0, cured);
    second
}

#[tokio::test]
async fn a_full_folder_that_evicts_what_nobody_needs_is_no_problem() {
    let path = tempfile::tempdir().unwrap();
    for first in [0, 400, 800] {
        assert_eq!(run(folder(&path, false), read_all(first..first + 400)).await.problems(), [""; 0]);
    }
}

#[derive(Clone, PartialEq, Serialize, Deserialize, KeySegment)]
struct Account(u8, #[serde(skip)] bool);

#[cached(name = "balance", loader)]
async fn balance(account: Account) -> bool {
    account.1
}

/// Calls a function that another node could run. `prepare` gets the cache of the caller.
async fn in_cluster<T>(is_lossy: bool, prepare: impl AsyncFnOnce(&HydraCache) -> T) -> (Runtime, T) {
    let a = Node::start(settings("a", &[])).await;
    let b = Node::start(settings("b", &[&a])).await;
    let [caller, owner] = [&a, &b].map(|node| builder().cache(node.cache.clone()).build().unwrap());
    owner.serve_peers();
    let is_owned = |account: &Account| {
        let nodes = a.cluster.membership().nodes();
        nodes.owner(balance::key(account.clone()).as_str()).is_some_and(|node| !node.loaders().is_empty())
    };
    let owned = || (0..99).map(|id| Account(id, is_lossy)).find(is_owned);
    a.until("an owner that runs the function", |_| owned().is_some()).await;
    let prepared = prepare(&a.cache).await;
    for node in [&a, &b] {
        node.until_it_answers().await;
    }
    assert_eq!(caller.scope(balance(owned().unwrap())).await, is_lossy);
    (caller, prepared)
}

pub(crate) async fn lossy_argument(cured: bool) -> Runtime {
    in_cluster(!cured, async |_| ()).await.0
}

pub(crate) async fn followed(cured: bool) -> Runtime {
    let pool = pool().await;
    if cured {
        return in_cluster(false, async |cache| {
            OutboxRelay::new(pool).publish_for_cache(cache).run_once().await.unwrap()
        })
        .await
        .0;
    }
    let follow =
        async |cache: &HydraCache| OutboxFollower::new(pool).apply_to_cache(cache).start().await.unwrap();
    let (runtime, follower) = in_cluster(false, follow).await;
    follower.stop().await;
    runtime
}

/// The problems of a URL need no connection. The tests of `hydracache-cluster` try the cures on a server.
fn on_redis(scheme: &str, rest: &str) -> Runtime {
    let unused = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    built(on_tier(RedisTier::connect(format!("{scheme}://{unused}{rest}"))))
}

pub(crate) async fn timeout_as_parameter(cured: bool) -> Runtime {
    on_redis("redis", if cured { "" } else { "?timeout=5" })
}

pub(crate) async fn insecure(cured: bool) -> Runtime {
    on_redis("rediss", if cured { "" } else { "#insecure" })
}
