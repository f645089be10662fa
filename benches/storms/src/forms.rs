//! The cached functions, and moka's call.

use std::collections::HashMap;
use std::sync::Arc;

use hydracache::cached;

use crate::cell::Form;
use crate::source::{Failure, Source};

pub(crate) type Moka = moka::future::Cache<u32, u32>;

/// Makes one call. Returns whether it has got a value.
pub(crate) async fn call(form: Form, source: Arc<Source>, moka: Moka, caller: usize, key: u32) -> bool {
    match form {
        Form::Borrowed | Form::Tier => borrowed(&source, caller, key).await.is_ok(),
        Form::Owned => owned(source, caller, key).await.is_ok(),
        Form::ErrorWithoutClone => without_clone(&source, caller, key).await.is_ok(),
        Form::Unhedged => unhedged(&source, caller, key).await.is_ok(),
        Form::BorrowedStale => borrowed_stale(&source, caller, key).await.is_ok(),
        Form::OwnedStale => owned_stale(source, caller, key).await.is_ok(),
        // Two keys, so that the call has two places to wait.
        Form::Bulk => bulk(&source, caller, &[key, key + 1_000]).await.is_ok(),
        Form::Moka => moka.try_get_with(key, source.load(caller)).await.is_ok(),
    }
}

#[cached(skip(source, caller), ttl = "1h")]
async fn borrowed(source: &Source, caller: usize, key: u32) -> Result<u32, Failure> {
    source.load(caller).await.map(|version| version + key)
}

#[cached(skip(source, caller), ttl = "1h")]
async fn owned(source: Arc<Source>, caller: usize, key: u32) -> Result<u32, Failure> {
    source.load(caller).await.map(|version| version + key)
}

#[cached(skip(source, caller), ttl = "1h")]
async fn without_clone(source: &Source, caller: usize, key: u32) -> anyhow::Result<u32> {
    Ok(source.load(caller).await.map_err(anyhow::Error::msg)? + key)
}

#[cached(skip(source, caller), ttl = "1h", hedge = false)]
async fn unhedged(source: &Source, caller: usize, key: u32) -> Result<u32, Failure> {
    source.load(caller).await.map(|version| version + key)
}

#[cached(skip(source, caller), ttl = "1h", stale_on_error = "1d")]
async fn borrowed_stale(source: &Source, caller: usize, key: u32) -> Result<u32, Failure> {
    source.load(caller).await.map(|version| version + key)
}

#[cached(skip(source, caller), ttl = "1h", stale_on_error = "1d")]
async fn owned_stale(source: Arc<Source>, caller: usize, key: u32) -> Result<u32, Failure> {
    source.load(caller).await.map(|version| version + key)
}

#[cached(bulk = keys, skip(source, caller), ttl = "1h")]
async fn bulk(source: &Source, caller: usize, keys: &[u32]) -> Result<HashMap<u32, u32>, Failure> {
    let version = source.load(caller).await?;
    Ok(keys.iter().map(|key| (*key, version + key)).collect())
}
