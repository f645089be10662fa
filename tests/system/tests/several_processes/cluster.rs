//! Annotated functions that the owner of a key runs for the other nodes.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::cluster::ClusterControlPlane as _;
use hydracache::{HydraCache, Runtime, cached};
use test_fixtures::nodes::{Node, three};
use tokio::sync::Mutex;

/// What the function reads.
static SOURCE: AtomicU64 = AtomicU64::new(0);
static LOADS: AtomicU64 = AtomicU64::new(0);

/// Held by tests that use the source.
static TURN: Mutex<()> = Mutex::const_new(());

#[cached(name = "network.number", key = "number:{id}", tags = ["numbers"], loader)]
async fn number(id: u64) -> u64 {
    LOADS.fetch_add(1, Ordering::SeqCst);
    let _ = id;
    SOURCE.load(Ordering::SeqCst)
}

/// Lets each node run the function for the others.
pub(crate) async fn runtimes(caches: [&HydraCache; 3]) -> [Runtime; 3] {
    let runtimes = caches.map(|cache| Runtime::builder().cache(cache.clone()).build().unwrap());
    runtimes.iter().for_each(Runtime::serve_peers);
    runtimes
}

/// An argument whose key belongs to the node `b`. Waits until all nodes know that `b` runs the function:
/// others run it themselves.
pub(crate) async fn owned_by_b(nodes: [&Node; 3]) -> u64 {
    loop {
        let members = nodes.map(|node| node.cluster.membership().nodes());
        let is_owned = |id: &u64| {
            members.iter().all(|members| {
                let owner = members.owner(number::key(*id).as_str());
                owner.is_some_and(|owner| owner.node_id() == "b" && !owner.loaders().is_empty())
            })
        };
        if let Some(id) = (0..100).find(is_owned) {
            return id;
        }
        tokio::task::yield_now().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_owner_runs_a_function_once_and_copies_are_kept_as_long_as_allowed() {
    let _turn = TURN.lock().await;
    SOURCE.store(0, Ordering::SeqCst);
    LOADS.store(0, Ordering::SeqCst);
    let [a, b, c] = three().await;
    // Another cache of the node `c`, without copies of the values of others.
    let without_copies = c.cluster.client_cache().near_ttl(Duration::ZERO).start().await.unwrap();
    let runtimes = runtimes([&a.cache, &b.cache, &without_copies]).await;
    let id = owned_by_b([&a, &b, &c]).await;
    for runtime in &runtimes {
        assert_eq!(runtime.scope(number(id)).await, 0);
    }
    assert_eq!(LOADS.load(Ordering::SeqCst), 1, "the owner has run it for all");
    let entries = async |cache: &HydraCache| cache.diagnostics().await.estimated_entries;
    assert_eq!((entries(&a.cache).await, entries(&without_copies).await), (1, 0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_another_definition_loads_the_value_itself() {
    let _turn = TURN.lock().await;
    SOURCE.store(0, Ordering::SeqCst);
    let [a, b, c] = three().await;
    let [_of_a, of_b, _of_c] = runtimes([&a.cache, &b.cache, &c.cache]).await;
    let id = owned_by_b([&a, &b, &c]).await;
    assert_eq!(of_b.scope(number(id)).await, 0);
    SOURCE.store(1, Ordering::SeqCst);
    for (node, setting) in [(&a, "version = 2"), (&c, "memory_only = true")] {
        let config = hydracache::settings::HydraCacheConfig::from_toml(&format!(
            "functions.'network.number'.{setting}"
        ));
        let runtime = Runtime::builder().cache(node.cache.clone()).config(config).build().unwrap();
        assert_eq!(runtime.scope(number(id)).await, 1, "{setting}");
    }
}

/// What the node `a` gets from an owner that has missed an invalidation.
async fn read_after_a_missed_invalidation() -> u64 {
    SOURCE.store(0, Ordering::SeqCst);
    let [a, b, c] = three().await;
    let [of_a, of_b, _of_c] = runtimes([&a.cache, &b.cache, &c.cache]).await;
    let id = owned_by_b([&a, &b, &c]).await;
    // It no longer follows the log, but still answers requests. Its cache keeps what it loads from now on.
    b.cluster.stop().await.unwrap();
    assert_eq!(of_b.scope(number(id)).await, 0);
    SOURCE.store(1, Ordering::SeqCst);
    while a.cache.invalidate_tag("numbers").await.is_err() {}
    a.until_it_answers().await;
    of_a.scope(number(id)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_owner_without_a_lease_refuses_to_answer() {
    let _turn = TURN.lock().await;
    assert_eq!(read_after_a_missed_invalidation().await, 1);
}

#[cached(name = "network.slow", loader)]
async fn slow(id: u64) -> u64 {
    tokio::time::sleep(Duration::from_secs(20)).await;
    id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_that_wait_for_a_slow_source_cost_no_lease() {
    let [a, b, c] = three().await;
    let runtimes = runtimes([&a.cache, &b.cache, &c.cache]).await;
    owned_by_b([&a, &b, &c]).await;
    let (members, mut calls) = (a.cluster.membership().nodes(), tokio::task::JoinSet::new());
    let is_of_b = |id: &u64| members.owner(slow::key(*id).as_str()).unwrap().node_id() == "b";
    for id in (0..100_000).filter(is_of_b).take(1_100) {
        let runtime = runtimes[0].clone();
        calls.spawn(async move { assert_eq!(runtime.scope(slow(id)).await, id) });
        // On a busy machine, opening all connections at once would delay the heartbeats for a second. The
        // round trip of a write lets the network catch up.
        if calls.len() % 20 == 0 {
            a.cache.invalidate_tag("other").await.unwrap();
        }
    }
    let (calls, mut pace) =
        (tokio::spawn(calls.join_all()), tokio::time::interval(Duration::from_millis(50)));
    while !calls.is_finished() {
        pace.tick().await;
        assert!([&a, &b, &c].iter().all(|node| node.cluster.has_lease()));
    }
    assert_eq!(calls.await.unwrap().len(), 1_100);
    assert!(b.cache.stats().loads > 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deadline_is_inherited_through_the_owner() {
    #[cached(ttl = |_| Duration::from_secs(2))]
    fn ticket(id: u64) -> u64 {
        id
    }
    #[cached(name = "network.pass", ttl = "1h", loader)]
    async fn pass(id: u64) -> u64 {
        ticket(id)
    }
    #[cached(ttl = "1h")]
    async fn gate(id: u64) -> u64 {
        pass(id).await
    }

    let [a, b, c] = three().await;
    let [of_a, _of_b, _of_c] = runtimes([&a.cache, &b.cache, &c.cache]).await;
    owned_by_b([&a, &b, &c]).await;
    let test = async {
        let mut id = 0;
        while pass::stats().loaded_by_owner == 0 {
            id += 1;
            gate(id).await;
        }
        test_tools::wait::eventually(async || gate::peek(id).is_none()).await;
    };
    of_a.scope(test).await;
}
