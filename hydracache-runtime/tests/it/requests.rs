//! `fetch` and `refresh` of annotated functions: their request reaches the right look-up, and no other.

use std::future::{Future, ready};

use hydracache_runtime::codegen::probes::*;
use hydracache_runtime::codegen::{self, ErrorCloner, ErrorProbe};
use hydracache_runtime::{Eviction, Runtime};

use crate::functions::{ODD, USERS, call};
use crate::support::cache;

over_all_stores! {
    soak:
    a_refresh_loads_although_the_value_is_cached,
    a_request_waits_for_the_look_up,
    a_request_is_not_taken_by_another_function,
    a_dropped_or_panicked_refresh_leaves_no_request_behind,
}

type Never = std::convert::Infallible;

fn error_cloner() -> ErrorCloner<Never> {
    (&&&&ErrorProbe::<Never>::new()).error_cloner()
}

async fn get(value: u32) -> u32 {
    call(&USERS, "7", error_cloner(), ready(Ok(value))).await.unwrap()
}

async fn in_runtime(eviction: Eviction, work: impl Future<Output = ()>) {
    Runtime::builder().cache(cache(eviction)).build().unwrap().scope(work).await;
}

async fn a_refresh_loads_although_the_value_is_cached(eviction: Eviction) {
    in_runtime(eviction, async {
        assert_eq!(get(1).await, 1);
        assert_eq!(codegen::refresh(&USERS, get(2)).await, 2);
        assert_eq!(get(3).await, 2, "the refresh stored its value");
    })
    .await;
}

/// As if another attribute of the function waited for something first.
async fn a_request_waits_for_the_look_up(eviction: Eviction) {
    in_runtime(eviction, async {
        assert_eq!(get(1).await, 1);
        let slow = async {
            tokio::task::yield_now().await;
            get(2).await
        };
        assert_eq!(codegen::refresh(&USERS, slow).await, 2);
    })
    .await;
}

async fn a_request_is_not_taken_by_another_function(eviction: Eviction) {
    in_runtime(eviction, async {
        let odd = |value| async move { call(&ODD, "7", error_cloner(), ready(Ok(value))).await.unwrap() };
        assert_eq!((get(1).await, odd(1).await), (1, 1));
        let both = async { (odd(2).await, get(2).await) };
        assert_eq!(codegen::refresh(&USERS, both).await, (1, 2), "only the second call is refreshed");
    })
    .await;
}

async fn a_dropped_or_panicked_refresh_leaves_no_request_behind(eviction: Eviction) {
    in_runtime(eviction, async {
        assert_eq!(get(1).await, 1);
        let mut never_looks = Box::pin(codegen::refresh(&USERS, std::future::pending::<()>()));
        assert!(futures_util::poll!(never_looks.as_mut()).is_pending());
        assert_eq!(get(2).await, 1, "while the refresh waits");
        drop(never_looks);
        assert_eq!(get(2).await, 1, "after it was dropped");
        let panics = || codegen::refresh_blocking(&USERS, || panic!("before the look-up"));
        assert!(std::panic::catch_unwind(panics).is_err());
        assert_eq!(get(2).await, 1, "after a panic");
    })
    .await;
}
