//! Reads during writes: unrelated ones cost few loads, and related ones stay final.

use std::cell::Cell;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};
use std::thread;

use futures_util::future::try_join_all;
use futures_util::poll;
use hydracache_cluster::RedisTier;
use hydracache_runtime::{CacheOptions, HydraCache, PlantedBug, plant};
use serde::{Deserialize, Serialize};

use crate::process::{PATIENT, Process, patient_cache, run};
use crate::server::{Server, on_both_servers};
use crate::support::function::{Function, late_tag};
use crate::support::source::Source;

const KEY: u64 = 7;

/// Replicas that read one row, whose value adds a tag, and a process that writes.
struct Fleet {
    replicas: Vec<Function>,
    writer: HydraCache,
    source: Arc<Source>,
}

impl Fleet {
    fn new(url: &str, replicas: usize) -> Self {
        let cache = || patient_cache(RedisTier::connect(url));
        let replicas = (0..replicas).map(|_| Function::new(cache())).collect();
        Self { replicas, writer: cache(), source: Source::new(KEY) }
    }

    /// Returns the version of the row. A load awaits `meanwhile` after it has read the source.
    async fn read(&self, replica: usize, meanwhile: impl Future<Output = ()>) -> u64 {
        let replica = &self.replicas[replica];
        let load = || async {
            let row = self.source.read();
            meanwhile.await;
            row
        };
        replica.cache.catch_up().await.unwrap();
        let row = replica.call_in_place(KEY, load).await;
        replica.cache.drain(PATIENT).await.unwrap();
        row.version
    }

    async fn write_row(&self) {
        self.source.bump();
        self.writer.invalidate_tag(late_tag(KEY)).await.unwrap();
    }

    /// Writes enough unrelated tags to change each epoch.
    async fn write_orders(&self) {
        try_join_all((0..100).map(|id| self.writer.invalidate_tag(format!("order:{id}")))).await.unwrap();
    }
}

#[test]
fn eight_replicas_load_twice_during_unrelated_writes_and_once_after_a_change() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let fleet = Fleet::new(&server.url(), 8);
        run(async {
            for (version, loads) in [(0, 2), (1, 3)] {
                for replica in (0..8).chain(0..8) {
                    assert_eq!(fleet.read(replica, fleet.write_orders()).await, version);
                }
                assert_eq!(fleet.source.loads(), loads);
                fleet.write_row().await;
            }
        });
    });
}

#[test]
fn the_record_of_a_disturbed_load_is_an_ordinary_miss() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let fleet = Fleet::new(&server.url(), 2);
        let other = &fleet.replicas[1];
        run(async {
            // This lists the type, so that `contains_key` and `expire` find the record.
            other.put(Source::new(KEY + 1).row()).await.unwrap();
            fleet.read(0, fleet.write_row()).await;
            assert!(server.command(&["KEYS", &format!("*:v:*:{KEY}")]).starts_with("*1\r\n"));
            assert!(!other.cache.contains_key(&Function::key(KEY)).await);
            other.expire(KEY).await.unwrap();
            assert_eq!(fleet.read(1, async {}).await, 1);
        });
        assert_eq!(other.cache.tier_status().unwrap().unreadable, 0);
    });
}

/// The row is written during a load that knows its tag from the record of an earlier one. Returns the number
/// of stale reads afterwards.
async fn write_of_a_likely_tag(server: &Server, url: &str) -> usize {
    let mut stale = 0;
    for (was_disturbed, is_evicted) in [(false, false), (false, true), (true, false), (true, true)] {
        server.command(&["FLUSHALL"]);
        let fleet = Fleet::new(url, 3);
        if was_disturbed {
            fleet.read(0, fleet.write_orders()).await;
        } else {
            fleet.read(0, async {}).await;
            fleet.write_row().await;
        }
        let write = async {
            fleet.write_row().await;
            if is_evicted {
                let marker = format!("{{hydracache}}:default:t:{}", late_tag(KEY));
                assert_eq!(server.command(&["DEL", &marker]), ":1\r\n");
            }
        };
        let overtaken = fleet.read(1, write).await;
        for replica in [2, 1, 0] {
            stale += usize::from(fleet.read(replica, async {}).await <= overtaken);
        }
    }
    stale
}

#[test]
fn a_write_of_a_likely_tag_during_the_load_is_final() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        // A report usually discards the load before its markers are compared.
        let without_reports = server.url() + "?protocol=resp2";
        assert_eq!(run(write_of_a_likely_tag(&server, &server.url())), 0);
        assert_eq!(run(write_of_a_likely_tag(&server, &without_reports)), 0);
        let _planted = plant(PlantedBug::LikelyTagIsTrusted);
        assert!(run(write_of_a_likely_tag(&server, &without_reports)) > 0, "the bug was not detected");
    });
}

thread_local! {
    /// Where the next drop of a [`SlowDrop`] on this thread announces itself, and what it then waits for.
    static GATE: Cell<Option<(mpsc::Sender<()>, mpsc::Receiver<()>)>> = const { Cell::new(None) };
}

/// Stops its invalidation after the change of the memory, and before the message is queued.
#[derive(Clone, Serialize, Deserialize)]
struct SlowDrop;

impl Drop for SlowDrop {
    fn drop(&mut self) {
        if let Some((arrived, opened)) = GATE.take() {
            arrived.send(()).unwrap();
            opened.recv().unwrap();
        }
    }
}

#[test]
fn a_read_uses_redis_while_another_thread_invalidates() {
    on_both_servers(|| {
        let Some(server) = Server::start() else { return };
        let [here, there] = [(); 2].map(|()| Process::patient(server.tier(), &Arc::default()));
        let (arrived, has_arrived) = mpsc::channel();
        let (open, opened) = mpsc::channel();
        let cache = here.cache.clone();
        // Unlike a `put`, a `fill` gives no background task a reference to the value.
        let token = cache.fill_token("order").unwrap();
        assert!(cache.fill(&token, SlowDrop, CacheOptions::new()).unwrap());
        let writer = thread::spawn(move || {
            GATE.set(Some((arrived, opened)));
            cache.invalidate_key("order").wait_blocking().unwrap();
        });
        has_arrived.recv().unwrap();
        run(async {
            there.read("price").await;
            there.cache.drain(PATIENT).await.unwrap();
            let mut read = pin!(here.read("price"));
            assert!(poll!(&mut read).is_pending());
            open.send(()).unwrap();
            writer.join().unwrap();
            read.await;
        });
        assert_eq!((here.loads.load(Ordering::SeqCst), here.status().skipped), (0, 0));
    });
}
