//! Reads, writes and bulk functions.

use std::collections::HashMap;

use futures_util::FutureExt as _;
use futures_util::future::{join, join_all};
use hydracache::registry::Registry;
use hydracache::{HydraCacheEntity, Serialized, cache_put, cached, invalidates};
use wasm_bindgen::prelude::{JsValue, wasm_bindgen};

use crate::{READS, SOURCE, read, request};

#[cached]
fn plain(id: u32) -> u32 {
    read() + id
}

#[cached(name = "item", tags = ["item:{id}"], loader)]
async fn item(id: u32) -> u32 {
    request().await + id
}

#[invalidates(tags = ["item:{id}"])]
async fn change(id: u32) {
    SOURCE.set(2);
}

#[wasm_bindgen]
pub fn a_blocking_function_and_its_handle() {
    #[cache_put(plain(id))]
    fn set(id: u32) -> u32 {
        7 + id
    }

    assert_eq!((plain(1), plain(1), plain::find(1), READS.get()), (2, 2, Some(2), 1));
    assert_eq!((set(1), plain(1), plain::refresh(1)), (8, 8, 2));
    assert!(plain::invalidate(1).wait_blocking().unwrap());
    assert_eq!(plain::peek(1), None);
}

#[wasm_bindgen]
pub fn sizes_evict() {
    #[cached(max_capacity = 64)]
    fn counted(id: u32) -> u32 {
        read() + id
    }
    #[cached(max_bytes = "64KiB")]
    fn measured(id: u32) -> Vec<u32> {
        vec![read() + id; 256]
    }

    assert!((0..1_000).chain(0..1_000).all(|id| counted(id) == id + 1 && measured(id)[0] == id + 1));
    assert!(READS.get() > 3_000);
}

#[wasm_bindgen]
pub fn long_and_serialized_keys() {
    #[cached(key = (text, Serialized(&filter)))]
    fn search(text: &str, filter: Vec<bool>) -> u32 {
        read() + (text.len() + filter.len()) as u32
    }
    #[cached]
    fn first(text: &str) -> u32 {
        read() + u32::from(text.as_bytes()[0])
    }

    for _ in 0..20 {
        assert_eq!((first(&"a".repeat(5_000)), first(&"b".repeat(5_000))), (98, 99));
        assert_eq!(search("a", vec![true]), 3);
    }
    assert_eq!(READS.get(), 3);
}

#[wasm_bindgen]
pub async fn callers_share_a_load() {
    assert_eq!((join_all((0..20).map(|_| item(0))).await, READS.get()), (vec![1; 20], 1));
}

#[wasm_bindgen]
pub async fn an_invalidation_is_final() {
    join(item(0), change(0)).await;
    assert_eq!(item(0).await, 2);
}

#[wasm_bindgen]
pub async fn an_invalidation_reaches_the_outer_function() {
    #[cached]
    async fn page() -> u32 {
        item(0).await
    }

    assert_eq!((page().await, change(0).await, page().await), (1, (), 2));
}

#[wasm_bindgen]
pub async fn the_registry_knows_functions_and_entities() {
    #[derive(Clone, HydraCacheEntity)]
    #[hydracache(entity = "user")]
    struct User {
        #[hydracache(id)]
        id: u32,
    }
    #[cached]
    fn newest() -> User {
        User { id: read() }
    }
    #[invalidates(tags = ["user:1"])]
    fn delete() {
        SOURCE.set(2);
    }

    assert_eq!(Registry::of_this_program().load::<u32>("item", (4_u32,)).await.unwrap(), 5);
    assert_eq!((newest().id, delete(), newest().id), (1, (), 2));
}

#[wasm_bindgen]
pub async fn an_error_of_javascript_reaches_each_caller() {
    #[cached]
    async fn failing() -> Result<u32, JsValue> {
        Err(request().await.into())
    }

    assert_eq!(join(failing(), failing()).await, (Err(1.into()), Err(1.into())));
}

#[wasm_bindgen]
pub async fn calls_are_batched() {
    #[cached(bulk = ids, batch)]
    async fn at_once(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, request().await)
    }
    #[cached(bulk = ids, batch, batch_window = "10ms", adopt = "clone")]
    async fn in_window(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, request().await)
    }

    assert_eq!((join_all((0..3).map(at_once::one)).await, READS.get()), ([1, 2, 3].map(Some).into(), 1));
    assert_eq!(join_all((0..3).map(in_window::one)).await, [1, 2, 3].map(Some));
}

#[wasm_bindgen]
pub async fn a_blocking_call_does_not_wait_for_an_async_load() {
    #[cached(hedge = false, wait_timeout = "1h")]
    fn patient(id: u32) -> u32 {
        read() + id
    }
    #[cached(bulk = ids, entries = patient(*ids))]
    fn blocking(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, read())
    }
    #[cached(bulk = ids, entries = patient(*ids))]
    async fn awaited(ids: Vec<u32>) -> HashMap<u32, u32> {
        rows(ids, request().await)
    }

    let mut running = Box::pin(awaited(vec![1, 2]));
    assert_eq!(running.as_mut().now_or_never(), None);
    assert_eq!((patient(1), blocking(vec![2])[&2]), (2, 3));
    assert_eq!(running.await.len(), 2);
}

pub(crate) fn rows(ids: Vec<u32>, base: u32) -> HashMap<u32, u32> {
    ids.into_iter().map(|id| (id, base + id)).collect()
}
