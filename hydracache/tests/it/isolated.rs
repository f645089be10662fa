//! `#[hydracache::test]`, and the tower layer that chooses the runtime of a request.

use hydracache::cached;

#[cached(name = "isolated.answer", key = "all")]
async fn answer() -> u32 {
    42
}

async fn is_loaded_once_in_each_test() {
    assert_eq!(answer::stats().loads, 0, "another test has its own cache");
    assert_eq!(tokio::spawn(answer()).await.unwrap(), 42);
    let blocking = tokio::task::spawn_blocking(answer::peek).await.unwrap();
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
