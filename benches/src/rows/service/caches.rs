//! The compared caches of a service. Each peer uses the argument itself as its key.

use std::convert::Infallible;
use std::hint::black_box;
use std::sync::Arc;
use std::time::Duration;

use cached::{ConcurrentCached as _, ConcurrentCachedAsync as _};
use foyer_memory::{CacheBuilder, S3FifoConfig};
use hydracache::{Runtime, Tag};

use super::replay::{LOADS, Player, Turn, WAITS};
use crate::workload::{Customer, wait_once};

pub(super) const CAPACITY: usize = 32_768;
const TTL: Duration = Duration::from_secs(3600);

async fn load(id: u64) -> Result<Customer, Infallible> {
    if WAITS.get() {
        wait_once().await;
    }
    LOADS.set(LOADS.get() + 1);
    Ok(Customer::of(id))
}

/// The compiler must not leave out the clone of the row.
fn id_of<E>(found: Result<Customer, E>) -> u64 {
    black_box(found).map_or(u64::MAX, |customer| customer.id)
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{id}"])]
async fn customer(id: u64) -> Result<Customer, Infallible> {
    load(id).await
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{login}"], cache = "strings")]
async fn by_login(login: String) -> Result<Customer, Infallible> {
    load(login.trim_start_matches("login-").parse().unwrap_or(u64::MAX)).await
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{id}"], cache = "shared", memory_only)]
async fn shared(id: u64) -> Result<Arc<Customer>, Infallible> {
    load(id).await.map(Arc::new)
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{id}"], cache = "s3_fifo")]
async fn in_s3_fifo(id: u64) -> Result<Customer, Infallible> {
    load(id).await
}

#[hydracache::cached(crate = ::hydracache, ttl = "1h", tags = ["customer:{id}"], cache = "node")]
async fn in_node(id: u64) -> Result<Customer, Infallible> {
    load(id).await
}

#[cached::macros::concurrent_cached(max_size = 32768, ttl_secs = 3600)]
async fn peer(id: u64) -> Result<Customer, Infallible> {
    load(id).await
}

fn ours(by_tag: bool) -> Player {
    let (cache, read) = (Runtime::current().default_cache().clone(), async |id| id_of(customer(id).await));
    if by_tag {
        Player::new("HydraCache", read, async move |id| {
            drop(cache.invalidate_tag(Tag::entity("customer", id)).await);
        })
    } else {
        Player::new("HydraCache", read, async |id| drop(customer::invalidate(id).await))
    }
}

/// HydraCache, quick_cache, `cached`, foyer and moka. The peers are empty. They have no tags, so they always
/// remove the key.
pub(super) fn with_peers(by_tag: bool) -> Vec<Player> {
    vec![ours(by_tag), quick(), of_cached(), foyer(), moka()]
}

/// HydraCache with an integer argument, and then in other forms.
pub(super) fn variants(with_node: bool) -> Vec<Player> {
    let with_strings = |turn: &Turn<'_>| {
        let read = async |login| id_of(by_login(login).await);
        turn.replay(|id| format!("login-{id}"), read, async |login| drop(by_login::invalidate(login).await))
    };
    let read_shared = async |id| black_box(shared(id).await).map_or(u64::MAX, |customer| customer.id);
    let mut players = vec![
        ours(false),
        Player { name: "`String` argument", play: Box::new(with_strings) },
        Player::new("`Arc` value", read_shared, async |id| drop(shared::invalidate(id).await)),
        Player::new(
            "`Eviction::S3Fifo`",
            async |id| id_of(in_s3_fifo(id).await),
            async |id| drop(in_s3_fifo::invalidate(id).await),
        ),
    ];
    let invalidate = async |id| drop(in_node::invalidate(id).await);
    players.extend(
        with_node.then(|| Player::new("cluster node", async |id| id_of(in_node(id).await), invalidate)),
    );
    players
}

fn quick() -> Player {
    let cache = Arc::new(quick_cache::sync::Cache::new(CAPACITY));
    let same = Arc::clone(&cache);
    let read = async move |id| id_of(cache.get_or_insert_async(&id, load(id)).await);
    Player::new("quick_cache", read, async move |id| drop(same.remove(&id)))
}

fn of_cached() -> Player {
    PEER.get().inspect(|cache| _ = cache.cache_clear());
    Player::new(
        "`cached`",
        async |id| id_of(peer(id).await),
        async |id| {
            if let Some(cache) = PEER.get() {
                drop(cache.async_cache_remove(&id).await);
            }
        },
    )
}

fn foyer() -> Player {
    let cache: foyer_memory::Cache<u64, Customer> =
        CacheBuilder::new(CAPACITY).with_eviction_config(S3FifoConfig::default()).build();
    let same = cache.clone();
    let read =
        async move |id| id_of(cache.get_or_fetch(&id, || load(id)).await.map(|found| found.value().clone()));
    Player::new("foyer", read, async move |id| drop(same.remove(&id)))
}

fn moka() -> Player {
    let cache = moka::future::Cache::builder().max_capacity(CAPACITY as u64).time_to_live(TTL).build();
    let same = cache.clone();
    let read = async move |id| id_of(cache.try_get_with(id, load(id)).await);
    Player::new("moka", read, async move |id| same.invalidate(&id).await)
}
