//! Today's code reads the samples that earlier releases wrote, and writes what the previous release can read.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};

use hydracache::bus::CacheInvalidationFrame;
use hydracache::cluster::{ClusterCandidate, ClusterMembership};
use hydracache::{CacheOptions, HydraCache, Runtime};
use hydracache_cluster::core::Message;
use hydracache_cluster::storage::{LogStore as _, RedbLogStore};
use hydracache_compatibility::samples::{bus_messages, outbox_rows, profile, read_records};
use hydracache_compatibility::service::{Service, WAYS};
use hydracache_compatibility::shared_samples::{
    CLUSTER, SHARED, cluster_messages, only_node, read_page, read_shared, toggle_server_id, with_tier,
};
use hydracache_compatibility::unique_name;
use hydracache_db::outbox::{self, OutboxFollower};
use hydracache_db::sqlx::sqlx::{self, SqlitePool};
use redis::Commands as _;

/// An outbox row that is only read. Writers send `db:%*:number:tag`, which covers all database namespaces.
const TAG_OF_ONE_NAMESPACE: &str = "tag tag default db:db:number:tag";

/// The files with this name, one for each release that has changed their contents.
pub(crate) fn samples(name: &str) -> Vec<PathBuf> {
    let releases = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("samples")).unwrap();
    let files: Vec<_> =
        releases.map(|release| release.unwrap().path().join(name)).filter(|file| file.exists()).collect();
    assert!(!files.is_empty(), "no release has a sample `{name}`");
    files
}

fn records(name: &str) -> Vec<(String, Vec<u8>)> {
    samples(name).iter().flat_map(|file| read_records(file).unwrap()).collect()
}

#[tokio::test]
async fn encoded_values() {
    for (key, bytes) in records("values.txt") {
        let cache = HydraCache::local().build();
        cache.put_encoded(&key, bytes.clone(), CacheOptions::new()).await.unwrap();
        assert_eq!(cache.get(&key).await.unwrap(), Some(profile(1)));
        // The previous release checks these parts of the header when it takes bytes: magic, format and type.
        cache.put("new", profile(1), CacheOptions::new()).await.unwrap();
        let new = cache.get_encoded("new").await.unwrap().unwrap();
        assert_eq!((&new[..3], &new[4..12]), (&bytes[..3], &bytes[4..12]));
    }
}

#[test]
fn bus_frames() {
    let expected: HashMap<_, _> = bus_messages().into_iter().collect();
    for (name, bytes) in records("frames.txt") {
        let frame = CacheInvalidationFrame::new("orders", expected[&*name].clone());
        assert_eq!(CacheInvalidationFrame::decode(&bytes).unwrap(), frame);
        assert_eq!(frame.encode().unwrap(), bytes, "{name}");
    }
}

#[tokio::test]
async fn rows_of_the_outbox() {
    let (folder, runtime) = (tempfile::tempdir().unwrap(), Runtime::isolated());
    let service = Service::new(runtime.default_cache().clone(), folder.path());
    let pool =
        SqlitePool::connect(&format!("sqlite://{}/db?mode=rwc", folder.path().display())).await.unwrap();
    outbox::migrate(&pool).await.unwrap();
    let follower = OutboxFollower::new(pool.clone()).apply_to(&service.db).start().await.unwrap();
    let today = runtime.scope(outbox_rows(&service)).await.unwrap();
    for sample in samples("outbox_rows.txt") {
        let rows = fs::read_to_string(sample).unwrap();
        let mut still_written = rows.lines().filter(|row| *row != TAG_OF_ONE_NAMESPACE);
        assert!(still_written.all(|row| today.lines().any(|written| written == row)), "{rows}\n{today}");
        for way in WAYS {
            service.db.cache().flush().await.unwrap();
            for version in ["1", "2"] {
                fs::write(folder.path().join(way), version).unwrap();
                assert_eq!(runtime.scope(service.read(way)).await.unwrap(), 1);
            }
            for row in rows.lines().filter_map(|row| row.strip_prefix(way)) {
                let insert =
                    sqlx::query("insert into hydracache_outbox (kind, cache, name) values (?, ?, ?)");
                row.split_whitespace()
                    .fold(insert, |insert, column| insert.bind(column))
                    .execute(&pool)
                    .await
                    .unwrap();
            }
            follower.caught_up().await.unwrap();
            assert_eq!(runtime.scope(service.read(way)).await.unwrap(), 2, "{way}");
        }
    }
}

#[tokio::test]
async fn redis_records() {
    let url = std::env::var("HYDRACACHE_TEST_REDIS").expect("`cargo xtask servers` starts Redis");
    let mut server = redis::Client::open(&*url).unwrap().get_connection().unwrap();
    for sample in samples("redis.txt") {
        let prefix = unique_name();
        for (name, bytes) in read_records(&sample).unwrap() {
            let stored = toggle_server_id(&mut server, bytes).unwrap();
            () = server.set_ex(format!("{{{prefix}}}:{name}"), stored, 600).unwrap();
        }
        let cache = with_tier(&url, &prefix);
        for (key, length) in SHARED {
            assert!(read_shared(&cache, key, 0).await.unwrap() == profile(length), "{key} was loaded again");
        }
        cache.invalidate_tag("profiles").await.unwrap();
        assert_eq!(read_shared(&with_tier(&url, &prefix), SHARED[0].0, 0).await.unwrap(), profile(0));
    }
}

#[tokio::test]
async fn a_nested_value_in_redis_depends_on_what_it_was_made_of() {
    let url = std::env::var("HYDRACACHE_TEST_REDIS").expect("`cargo xtask servers` starts Redis");
    let mut server = redis::Client::open(&*url).unwrap().get_connection().unwrap();
    for sample in samples("redis_nested.txt") {
        let prefix = unique_name();
        // Without the inner value, only the record of the outer one can give the answer.
        let records = read_records(&sample).unwrap().into_iter();
        for (name, bytes) in records.filter(|(name, _)| !(name.contains(":v:") && name.ends_with(":small"))) {
            let stored = toggle_server_id(&mut server, bytes).unwrap();
            () = server.set_ex(format!("{{{prefix}}}:{name}"), stored, 600).unwrap();
        }
        let cache = with_tier(&url, &prefix);
        assert_eq!(read_page(&cache, 0).await.unwrap(), profile(1));
        cache.invalidate_tag("profiles").await.unwrap();
        assert_eq!(read_page(&with_tier(&url, &prefix), 0).await.unwrap(), profile(0));
    }
}

/// During a rolling deploy, the nodes of both releases must choose the same owner.
#[test]
fn owners_of_keys() {
    let membership = ClusterMembership::new("orders");
    for (name, weight) in [("a", 1), ("b", 2), ("c", 0)] {
        membership.join(ClusterCandidate::member(name).weight(weight)).unwrap();
    }
    let nodes = membership.nodes();
    let owners: String = (0..16).map(|id| nodes.owner(&format!("user:{id}")).unwrap().node_id()).collect();
    assert_eq!(owners, "bbaabbbbabbaaabb");
}

#[test]
fn messages_of_the_cluster() {
    let expected: HashMap<_, _> = cluster_messages().unwrap().into_iter().collect();
    for (name, bytes) in records("cluster_messages.txt") {
        assert_eq!(expected[&*name].encode(CLUSTER), bytes, "{name}");
        assert_eq!(Message::decode(CLUSTER, &bytes.into()).unwrap(), expected[&*name]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_of_the_cluster() {
    for sample in samples("cluster.log") {
        let copy = tempfile::NamedTempFile::new().unwrap();
        fs::copy(sample, &copy).unwrap();
        let saved = RedbLogStore::open(&copy).unwrap().read().unwrap();
        assert!(saved.entries.iter().any(|entry| entry.data.ends_with(b"profiles")), "{saved:?}");
        let cluster = only_node(copy.path()).await.unwrap();
        cluster.member_cache().start().await.unwrap().invalidate_tag("profiles").await.unwrap();
        let status = cluster.status();
        assert!(
            status.member == saved.hard_state.vote && status.position > saved.hard_state.commit,
            "{status:?}"
        );
    }
}
