//! Tasks and threads that stay a part of the loader or the write that has started them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use hydracache::nested::{tracked, tracked_sync};
use hydracache::prelude::*;
use hydracache::{spawn, spawn_blocking};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::support::isolated;

type Source = Arc<AtomicU64>;

#[cached(skip(source), tags = ["spawned"])]
fn row(source: &Source) -> u64 {
    source.load(SeqCst)
}

/// Reads the row in another task.
async fn read_elsewhere(way: u8, source: Source) -> u64 {
    let read = move || row(&source);
    let task = match way {
        0 => spawn_blocking(read),
        1 => spawn(async move { read() }),
        2 => tokio::task::spawn_blocking(tracked_sync(read)),
        _ => tokio::spawn(tracked(async move { read() })),
    };
    task.await.unwrap()
}

#[cached(skip(source))]
async fn page(way: u8, source: Source) -> u64 {
    read_elsewhere(way, source).await
}

#[cached(skip(source), independent)]
async fn lagging(way: u8, source: Source) -> u64 {
    read_elsewhere(way, source).await
}

#[invalidates(tags = ["spawned"])]
async fn increment(way: u8, source: Source) -> [u64; 2] {
    source.fetch_add(1, SeqCst);
    [read_elsewhere(way, source.clone()).await, lagging(way, source).await]
}

#[hydracache::test]
async fn dependencies_and_reading_back_reach_other_tasks() {
    let source = Source::default();
    for way in 0..4 {
        let before = page(way, source.clone()).await;
        assert_eq!(increment(way, source.clone()).await, [before + 1; 2], "way {way}");
        assert_eq!(page(way, source.clone()).await, before + 1, "way {way}");
        assert_eq!(lagging::peek(way), None, "what a write has read may not be committed");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_spawned_task_has_the_caches_of_its_caller() {
    for way in 0..2 {
        isolated(async {
            read_elsewhere(way, Arc::new(7.into())).await;
            assert_eq!(row::peek(), Some(7));
        })
        .await;
    }
}

#[invalidates(tags = ["spawned"], at = "always")]
fn start_job(begin: oneshot::Receiver<()>) -> JoinHandle<u64> {
    spawn_blocking(|| {
        begin.blocking_recv().unwrap();
        row(&Arc::new(3.into()))
    })
}

#[hydracache::test]
async fn a_task_that_outlives_its_write_uses_the_cache_again() {
    let (begin, begun) = oneshot::channel();
    let job = start_job(begun);
    begin.send(()).unwrap();
    assert_eq!((job.await.unwrap(), row::peek()), (3, Some(3)));
}
