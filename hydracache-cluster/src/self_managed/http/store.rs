//! Where the routes find values.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};

use async_trait::async_trait;
use bytes::Bytes;
use hydracache_runtime::{CacheResult, ErrorKind, HydraCache};

use super::owner_load::{OwnerLoadValue, OwnerLoading};

/// The values that a member shows to others, as bytes. A [`HydraCache`] is one.
#[async_trait]
pub trait PeerFetchStore: fmt::Debug + Send + Sync + 'static {
    /// The value of a key.
    ///
    /// # Errors
    ///
    /// Those of the store. The member that asks gets their text.
    async fn get(&self, key: &str) -> CacheResult<Option<Bytes>>;

    /// Runs a load, and keeps its value unless it was invalidated meanwhile.
    ///
    /// # Errors
    ///
    /// Those of the load and of the store.
    async fn load(&self, key: &str, loading: OwnerLoading) -> CacheResult<Option<Bytes>>;
}

#[async_trait]
impl PeerFetchStore for HydraCache {
    async fn get(&self, key: &str) -> CacheResult<Option<Bytes>> {
        // The member that asks then loads a value that cannot leave this process. The cache has warned.
        self.get_encoded(key)
            .await
            .or_else(|error| if error.kind() == ErrorKind::Encode { Ok(None) } else { Err(error) })
    }

    async fn load(&self, key: &str, loading: OwnerLoading) -> CacheResult<Option<Bytes>> {
        let token = self.fill_token(key)?;
        let Some(OwnerLoadValue { value, options }) = loading.await? else { return Ok(None) };
        self.fill_encoded(&token, value.clone(), options)?;
        Ok(Some(value))
    }
}

/// Values in a table, for tests and for bytes that are in no cache.
///
/// ```
/// use hydracache_cluster::http::MemoryPeerFetchStore;
///
/// let store = MemoryPeerFetchStore::new();
/// store.put("user:42", b"Ada".as_slice());
/// ```
#[derive(Debug, Default)]
pub struct MemoryPeerFetchStore(Mutex<HashMap<String, Bytes>>);

impl MemoryPeerFetchStore {
    /// A store without values.
    pub fn new() -> Self {
        Self::default()
    }

    /// Stores a value. It stays until another one replaces it.
    pub fn put(&self, key: impl Into<String>, value: impl Into<Bytes>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(key.into(), value.into());
    }
}

#[async_trait]
impl PeerFetchStore for MemoryPeerFetchStore {
    async fn get(&self, key: &str) -> CacheResult<Option<Bytes>> {
        Ok(self.0.lock().unwrap_or_else(PoisonError::into_inner).get(key).cloned())
    }

    async fn load(&self, key: &str, loading: OwnerLoading) -> CacheResult<Option<Bytes>> {
        let value = loading.await?.map(|loaded| loaded.value);
        if let Some(value) = &value {
            self.put(key, value.clone());
        }
        Ok(value)
    }
}
