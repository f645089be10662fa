//! A write that reads its result back through a cached function gets the new value.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Waker};

use hydracache::testing::InMemoryTier;
use hydracache::{CacheOptions, Runtime, cache_put, cached, invalidates};
use tokio::sync::Semaphore;

use crate::name_collisions::process;

#[cached(skip(source), tags = ["back:{id}"])]
fn row(source: &AtomicU64, id: u64) -> u64 {
    source.load(SeqCst)
}

#[cached(skip(source))]
fn page(source: &AtomicU64) -> u64 {
    row(source, 1)
}

#[cached(skip(source))]
fn long_page(source: &AtomicU64) -> u64 {
    (1..400).map(|id| row(source, id)).max().unwrap()
}

#[cached(skip(source), tags = |row| ["back:{row.0}"])]
fn by_name(source: &AtomicU64) -> (u64, u64) {
    (1, source.load(SeqCst))
}

#[cached(bulk = ids, skip(source), tags = ["back:1"])]
fn rows(source: &AtomicU64, ids: &[u64]) -> HashMap<u64, u64> {
    ids.iter().map(|&id| (id, source.load(SeqCst))).collect()
}

type Read = fn(&AtomicU64) -> u64;

macro_rules! writes {
    ($(#[$attribute:meta] $name:ident,)*) => {
        $(#[$attribute]
        fn $name(source: &AtomicU64, read: Read) -> u64 {
            read(source);
            source.fetch_add(1, SeqCst);
            read(source)
        })*
    };
}

writes! {
    #[invalidates(tags = ["back:1"])] by_tag,
    #[invalidates(row(1))] by_key,
    #[invalidates(all(row))] by_function,
    #[cache_put(row(1))] by_put,
}

#[invalidates(row(result.0), new_row = false)]
fn by_key_of_result(source: &AtomicU64, read: Read) -> (u64, u64) {
    source.fetch_add(1, SeqCst);
    (1, read(source))
}

#[invalidates(tags = ["back:{result.0}"], new_row = false)]
fn by_tag_of_result(source: &AtomicU64, read: Read) -> (u64, u64) {
    source.fetch_add(1, SeqCst);
    (1, read(source))
}

#[track_caller]
fn reads_back(write: impl Fn(&AtomicU64, Read) -> u64, read: Read) {
    let source = AtomicU64::new(0);
    // Several reads, so that the thread-local cache has the entry.
    let calls = || ([(); 4].map(|()| read(&source)), write(&source, read), read(&source));
    assert_eq!(Runtime::isolated().sync_scope(calls), ([0; 4], 1, 1));
}

#[test]
fn each_kind_of_write_reads_its_result_back() {
    for read in [(|source| row(source, 1)) as Read, page, long_page] {
        reads_back(by_tag, read);
        reads_back(by_key, read);
        reads_back(by_function, read);
        reads_back(by_put, read);
        reads_back(|source, read| by_key_of_result(source, read).1, read);
        reads_back(|source, read| by_tag_of_result(source, read).1, read);
    }
    reads_back(by_tag, |source| by_name(source).1);
    reads_back(by_tag, |source| rows(source, &[1])[&1]);
}

#[hydracache::test]
async fn other_entries_still_hit_and_a_put_is_still_stored() {
    let source = AtomicU64::new(0);
    by_tag(&source, |source| row(source, 10));
    by_key(&source, |source| row(source, 10));
    assert_eq!((row::stats().loads, row::stats().hits), (1, 3));
    by_put(&source, |source| row(source, 1));
    assert_eq!(row::peek(1), Some(3));
}

#[invalidates(tags = ["back:1"])]
async fn in_write<R>(body: impl Future<Output = R>) -> R {
    body.await
}

#[hydracache::test]
async fn a_manual_load_reads_back_and_stores_nothing() {
    let cache = Runtime::current().default_cache().clone();
    let options = || CacheOptions::new().tag("back:1");
    let read = |now: u8| cache.get_or_load_with("key", options, move || async move { Ok::<_, &str>(now) });
    read(0).await.unwrap();
    let inside = in_write(async { (read(1).await.unwrap(), cache.peek::<u8>("key").unwrap()) });
    assert_eq!(inside.await, (1, None));
}

#[cached(skip(source, gate), tags = |row| ["back:{row.0}"])]
async fn slow(source: &AtomicU64, gate: &Semaphore) -> (u64, u64) {
    let version = source.load(SeqCst);
    drop(gate.acquire().await);
    (1, version)
}

#[hydracache::test]
async fn the_result_of_an_earlier_load_is_not_taken() {
    let (source, gate) = (AtomicU64::new(0), Semaphore::new(0));
    let context = &mut Context::from_waker(Waker::noop());
    let (mut earlier, mut write) = (pin!(slow(&source, &gate)), pin!(in_write(slow(&source, &gate))));
    assert!(earlier.as_mut().poll(context).is_pending());
    source.store(1, SeqCst);
    assert!(write.as_mut().poll(context).is_pending());
    gate.add_permits(2);
    assert_eq!((earlier.await.1, write.await.1), (0, 1));
}

#[cached(skip(fails), tags = ["back:1"], ttl = "1h", stale_on_error = "1h")]
async fn fallible(fails: bool) -> Result<u8, String> {
    if fails { Err("deleted".to_owned()) } else { Ok(0) }
}

#[hydracache::test]
async fn the_old_value_is_no_fallback() {
    fallible(false).await.unwrap();
    fallible::expire().await.unwrap();
    assert_eq!(in_write(fallible(true)).await, Err("deleted".to_owned()));
}

#[test]
fn a_value_of_the_second_tier_is_not_taken() {
    for read in [(|source| row(source, 1)) as Read, page, |source| by_name(source).1] {
        let (tier, source) = (InMemoryTier::new(), AtomicU64::new(0));
        let (first, began) = (process(&tier), std::time::Instant::now());
        first.sync_scope(|| read(&source));
        // Values reach the tier in the background.
        while !process(&tier).sync_scope(|| {
            read(&source);
            Runtime::current().default_cache().stats().loads == 0
        }) {
            assert!(began.elapsed().as_secs() < 30, "the value does not reach the tier");
        }
        assert_eq!(process(&tier).sync_scope(|| by_tag(&source, read)), 1);
    }
}

#[cached(tags = ["back:1"])]
fn fibonacci(n: u64) -> u64 {
    if n < 2 { n } else { fibonacci(n - 1) + fibonacci(n - 2) }
}

#[hydracache::test]
async fn a_recursion_does_not_take_exponential_time() {
    assert_eq!(in_write(async { fibonacci(25) }).await, 75_025);
    assert!(fibonacci::stats().loads < 200, "{:?}", fibonacci::stats());
}

#[hydracache::test]
async fn a_recursion_takes_no_state_that_another_caller_has_loaded_meanwhile() {
    #[cached(skip(row, meanwhile), tags = ["back:1"])]
    fn level(depth: u8, row: &'static str, meanwhile: &(dyn Fn() + Sync)) -> &'static str {
        if depth == 0 {
            return row;
        }
        meanwhile();
        level(depth - 1, row, meanwhile)
    }
    let runtime = Runtime::current();
    let stranger = || runtime.sync_scope(|| level(0, "committed", &|| ()));
    let meanwhile = || std::thread::scope(|threads| _ = threads.spawn(stranger));
    assert_eq!(in_write(async { level(1, "uncommitted", &meanwhile) }).await, "uncommitted");
}

#[cached(tags = ["back:1"])]
fn circular(n: u8) -> Result<u8, hydracache::LoadError> {
    circular(1 - n)
}

#[hydracache::test]
async fn a_cycle_is_still_an_error() {
    let error = in_write(async { circular(0) }).await.unwrap_err();
    assert!(error.to_string().contains("waits for itself"), "{error}");
}

#[hydracache::test]
async fn what_a_write_reads_before_its_rollback_reaches_no_waiter() {
    let (uncommitted, committed, gate) = (AtomicU64::new(1), AtomicU64::new(0), Semaphore::new(0));
    let context = &mut Context::from_waker(Waker::noop());
    let (mut write, mut waiter) = (pin!(in_write(slow(&uncommitted, &gate))), pin!(slow(&committed, &gate)));
    assert!(write.as_mut().poll(context).is_pending() && waiter.as_mut().poll(context).is_pending());
    gate.add_permits(2);
    assert_eq!((write.await.1, waiter.await.1), (1, 0));
}

#[cached(skip(source), independent)]
fn lagging(source: &AtomicU64) -> u64 {
    row(source, 1)
}

#[cached(skip(source), tags = ["back:1"], errors = "1h")]
fn existing(source: &AtomicU64) -> Result<(), String> {
    if source.load(SeqCst) == 0 { Ok(()) } else { Err("deleted".to_owned()) }
}

#[invalidates(tags = ["back:1"], at = "after_ok")]
fn rolled_back(source: &AtomicU64) -> Result<(), ()> {
    source.store(1, SeqCst);
    assert_eq!((lagging(source), existing(source).is_ok()), (1, false));
    source.store(0, SeqCst);
    Err(())
}

#[hydracache::test]
async fn neither_an_error_nor_an_independent_value_survives_a_rollback() {
    let source = AtomicU64::new(0);
    rolled_back(&source).unwrap_err();
    assert_eq!((lagging(&source), existing(&source)), (0, Ok(())));
}

struct Repository(AtomicU64);

#[hydracache::cached_impl(receiver = skip)]
impl Repository {
    #[cached(handle = version_cache)]
    async fn find(&self, id: u64) -> (u64, u64) {
        (id, self.0.load(SeqCst))
    }

    #[invalidates(Self::version(result.0), new_row = false)]
    async fn save(&self) -> (u64, u64) {
        self.0.fetch_add(1, SeqCst);
        self.find(1).await
    }
}

#[hydracache::test]
async fn a_method_reads_back_whatever_its_handle_is_called() {
    let repository = Repository(AtomicU64::new(0));
    assert_eq!((repository.find(1).await.1, repository.save().await.1), (0, 1));
}
