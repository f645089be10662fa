//! A client whose cache is a field: its reads, its writes and its token.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hydracache::prelude::*;
use hydracache::untracked;
use reqwest::{RequestBuilder, Response, StatusCode};
use serde::{Deserialize, Serialize};

use crate::limit::Limit;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct User {
    pub name: String,
}

static LOGINS: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Deserialize)]
struct Token {
    #[serde(rename = "access_token")]
    value: String,
    expires_in: u64,
    /// From `LOGINS`. It identifies the token in a tag, which must not contain a secret.
    #[serde(skip)]
    number: u64,
}

pub struct Config {
    pub url: String,
    pub client_id: String,
    pub secret: String,
    pub cache_size: u64,
    pub ttl: Duration,
}

pub struct Client {
    pub cache: HydraCache,
    pub config: Config,
    pub http: reqwest::Client,
    pub limit: Limit,
}

impl Client {
    pub fn new(config: Config, http: reqwest::Client) -> Self {
        let cache = HydraCache::local().name("users-api").max_capacity(config.cache_size).build();
        Self { cache, config, http, limit: Limit::new(4) }
    }
}

#[cached_impl(cache = self.cache, receiver = (&self.config.url, &self.config.client_id))]
impl Client {
    #[cached(
        ttl = self.config.ttl,
        none = "1m",
        errors = "1s",
        stale_on_error = "1h",
        stale_if = |error| is_outage(error.status())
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

fn is_outage(status: Option<StatusCode>) -> bool {
    status.is_none_or(|status| status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS)
}

#[cached_impl(cache = self.cache, receiver = (&self.config.url, &self.config.client_id))]
impl Client {
    #[cached(
        ttl = |token| Duration::from_secs(token.expires_in) * 9 / 10,
        tags = ["token:{result.number}"],
        errors = "1s",
        memory_only,
        audit = false
    )]
    async fn login(&self) -> Result<Token, Error> {
        let request =
            self.http.post(self.url("token")).basic_auth(&self.config.client_id, Some(&self.config.secret));
        let token: Token = self.limit.send(request).await?.error_for_status()?.json().await?;
        Ok(Token { number: LOGINS.fetch_add(1, Ordering::Relaxed), ..token })
    }

    #[invalidates(tags = ["token:{token.number}"], cache = self.cache)]
    async fn reject(&self, token: &Token) {} // The attribute does all the work.

    pub async fn authorized(&self, request: impl Fn() -> RequestBuilder) -> Result<Response, Error> {
        let token = untracked(self.login()).await?;
        let response = self.limit.send(request().bearer_auth(&token.value)).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        self.reject(&token).await;
        let token = untracked(self.login()).await?;
        self.limit.send(request().bearer_auth(&token.value)).await
    }

    pub fn url(&self, path: &str) -> String {
        format!("{}/{path}", self.config.url)
    }
}
