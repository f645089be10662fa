//! Asks one member over HTTP.

use async_trait::async_trait;
use hydracache_runtime::{
    CacheResult, ClusterPeerFetch, ClusterPeerFetchRequest, ClusterPeerFetchResponse, Error as CacheError,
};

use super::access::{HttpTransportAuth, HttpWireCompatibility};
use super::client::PeerClient;
use super::wire::{FETCH, Question};

/// Asks the member at one URL for values of its cache.
///
/// ```
/// use hydracache_cluster::http::HttpPeerFetch;
///
/// let member = HttpPeerFetch::for_base_url("http://127.0.0.1:3000");
/// assert_eq!(member.endpoint(), "http://127.0.0.1:3000/cluster/peer-fetch");
/// ```
#[derive(Debug, Clone)]
pub struct HttpPeerFetch {
    base_url: String,
    client: PeerClient,
}

impl HttpPeerFetch {
    /// The member whose [service](super::AxumPeerFetchService) is below this URL.
    pub fn for_base_url(url: impl Into<String>) -> Self {
        let base_url = url.into().trim_end_matches('/').to_owned();
        Self { base_url, client: PeerClient::default() }
    }

    /// Sets the secret of the member (default: none).
    #[must_use]
    pub fn with_auth(mut self, auth: HttpTransportAuth) -> Self {
        self.client.access.auth = auth;
        self
    }

    /// Sets which versions of the wire format are accepted.
    #[must_use]
    pub fn with_wire_compatibility(mut self, wire: HttpWireCompatibility) -> Self {
        self.client.access.wire = wire;
        self
    }

    /// The URL that is asked.
    pub fn endpoint(&self) -> String {
        format!("{}{FETCH}", self.base_url)
    }
}

#[async_trait]
impl ClusterPeerFetch for HttpPeerFetch {
    async fn fetch(&self, request: ClusterPeerFetchRequest) -> CacheResult<ClusterPeerFetchResponse> {
        let (member, key) = (request.member().to_owned(), request.key().to_owned());
        let question = Question { member, generation: None, key, load: None };
        let answer = self.client.ask(&self.base_url, &question).await;
        let value = answer.map_err(|failure| {
            CacheError::Backend(format!(
                "the member `{}` did not return the value: {failure}",
                question.member
            ))
        })?;
        Ok(value.map_or(ClusterPeerFetchResponse::Miss, ClusterPeerFetchResponse::Hit))
    }
}
