//! Sends questions to other members.

use std::fmt;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{StatusCode, Uri};
use http_body_util::Full;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;

use super::access::Access;
use super::wire::Question;
use crate::transport::http::post;

/// How long a member may take to answer, including a load.
const LIMIT: Duration = Duration::from_secs(10);

/// Why there is no answer.
#[derive(Debug, Clone)]
pub(super) enum Failure {
    /// Another process, or another start of the member, is at this address.
    OtherMember(String),
    Transport(String),
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::OtherMember(reason) | Self::Transport(reason)) = self;
        f.write_str(reason)
    }
}

/// A client that keeps connections open. Clones share them.
#[derive(Debug, Clone)]
pub(super) struct PeerClient {
    client: Client<HttpConnector, Full<Bytes>>,
    pub(super) access: Access,
}

impl Default for PeerClient {
    fn default() -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        Self { client: Client::builder(TokioExecutor::new()).build(connector), access: Access::default() }
    }
}

impl PeerClient {
    /// Returns the value, or `None` if the member has none.
    pub(super) async fn ask(&self, base_url: &str, question: &Question) -> Result<Option<Bytes>, Failure> {
        let url = format!("{}{}", base_url.trim_end_matches('/'), question.path());
        let failed = |reason: &dyn fmt::Display| Failure::Transport(format!("{url}: {reason}"));
        let to: Uri = url.parse().map_err(|error| failed(&error))?;
        if to.scheme_str() != Some("http") {
            return Err(failed(
                &"only URLs with `http://` are supported; `HydraCluster` encrypts connections",
            ));
        }
        let headers = self.access.headers().map_err(|error| failed(&error))?;
        let answer = post(&self.client, to, headers, question.encode(), LIMIT).await;
        let (status, body) = answer.map_err(|problem| Failure::Transport(format!("{url} {problem}")))?;
        match status {
            StatusCode::OK => Ok(Some(body)),
            StatusCode::NO_CONTENT => Ok(None),
            StatusCode::CONFLICT => Err(Failure::OtherMember(String::from_utf8_lossy(&body).into_owned())),
            _ => Err(failed(&format!("{status}: {}", String::from_utf8_lossy(&body)))),
        }
    }
}
