//! Recursions close to the depths in `docs/reference/browser.md`.

use hydracache::{LoadError, cached};
use wasm_bindgen::prelude::wasm_bindgen;

use crate::{READS, SOURCE, read, request};

#[wasm_bindgen]
pub fn a_blocking_recursion_is_memoized_and_invalidated() {
    #[cached]
    fn depth(level: u32) -> u32 {
        if level == 0 { read() } else { depth(level - 1).max(depth(level - 1)) + 1 }
    }

    assert_eq!((depth(650), READS.get()), (651, 1));
    SOURCE.set(2);
    depth::invalidate(0).fire();
    assert_eq!(depth(650), 652);
}

#[wasm_bindgen]
pub async fn an_async_recursion() {
    #[cached]
    async fn depth(level: u32) -> u32 {
        if level == 0 { request().await } else { Box::pin(depth(level - 1)).await + 1 }
    }

    assert_eq!(depth(270).await, 271);
}

#[wasm_bindgen]
pub fn a_loop_from_the_bottom_reaches_any_depth() {
    #[cached]
    fn depth(level: u32) -> u32 {
        if level == 0 { 0 } else { depth(level - 1) + 1 }
    }

    assert_eq!((0..=20_000).step_by(100).map(depth).last(), Some(20_000));
    depth::clear().fire();
    assert_eq!(depth::peek(20_000), None);
}

#[wasm_bindgen]
pub fn a_cycle_is_an_error() {
    #[cached]
    fn endless(id: u32) -> Result<u32, LoadError> {
        endless(1 - id)
    }

    assert!(endless(0).unwrap_err().to_string().contains("waits for itself"));
}
