//! Requests that need no client of their own: that of the README, and one with anyhow.

use std::sync::Arc;
use std::time::Duration;

use anyhow::anyhow;
use hydracache::cached;

#[hydracache::cached(
    skip(http),
    ttl = "1m",
    stale_on_error = "1h",
    retry_after = "1m",
    errors = "1s",
    soft_timeout = "1s",
    adopt = "clone"
)]
pub async fn page(http: &reqwest::Client, url: &str) -> Result<String, Arc<reqwest::Error>> {
    let response = http.get(url).timeout(Duration::from_secs(5)).send().await?;
    Ok(response.error_for_status()?.text().await?)
}

#[cached(skip(http), ttl = "1m", errors = "1s", share_error = |error| anyhow!("{error:#}"))]
pub async fn news(http: &reqwest::Client, url: &str) -> anyhow::Result<String> {
    Ok(http.get(url).send().await?.error_for_status()?.text().await?)
}
