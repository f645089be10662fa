//! Writes of ids that the writer has never read. The server does not track their tags.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::{join_all, try_join_all};
use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheOptions, PlantedBug, plant};

use crate::process::{PATIENT, Process, patient_cache, run};
use crate::server::{Server, on_both_servers};
use crate::support::function::{Function, declared_tag, late_tag};
use crate::support::source::Source;

/// Deletes the keys that would expire sooner or later.
const EXPIRE_ALL: &str = "\
for _, name in ipairs(redis.call('KEYS', '*')) do
  if redis.call('PTTL', name) >= 0 then redis.call('DEL', name) end
end";

#[test]
fn a_full_server_recovers_when_its_keys_have_expired() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let [writer, reader] = [(); 2].map(|()| Process::patient(server.tier(), &Arc::default()));
        run(async {
            reader.share("key").await;
            let used: u64 = server.info("used_memory").parse().unwrap();
            server.set("maxmemory", &(used + 700_000).to_string());
            // The names alone need more memory than the server has.
            for batch in 0..100 {
                let tags = (0..40).map(|id| format!("parcel:{batch}:{id:x<200}"));
                try_join_all(tags.map(|tag| writer.cache.invalidate_tag(tag))).await.unwrap();
            }
            assert!(server.command(&["INFO", "errorstats"]).contains("OOM"));

            reader.source.store(1, Ordering::SeqCst);
            writer.cache.invalidate_tag("numbers").await.unwrap();
            reader.cache.catch_up().await.unwrap();
            assert_eq!(reader.read("key").await, 1, "an untracked write is final on a full server");

            server.command(&["EVAL", EXPIRE_ALL, "0"]);
            server.until(&["SET", "greeting", "hello"], "+OK");
            writer.share("other").await;
        });
    });
}

/// Each process writes a new row twice while it reads the row for the first time. Returns whether a read
/// after `catch_up` has missed a write that had returned before.
async fn has_stale_read(processes: &[Function], key: u64) -> bool {
    let source = Source::new(key);
    let acknowledged = AtomicU64::new(0);
    let tag = if key.is_multiple_of(2) { declared_tag(key) } else { late_tag(key) };
    let is_stale = async |process: &Function| {
        let floor = acknowledged.load(Ordering::SeqCst);
        process.cache.catch_up().await.unwrap();
        process.call(key, || source.load()).await.version < floor
    };
    let write = async |process: &Function| {
        let version = source.bump();
        process.cache.invalidate_tag(&tag).await.unwrap();
        acknowledged.fetch_max(version, Ordering::SeqCst);
    };
    let race = async |process: &Function| {
        tokio::join!(process.call(key, || source.load()), write(process));
        tokio::join!(is_stale(process), write(process)).0
    };
    let mut reads = join_all(processes.iter().map(&race)).await;
    reads.extend(join_all(processes.iter().map(&is_stale)).await);
    // Now the processes hold copies, so the race must have left the tag tracked.
    write(&processes[0]).await;
    reads.extend(join_all(processes.iter().map(&is_stale)).await);
    reads.contains(&true)
}

async fn first_stale_row(server: &Server, keys: std::ops::Range<u64>) -> Option<u64> {
    let processes = [(); 3].map(|()| Function::new(patient_cache(server.tier())));
    for key in keys {
        if has_stale_read(&processes, key).await {
            return Some(key);
        }
    }
    None
}

#[test]
fn writes_that_race_with_the_first_read_of_their_tag_are_final() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        assert_eq!(run(first_stale_row(&server, 0..30)), None);
        let _planted = plant(PlantedBug::NoMarkerCheck);
        assert!(run(first_stale_row(&server, 30..10_000)).is_some(), "the bug was not detected");
    });
}

/// Two processes put different values under new keys at once. Returns a key for which both keep their own.
async fn first_disagreement(tier: impl Fn() -> RedisTier, keys: u32) -> Option<String> {
    let both = [(); 2].map(|()| patient_cache(tier()));
    for key in (0..keys).map(|id| format!("order:{id}")) {
        let puts = both.iter().zip(0_u32..).map(|(cache, value)| cache.put(&key, value, CacheOptions::new()));
        try_join_all(puts).await.unwrap();
        for cache in &both {
            cache.drain(PATIENT).await.unwrap();
            cache.catch_up().await.unwrap();
        }
        if both.iter().all(|cache| cache.peek::<u32>(&key).unwrap().is_some()) {
            return Some(key);
        }
    }
    None
}

#[test]
fn at_most_one_of_two_overlapping_puts_survives() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        assert_eq!(run(first_disagreement(|| server.tier(), 50)), None);
        let with_bug = || server.tier().prefix("planted").with_untracked_keys();
        assert!(run(first_disagreement(with_bug, 10_000)).is_some(), "the bug was not detected");
    });
}
