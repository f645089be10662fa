//! Asks the owner of a key.

use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use hydracache_runtime::ClusterOwner;

use super::access::{HttpTransportAuth, HttpWireCompatibility};
use super::client::{Failure, PeerClient};
use super::owner_load::OwnerLoadDescriptor;
use super::wire::Question;

/// Asks the owner of a key for its value, at the URL that the owner has announced
/// ([`peer_fetch_base_url`](hydracache_runtime::ClusterCandidate::peer_fetch_base_url)).
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use hydracache_cluster::http::{PeerFetchRouter, PeerFetchRouterStatus};
/// use hydracache::cluster::InMemoryCluster;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() {
/// let router = PeerFetchRouter::new();
/// let outcome = router.fetch_owner_value(InMemoryCluster::new("orders").owner_for_key("order:7")).await;
/// assert_eq!(outcome.status, PeerFetchRouterStatus::NoOwner);
/// assert_eq!(router.diagnostics().attempts, 1);
/// # }
/// ```
#[derive(Debug, Default)]
pub struct PeerFetchRouter {
    client: PeerClient,
    counts: [AtomicU64; 6],
}

/// What became of a question.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum PeerFetchRouterStatus {
    /// The owner has returned a value.
    Hit,
    /// The owner has no value.
    Miss,
    /// The cluster has no member that owns keys.
    NoOwner,
    /// The owner has announced no URL.
    NoEndpoint,
    /// Another process, or another start of the owner, has answered.
    GenerationMismatch,
    /// The owner cannot be reached, or has refused the request.
    TransportError,
}

/// The answer to a question.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PeerFetchOutcome {
    /// What became of the question.
    pub status: PeerFetchRouterStatus,
    /// The value, as [`get_encoded`](hydracache_runtime::HydraCache::get_encoded) returns it.
    pub value: Option<Bytes>,
    /// Why there is no answer.
    pub error: Option<String>,
}

/// How often each status has occurred.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the fields have the names of the statuses")]
pub struct PeerFetchRouterDiagnostics {
    /// All questions.
    pub attempts: u64,
    pub hits: u64,
    pub misses: u64,
    pub without_owner: u64,
    pub without_endpoint: u64,
    pub generation_mismatches: u64,
    pub transport_errors: u64,
}

impl PeerFetchRouter {
    /// A router that has asked nobody yet.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the secret of the members (default: none).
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

    /// Asks the owner for a value of its cache. Failures are part of the result.
    pub async fn fetch_owner_value(&self, owner: ClusterOwner) -> PeerFetchOutcome {
        self.ask(owner, None).await
    }

    /// As [`fetch_owner_value`](Self::fetch_owner_value). If the owner has no value, it loads one.
    pub async fn load_owner_value(&self, owner: ClusterOwner, load: OwnerLoadDescriptor) -> PeerFetchOutcome {
        self.ask(owner, Some(load)).await
    }

    pub(super) async fn ask(
        &self,
        owner: ClusterOwner,
        load: Option<OwnerLoadDescriptor>,
    ) -> PeerFetchOutcome {
        let (status, value, error) = self.answer(owner, load).await;
        self.counts[status as usize].fetch_add(1, Ordering::Relaxed);
        PeerFetchOutcome { status, value, error }
    }

    async fn answer(
        &self,
        owner: ClusterOwner,
        load: Option<OwnerLoadDescriptor>,
    ) -> (PeerFetchRouterStatus, Option<Bytes>, Option<String>) {
        let Some(node) = owner.owner else { return (PeerFetchRouterStatus::NoOwner, None, None) };
        let Some(url) = node.peer_fetch_base_url() else {
            return (PeerFetchRouterStatus::NoEndpoint, None, None);
        };
        let question = Question {
            member: node.node_id().to_owned(),
            generation: Some(node.generation()),
            key: owner.key,
            load,
        };
        match self.client.ask(url, &question).await {
            Ok(Some(value)) => (PeerFetchRouterStatus::Hit, Some(value), None),
            Ok(None) => (PeerFetchRouterStatus::Miss, None, None),
            Err(failure) => {
                let status = match failure {
                    Failure::OtherMember(_) => PeerFetchRouterStatus::GenerationMismatch,
                    Failure::Transport(_) => PeerFetchRouterStatus::TransportError,
                };
                (status, None, Some(failure.to_string()))
            }
        }
    }

    /// The counters of this router.
    pub fn diagnostics(&self) -> PeerFetchRouterDiagnostics {
        let count = |status| self.counts[status as usize].load(Ordering::Relaxed);
        PeerFetchRouterDiagnostics {
            attempts: self.counts.iter().map(|count| count.load(Ordering::Relaxed)).sum(),
            hits: count(PeerFetchRouterStatus::Hit),
            misses: count(PeerFetchRouterStatus::Miss),
            without_owner: count(PeerFetchRouterStatus::NoOwner),
            without_endpoint: count(PeerFetchRouterStatus::NoEndpoint),
            generation_mismatches: count(PeerFetchRouterStatus::GenerationMismatch),
            transport_errors: count(PeerFetchRouterStatus::TransportError),
        }
    }
}
