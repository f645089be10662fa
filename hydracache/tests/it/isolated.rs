//! `#[hydracache::test]`, and the tower layer that chooses the runtime of a request.

use std::sync::atomic::AtomicU8;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use hydracache::cached;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::{Instant, advance};

#[cached(name = "isolated.answer", key = "all")]
async fn answer() -> u32 {
    42
}

async fn is_loaded_once_in_each_test() {
    assert_eq!(answer::stats().loads, 0, "another test has its own cache");
    assert_eq!(tokio::spawn(answer()).await.unwrap(), 42);
    let blocking = spawn_blocking(answer::peek).await.unwrap();
    assert_eq!((blocking, answer().await, answer::stats().loads), (Some(42), 42, 1), "all tasks share it");
}

#[hydracache::test]
async fn a_test_has_its_own_caches() {
    is_loaded_once_in_each_test().await;
}

#[hydracache::test]
async fn another_test_has_others() -> Result<(), std::num::ParseIntError> {
    is_loaded_once_in_each_test().await;
    "1".parse::<u8>().map(drop)
}

#[hydracache::test]
#[should_panic(expected = "as any test")]
async fn a_test_can_fail() {
    panic!("as any test");
}

#[cached(key = "all", ttl = "5m")]
async fn expiring() {}

#[cached(key = "all", ttl = "5m", cache = "side")]
fn expiring_in_named_cache() {}

#[hydracache::test(start_paused)]
async fn paused_time_expires_entries_in_all_caches() {
    expiring().await;
    spawn_blocking(expiring_in_named_cache).await.unwrap();
    advance(Duration::from_secs(299)).await;
    assert_eq!((expiring::peek(), expiring_in_named_cache::peek()), (Some(()), Some(())));
    advance(Duration::from_secs(1)).await;
    assert_eq!((expiring::peek(), expiring_in_named_cache::peek()), (None, None));
}

#[hydracache::test(start_paused = true, flavor = "current_thread")]
async fn a_paused_test_has_its_own_caches() {
    let start = Instant::now();
    is_loaded_once_in_each_test().await;
    assert_eq!(start.elapsed(), Duration::ZERO);
}

#[hydracache::test(start_paused = false, flavor = "multi_thread")]
async fn a_test_with_several_threads_has_its_own_caches() {
    assert_eq!(Handle::current().runtime_flavor(), RuntimeFlavor::MultiThread);
    is_loaded_once_in_each_test().await;
    // `block_in_place` hands the worker's tasks to a new thread.
    let on_new_worker = || Handle::current().block_on(tokio::spawn(async { answer::peek() })).unwrap();
    assert_eq!(tokio::spawn(async move { block_in_place(on_new_worker) }).await.unwrap(), Some(42));
}

#[hydracache::test(flavor = "multi_thread")]
async fn another_test_with_several_threads_has_others() {
    is_loaded_once_in_each_test().await;
}

#[cached(skip(source))]
async fn never_invalidated(source: &AtomicU8) -> u8 {
    source.load(Relaxed)
}

async fn read_a_stale_value() {
    let source = AtomicU8::new(1);
    never_invalidated(&source).await;
    source.store(2, Relaxed);
    never_invalidated(&source).await;
}

#[cfg(feature = "audit")]
#[hydracache::test(start_paused, audit)]
#[should_panic(expected = "never_invalidated")]
async fn the_audit_fails_a_paused_test() {
    read_a_stale_value().await;
}

#[cfg(feature = "audit")]
#[hydracache::test(flavor = "multi_thread", audit)]
#[should_panic(expected = "never_invalidated")]
async fn the_audit_covers_caches_that_a_worker_builds() {
    let in_own_runtime = async { hydracache::Runtime::isolated().scope(read_a_stale_value()).await };
    tokio::spawn(in_own_runtime).await.unwrap();
}

#[cfg(feature = "tower")]
mod tower {
    use std::convert::Infallible;
    use std::future::Future;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use hydracache::settings::ScopeLayer;
    use tower_layer::Layer;
    use tower_service::Service;

    use hydracache::Runtime;

    use super::answer;

    struct Answers;

    impl Service<usize> for Answers {
        type Response = u32;
        type Error = Infallible;
        type Future = Pin<Box<dyn Future<Output = Result<u32, Infallible>>>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: usize) -> Self::Future {
            Box::pin(async { Ok(answer().await) })
        }
    }

    #[hydracache::test]
    async fn each_request_uses_the_runtime_of_its_tenant() {
        let tenants = [Runtime::isolated(), Runtime::isolated()];
        let runtimes = tenants.clone();
        let mut service = ScopeLayer::new(move |tenant: &usize| runtimes[*tenant].clone()).layer(Answers);
        assert_eq!(service.call(1).await, Ok(42));
        let loads = tenants.map(|tenant| tenant.sync_scope(|| answer::stats().loads));
        assert_eq!((loads, answer::stats().loads), ([0, 1], 0));
    }
}

#[hydracache::cached(skip(fixture))]
async fn row_of_test(fixture: u8) -> u8 {
    fixture
}

#[tokio::test]
async fn a_guard_covers_spawned_tasks_until_it_is_dropped() {
    let _outer = hydracache::Runtime::isolated().enter();
    row_of_test(0).await;
    for fixture in [1, 2] {
        let _cache = hydracache::Runtime::isolated().enter();
        assert_eq!(tokio::spawn(row_of_test(fixture)).await.unwrap(), fixture);
        assert_eq!(hydracache::spawn_blocking(row_of_test::peek).await.unwrap(), Some(fixture));
    }
    assert_eq!(row_of_test::peek(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[should_panic(expected = "covers one thread")]
async fn a_guard_refuses_a_runtime_with_several_threads() {
    let _cache = hydracache::Runtime::isolated().enter();
}
