//! A `refresh` is final, also if its value cannot be stored.

use std::collections::HashMap;
use std::pin::{Pin, pin};
use std::task::{Context, Waker};

use hydracache::settings::HydraCacheConfig;
use hydracache::{HydraCache, Runtime, cached};

use crate::support::{HUNG, Shared, load, on, on_both, until};

/// Runs inside the body, before the source is read.
type Meanwhile<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

#[cached(skip(tag, meanwhile), enabled = tag != "off", tags = ["tag:{tag}"])]
async fn single(tag: &str, meanwhile: Meanwhile<'_>) -> Result<u64, &'static str> {
    meanwhile.await;
    load()
}

/// The source has deleted the row in this version.
const DELETED: u64 = 404;

#[cached(bulk = ids, skip(tag), tags = ["tag:{tag}"])]
async fn many(tag: &str, ids: &[u8]) -> Result<HashMap<u8, u64>, &'static str> {
    let version = load()?;
    Ok(ids.iter().filter(|_| version != DELETED).map(|id| (*id, version)).collect())
}

fn nothing() -> Meanwhile<'static> {
    Box::pin(async {})
}

async fn read_both() -> (u64, Option<u64>) {
    (single("", nothing()).await.unwrap(), many("", &[1]).await.unwrap().remove(&1))
}

/// Runs a test with each reason for which a process stores nothing. The tier has version 1.
fn without_storing(test: impl AsyncFn(&Shared, &Runtime, &str)) {
    let too_long = "x".repeat(1 << 20);
    for (setting, tag) in
        [("enabled = false", ""), ("caches.default.enabled = false", ""), ("", &too_long), ("", "off")]
    {
        println!("with `{setting}`");
        on_both(async |shared| {
            shared.run(read_both()).await;
            let process = shared.builder(HydraCache::local()).config(HydraCacheConfig::from_toml(setting));
            test(&shared, &process.build().unwrap(), tag).await;
        });
    }
}

#[test]
fn it_returns_only_when_the_server_has_the_invalidation() {
    async fn held_back<T>(shared: &Shared, refresh: impl Future<Output = T>) -> T {
        let mut refresh = pin!(refresh);
        // The disk is written by the calling thread.
        if !shared.is_disk() {
            let _held = shared.control.invalidations.write().await;
            assert!(refresh.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
        refresh.await
    }
    without_storing(async |shared, process, tag| {
        for (version, row) in [(2, Some(2)), (DELETED, None)] {
            shared.set(version);
            held_back(shared, process.scope(single::refresh(tag, nothing()))).await.unwrap();
            held_back(shared, process.scope(many::refresh(tag, &[1]))).await.unwrap();
            assert_eq!(shared.run(read_both()).await, (version, row));
        }
    });
}

#[test]
fn it_ends_an_older_value_that_was_stored_during_its_load() {
    without_storing(async |shared, process, tag| {
        let meanwhile = Box::pin(async {
            process.default_cache().drain(HUNG).await.unwrap();
            shared.run(read_both()).await;
            shared.set(2);
        });
        assert_eq!(on(process, single::refresh(tag, meanwhile)).await, Ok(2));
        assert_eq!(shared.run(read_both()).await.0, 2);
    });
}

#[test]
fn a_failure_keeps_the_stored_value() {
    without_storing(async |shared, process, tag| {
        shared.set(0);
        on(process, single::refresh(tag, nothing())).await.unwrap_err();
        on(process, many::refresh(tag, &[1])).await.unwrap_err();
        assert_eq!(shared.run(read_both()).await, (1, Some(1)));
    });
}

#[test]
fn a_refresh_that_is_cancelled_after_its_answer_still_invalidates() {
    /// One poll is not enough: a refresh may wait for the tier before it runs the body.
    async fn cancel_after_answer(shared: &Shared, refresh: impl Future) {
        let _held = if shared.is_disk() { None } else { Some(shared.control.invalidations.write().await) };
        let (mut refresh, before) = (pin!(refresh), shared.loads());
        until(async || {
            _ = refresh.as_mut().poll(&mut Context::from_waker(Waker::noop()));
            shared.loads() > before
        })
        .await;
    }
    without_storing(async |shared, process, tag| {
        shared.set(2);
        cancel_after_answer(shared, process.scope(single::refresh(tag, nothing()))).await;
        process.default_cache().drain(HUNG).await.unwrap();
        cancel_after_answer(shared, process.scope(many::refresh(tag, &[1]))).await;
        process.default_cache().drain(HUNG).await.unwrap();
        assert_eq!(shared.run(read_both()).await, (2, Some(2)));
    });
}
