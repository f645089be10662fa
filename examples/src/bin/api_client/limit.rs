//! Limits for a whole host. The cache works key by key, so it cannot keep them.

use std::time::{Duration, Instant};

use reqwest::header::RETRY_AFTER;
use reqwest::{RequestBuilder, Response};
use tokio::sync::{Mutex, Semaphore};

use crate::client::Error;

pub struct Limit {
    permits: Semaphore,
    /// Until when the server wants no requests, and its refusal.
    pause: Mutex<Option<(Instant, Error)>>,
}

impl Limit {
    pub fn new(concurrent_requests: usize) -> Self {
        Self { permits: Semaphore::new(concurrent_requests), pause: Mutex::default() }
    }

    pub async fn send(&self, request: RequestBuilder) -> Result<Response, Error> {
        let _permit = self.permits.acquire().await;
        if let Some((until, refusal)) = &*self.pause.lock().await
            && Instant::now() < *until
        {
            return Err(refusal.clone());
        }
        let response = request.send().await?;
        if let (Some(wait), Err(refusal)) = (retry_after(&response), response.error_for_status_ref()) {
            *self.pause.lock().await = Some((Instant::now() + wait, refusal.into()));
        }
        Ok(response)
    }
}

/// The header in seconds. A server that sends a date needs a parser such as `httpdate`.
fn retry_after(response: &Response) -> Option<Duration> {
    let seconds: u32 = response.headers().get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds.into()))
}
