//! Lookups for the credentials of our own callers. Anybody can send these, so they must survive a flood.

use std::sync::Arc;

use hydracache::prelude::*;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::client::{Client, Error};

#[derive(PartialEq, Serialize, Deserialize)]
struct KeySet {
    keys: Vec<Key>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Key {
    kid: String,
}

#[cached_impl(cache = self.cache, receiver = self.config.url)]
impl Client {
    #[cached(ttl = "30s", stale_on_error = "1d", retry_after = "30s", errors = "30s")]
    async fn key_set(&self) -> Result<Arc<KeySet>, Error> {
        let response = self.limit.send(self.http.get(self.url("jwks"))).await?;
        Ok(Arc::new(response.error_for_status()?.json().await?))
    }

    pub async fn signing_key(&self, id: &str) -> Result<Option<Key>, Error> {
        Ok(self.key_set().await?.keys.iter().find(|key| key.kid == id).cloned())
    }

    #[cached(key = Sha256::digest(api_key).to_vec(), ttl = "5m", none = "skip")]
    pub async fn account(&self, api_key: &str) -> Result<Option<u64>, Error> {
        self.recent_answer(api_key).await
    }

    #[cached(key = Sha256::digest(api_key).to_vec(), ttl = "10s", max_capacity = 100)]
    async fn recent_answer(&self, api_key: &str) -> Result<Option<u64>, Error> {
        let response = self.limit.send(self.http.post(self.url("accounts")).json(api_key)).await?;
        Ok(response.error_for_status()?.json().await?)
    }
}
