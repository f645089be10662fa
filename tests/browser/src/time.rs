//! Expiry, timeouts and the sweeper.

use std::future::pending;
use std::sync::Arc;

use futures_util::FutureExt as _;
use hydracache::{LoadError, cached, invalidates};
use wasm_bindgen::prelude::wasm_bindgen;

use crate::{READS, SOURCE, move_wall_clock, read, request, until};

#[cached(ttl = "1h", idle = "50m", jitter = "10%", tags = ["hourly"])]
fn hourly() -> u32 {
    read()
}

#[wasm_bindgen]
pub fn a_value_expires_while_the_computer_is_suspended() {
    assert!((0..20).all(|_| hourly() == 1));
    SOURCE.set(2);
    move_wall_clock(20);
    assert_eq!(hourly(), 1);
    move_wall_clock(41);
    assert_eq!(hourly(), 2);
}

#[wasm_bindgen]
pub fn a_clock_that_was_set_back_hides_no_suspension() {
    hourly();
    SOURCE.set(2);
    move_wall_clock(-600);
    assert_eq!(hourly(), 1);
    move_wall_clock(61);
    assert_eq!(hourly(), 2);
}

#[wasm_bindgen]
pub async fn an_expired_value_is_dropped_without_a_call() {
    #[cached(ttl = "1500ms", memory_only)]
    fn brief() -> Arc<u32> {
        Arc::new(read())
    }

    let value = brief();
    until(|| Arc::strong_count(&value) == 1).await;
    assert_eq!((*brief(), READS.get()), (1, 2));
}

#[wasm_bindgen]
pub async fn caching_resumes_after_an_abandoned_write() {
    #[invalidates(tags = ["hourly"])]
    async fn hanging() {
        pending::<()>().await;
    }

    assert_eq!((hanging().now_or_never(), hourly()), (None, 1));
    SOURCE.set(2);
    move_wall_clock(1);
    until(|| hourly() == 2 && hourly::peek().is_some()).await;
}

#[wasm_bindgen]
pub async fn a_load_times_out() {
    #[cached(load_timeout = "50ms")]
    async fn hanging() -> Result<u32, LoadError> {
        pending().await
    }
    #[cached(load_timeout = "100d")]
    async fn beyond_the_timers_of_javascript() -> Result<u32, LoadError> {
        Ok(request().await)
    }

    assert!(hanging().await.is_err());
    assert_eq!(beyond_the_timers_of_javascript().await.unwrap(), 1);
}

#[wasm_bindgen]
pub async fn a_caller_leaves_a_load_that_hangs() {
    #[cached(wait_timeout = "50ms")]
    async fn hangs_once() -> u32 {
        let value = read();
        if value == 1 { pending().await } else { value }
    }

    let mut first = Box::pin(hangs_once());
    assert_eq!(first.as_mut().now_or_never(), None);
    SOURCE.set(2);
    assert_eq!(hangs_once().await, 2);
}

#[wasm_bindgen]
pub async fn errors_are_cached_or_replaced() {
    #[cached(errors = "1h")]
    fn failing() -> Result<u32, u32> {
        Err(read())
    }
    #[cached(ttl = "1h", stale_on_error = "1h", retry_after = "1m")]
    async fn fails_later() -> Result<u32, u32> {
        Some(request().await).filter(|value| *value == 1).ok_or(0)
    }

    assert_eq!((failing(), fails_later().await), (Err(1), Ok(1)));
    SOURCE.set(2);
    assert_eq!(failing(), Err(1));
    move_wall_clock(61);
    assert_eq!((failing(), fails_later().await), (Err(2), Ok(1)));
}

#[wasm_bindgen]
pub fn what_a_lagging_source_returns_ends_with_its_lag() {
    #[cached(lag = "5m")]
    fn replicated() -> u32 {
        read()
    }

    replicated::invalidate().fire();
    assert_eq!(replicated(), 1);
    SOURCE.set(2);
    move_wall_clock(6);
    assert_eq!(replicated(), 2);
}
