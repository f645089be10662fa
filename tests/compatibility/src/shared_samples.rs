//! Writes samples of Redis records, and of the log and the messages of a cluster.

use std::convert::Infallible;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use hydracache::cluster::{ClusterCandidate, ClusterGeneration};
use hydracache::{CacheOptions, HydraCache, LocalBuilder};
use hydracache_cluster::core::{Command, Invalidations, Member, MemberConfig, Message, ProcessId, TICK};
use hydracache_cluster::raft::{Members, SavedLog};
use hydracache_cluster::registry::{JoinId, NodeChange, NodeStart};
use hydracache_cluster::{HydraCluster, RedisTier};
use redis::Commands as _;

use crate::samples::{Profile, profile, write_records};
use crate::{for_all_builds, unique_name};

/// The id of the cluster in the messages.
pub const CLUSTER: u128 = 7;

/// The keys in Redis, and the lengths of their values. The large one is compressed.
pub const SHARED: [(&str, usize); 2] = [("profile:small", 1), ("profile:large", 20_000)];

/// Writes the samples into a folder.
pub async fn write(folder: &Path, redis: &str) -> Result<()> {
    write_records(&folder.join("redis.txt"), redis_records(redis, read_all_shared).await?)?;
    let nested = redis_records(redis, async |cache| read_page(cache, 1).await.map(drop)).await?;
    write_records(&folder.join("redis_nested.txt"), nested)?;
    let messages = cluster_messages()?.into_iter().map(|(name, message)| (name, message.encode(CLUSTER)));
    write_records(&folder.join("cluster_messages.txt"), messages)?;
    let cluster = only_node(&folder.join("cluster.log")).await?;
    let cache = cluster.member_cache().start().await?;
    cache.invalidate_tag("profiles").await?;
    Ok(cluster.stop().await?)
}

/// A cache with Redis as its second tier.
pub fn with_tier(url: &str, prefix: &str) -> HydraCache {
    on_redis(HydraCache::local(), url, prefix)
}

fn on_redis(settings: LocalBuilder, url: &str, prefix: &str) -> HydraCache {
    settings.tier(RedisTier::connect(url).prefix(prefix)).tier_timeout(Duration::from_secs(30)).build()
}

/// Reads a shared value. If it is missing, the source has one of this length.
pub async fn read_shared(cache: &HydraCache, key: &str, length: usize) -> Result<Profile> {
    let load = move || async move { Ok::<_, Infallible>(profile(length)) };
    Ok(cache.get_or_load(key, CacheOptions::new().tag("profiles"), load).await?)
}

/// Reads a value that is made of a shared one, and has no tag of its own.
pub async fn read_page(cache: &HydraCache, length: usize) -> Result<Profile> {
    let inner = cache.clone();
    let load = move || async move { read_shared(&inner, SHARED[0].0, length).await };
    Ok(cache.get_or_load("page", CacheOptions::new(), load).await?)
}

async fn read_all_shared(cache: &HydraCache) -> Result<()> {
    for (key, length) in SHARED {
        read_shared(cache, key, length).await?;
    }
    Ok(())
}

/// What `read` leaves in Redis.
pub(crate) async fn redis_records(
    url: &str,
    read: impl AsyncFn(&HydraCache) -> Result<()>,
) -> Result<Vec<(String, Vec<u8>)>> {
    let prefix = unique_name();
    let caches = [(); 2].map(|()| on_redis(for_all_builds(), url, &prefix));
    // The second cache waits until the first one has stored the values.
    for cache in &caches {
        read(cache).await?;
        // It does not wait for the inner values of a hit.
        cache.drain(Duration::from_secs(30)).await?;
    }
    let mut server = redis::Client::open(url)?.get_connection()?;
    let prefix = format!("{{{prefix}}}:");
    let mut records = Vec::new();
    for name in server.keys::<_, Vec<String>>(format!("{prefix}*"))? {
        let stored = server.get(&name)?;
        records.push((name[prefix.len()..].to_owned(), toggle_server_id(&mut server, stored)?));
    }
    records.sort();
    Ok(records)
}

/// A stored marker is mixed with the id of its server. This removes the id for a sample, and adds it for a
/// server.
pub fn toggle_server_id(server: &mut redis::Connection, stored: Vec<u8>) -> Result<Vec<u8>> {
    let Ok(marker) = <[u8; 16]>::try_from(&stored[..]) else { return Ok(stored) };
    let info: redis::InfoDict = redis::cmd("INFO").arg("replication").query(server)?;
    let id: String = info.get("master_replid").context("the server has no id")?;
    Ok((u128::from_le_bytes(marker) ^ xxhash_rust::xxh3::xxh3_128(id.as_bytes())).to_le_bytes().into())
}

/// Starts a cluster of one node.
pub async fn only_node(log: &Path) -> Result<Arc<HydraCluster>> {
    Ok(HydraCluster::builder("samples").node_id("a").listen("127.0.0.1:0").log_file(log).start().await?)
}

/// One message of each kind, with a name.
pub fn cluster_messages() -> Result<Vec<(&'static str, Message)>> {
    let (process, sent_at) = (ProcessId(1 << 100), Duration::new(3, 4));
    let start = || NodeStart { node_id: "a".to_owned(), generation: ClusterGeneration::new(5) };
    let candidate =
        ClusterCandidate::member("a").generation(ClusterGeneration::new(5)).address("10.0.0.1:7400");
    let invalidations = Invalidations::Listed(vec!["frame".into()]);
    let (members, registry) = (Some(Members::founding([1, 2], [3])), Some(Arc::default()));
    Ok(vec![
        ("raft", request_for_a_vote()?),
        ("request_lease", Message::RequestLease { process, applied: 1, sent_at }),
        ("applied", Message::Applied { process, applied: 1 }),
        ("release", Message::Release { process }),
        ("invalidate", Message::Invalidate { process, batch: 2, invalidations }),
        ("join", Message::ChangeNode(NodeChange::Join { id: JoinId { process, attempt: 1 }, candidate })),
        ("ready", Message::ChangeNode(NodeChange::Ready(start()))),
        (
            "set_loaders",
            Message::ChangeNode(NodeChange::SetLoaders(start(), ["users.get".to_owned()].into())),
        ),
        ("leave", Message::ChangeNode(NodeChange::Leave(start()))),
        ("evict", Message::ChangeNode(NodeChange::Evict(start()))),
        ("grant_lease", Message::GrantLease { process, sent_at }),
        ("final", Message::Final { process, batch: 2, position: 9 }),
        ("follow", Message::Follow { process, applied: 1, epoch: 2, registry_epoch: 3 }),
        (
            "followed",
            Message::Followed {
                process,
                from: 1,
                to: 2,
                invalidations: Invalidations::Everything,
                members,
                registry,
            },
        ),
    ])
}

/// The first message of raft that a member sends.
fn request_for_a_vote() -> Result<Message> {
    let log = SavedLog::founding(Members::founding([1, 2], []));
    let mut member = Member::start(MemberConfig::new(1, ProcessId(1)), log, Duration::ZERO)?;
    let mut commands = (1..1000).flat_map(|tick| {
        member.tick(TICK * tick);
        member.take_commands()
    });
    let request = commands.find_map(|command| match command {
        Command::Send { message: message @ Message::Raft(_), .. } => Some(message),
        _ => None,
    });
    request.context("the member has begun no election")
}
