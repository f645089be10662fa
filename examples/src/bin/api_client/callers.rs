//! Lookups for the credentials of our own callers. Anybody can send these, so they must survive a flood.

use std::sync::Arc;

use hydracache::prelude::*;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::client::{Client, Error, is_outage};

#[derive(PartialEq, Serialize, Deserialize)]
struct KeySet {
    keys: Vec<Key>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Key {
    kid: Option<String>,
}

#[cached_impl(cache = self.cache, receiver = self.config.url)]
impl Client {
    #[cached(
        ttl = "5s",
        stale_on_error = "1d",
        retry_after = "30s",
        errors = "5s",
        soft_timeout = "1s",
        adopt = "clone",
        max_capacity = 100
    )]
    async fn key_set(&self) -> Result<Arc<KeySet>, Error> {
        let response = self.http.get(self.url("jwks")).send().await?;
        Ok(Arc::new(response.error_for_status()?.json().await?))
    }

    #[cached(ttl = "30s", none = "skip")]
    pub async fn signing_key(&self, id: &str) -> Result<Option<Key>, Error> {
        Ok(self.key_set().await?.keys.iter().find(|key| key.kid.as_deref() == Some(id)).cloned())
    }

    #[cached(
        key = hex::encode(Sha256::digest(api_key)), ttl = "5m", none = "skip", retry_after = "10s",
        soft_timeout = "1s", adopt = "clone", stale_on_error = "15m",
        stale_if = |error| is_outage(error.status())
    )]
    pub async fn account(&self, api_key: &str) -> Result<Option<u64>, Error> {
        let response = self.http.post(self.url("accounts")).json(api_key).send().await?;
        Ok(response.error_for_status()?.json().await?)
    }

    #[invalidates(Self::account(self, api_key))]
    pub fn forget(&self, api_key: &str) {} // The attribute does all the work.
}
