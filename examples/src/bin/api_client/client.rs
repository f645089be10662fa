//! A client whose cache is a field: its reads, its writes and its token.

use std::sync::Arc;
use std::time::Duration;

use hydracache::nested::untracked;
use hydracache::prelude::*;
use reqwest::{ClientBuilder, RequestBuilder, Response, StatusCode};
use serde::{Deserialize, Serialize};

use crate::provider::Token;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct User {
    pub name: String,
}

#[derive(Clone)]
pub struct Config {
    pub url: String,
    pub client_id: String,
    pub secret: String,
    pub cache_size: u64,
    pub ttl: Duration,
}

#[derive(Clone)]
pub struct Client {
    pub cache: HydraCache,
    pub config: Config,
    pub http: reqwest::Client,
}

impl Client {
    pub fn new(config: Config, http: ClientBuilder) -> reqwest::Result<Self> {
        let cache = HydraCache::local().name("users-api").max_capacity(config.cache_size).build();
        Ok(Self { cache, config, http: http.timeout(Duration::from_secs(5)).build()? })
    }
}

#[cached_impl(cache = self.cache, receiver = (&self.config.url, &self.config.client_id))]
impl Client {
    #[cached(
        ttl = self.config.ttl, none = "1m", errors = "1s", soft_timeout = "1s", adopt = "clone",
        stale_on_error = "1h", retry_after = "10s", stale_if = |error| is_outage(error.status())
    )]
    pub async fn user(&self, id: u64) -> Result<Option<User>, Error> {
        let response = self.authorized(|| self.http.get(self.url(&format!("users/{id}")))).await?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        Ok(Some(response.error_for_status()?.json().await?))
    }

    #[invalidates(Self::user(self, id))]
    pub async fn rename(&self, id: u64, name: &str) -> Result<(), Error> {
        let request = || self.http.put(self.url(&format!("users/{id}"))).json(name);
        self.authorized(request).await?.error_for_status()?;
        Ok(())
    }
}

pub type Error = Arc<reqwest::Error>;

pub fn is_outage(status: Option<StatusCode>) -> bool {
    status.is_none_or(|status| matches!(status.as_u16(), 408 | 429 | 500..))
}

#[cached_impl(cache = self.cache, receiver = (&self.config.url, &self.config.client_id))]
impl Client {
    #[cached(
        ttl = "50m",
        stale_while_revalidate = "9m",
        retry_after = "10s",
        adopt = "clone",
        errors = "1s",
        max_capacity = 100,
        memory_only,
        audit = false
    )]
    async fn token(&self) -> Result<String, Error> {
        Ok(self.log_in().await?.value)
    }

    #[cached(ttl = "10s", max_capacity = 100, memory_only, audit = false)]
    async fn discard_token(&self) {
        Self::token_cache().invalidate(self).fire();
    }

    async fn authorized(&self, request: impl Fn() -> RequestBuilder) -> Result<Response, Error> {
        let response = request().bearer_auth(untracked(self.token()).await?).send().await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        untracked(self.discard_token()).await;
        Ok(request().bearer_auth(untracked(self.token()).await?).send().await?)
    }

    /// The alternative to `token`, for a server that does not answer an expired token with a 401.
    #[cached(
        ttl = |token| token.expires_at - Duration::from_secs(30),
        refresh_ahead = "20%", retry_after = "10s", adopt = "clone",
        errors = "1s", max_capacity = 100, memory_only, audit = false
    )]
    pub async fn dated_token(&self) -> Result<Token, Error> {
        self.log_in().await
    }

    pub fn url(&self, path: &str) -> String {
        format!("{}/{path}", self.config.url)
    }
}
