//! What other platforms do on a thread or in a task of tokio.

use std::collections::HashMap;

use futures_util::FutureExt as _;
use hydracache::cached;
use wasm_bindgen::prelude::wasm_bindgen;

use crate::calls::rows;
use crate::{READS, SOURCE, move_wall_clock, pause, read, request, until};

/// After these minutes, a call gets the old value at once, and one refresh follows.
async fn assert_refreshes(minutes: i32, call: impl AsyncFn() -> u32) {
    assert_eq!(call().await, 1);
    SOURCE.set(2);
    move_wall_clock(minutes);
    assert_eq!(call().now_or_never(), Some(1));
    until(|| call().now_or_never().unwrap() == 2).await;
    assert_eq!(READS.get(), 2);
}

#[wasm_bindgen]
pub async fn a_blocking_function_is_refreshed() {
    #[cached(ttl = "1h", stale_while_revalidate = "1h")]
    fn value() -> u32 {
        read()
    }

    assert_refreshes(61, async || value()).await;
}

#[wasm_bindgen]
pub async fn a_request_is_refreshed() {
    #[cached(ttl = "1h", refresh_ahead = "30m")]
    async fn value() -> u32 {
        request().await
    }

    assert_refreshes(31, value).await;
}

#[wasm_bindgen]
pub async fn a_bulk_request_is_refreshed() {
    #[cached(bulk = ids, ttl = "1h", stale_while_revalidate = "1h")]
    async fn values(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, request().await)
    }

    assert_refreshes(61, async || values(vec![0]).await[&0]).await;
}

#[wasm_bindgen]
pub async fn a_blocking_bulk_function_is_refreshed() {
    #[cached(bulk = ids, ttl = "1h", stale_while_revalidate = "1h")]
    fn values(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, read())
    }

    assert_refreshes(61, async || values(vec![0])[&0]).await;
}

#[wasm_bindgen]
pub async fn a_load_goes_on_after_its_soft_timeout() {
    #[cached(ttl = "1h", stale_on_error = "1h", soft_timeout = "20ms", adopt = "clone")]
    async fn value() -> Result<u32, u32> {
        until(|| SOURCE.get() != 0).await;
        Ok(read())
    }

    assert_eq!(value().await, Ok(1));
    SOURCE.set(0);
    move_wall_clock(61);
    assert_eq!(value().await, Ok(1));
    SOURCE.set(2);
    until(|| value::peek() == Some(2)).await;
}

#[wasm_bindgen]
pub async fn a_request_outlives_its_caller_only_with_adopt() {
    #[cached]
    async fn cancelled() -> u32 {
        pause(0).await;
        read()
    }
    #[cached(adopt = "clone")]
    async fn adopted() -> u32 {
        pause(0).await;
        read()
    }

    assert_eq!((cancelled().now_or_never(), adopted().now_or_never()), (None, None));
    until(|| adopted::peek() == Some(1)).await;
    assert_eq!((cancelled::peek(), cancelled().await), (None, 1));
}

/// Leptos asks for that also in a browser.
#[wasm_bindgen]
pub async fn a_future_that_is_send_stays_so() {
    #[cached(ttl = "1h", stale_while_revalidate = "1h")]
    async fn value() -> u32 {
        read()
    }

    assert_refreshes(61, || value().boxed()).await;
}
