//! Reading values from the caches of other members.

use std::collections::HashMap;
use std::fmt;

use async_trait::async_trait;
use bytes::Bytes;

use crate::base::error::CacheResult;
use crate::base::sync::PlainMutex;

/// Reads values from the cache of another member, as bytes. It never loads.
///
/// The bytes are those of [`HydraCache::get_encoded`](crate::HydraCache::get_encoded).
#[async_trait]
pub trait ClusterPeerFetch: fmt::Debug + Send + Sync + 'static {
    /// Asks a member for the value of a key.
    ///
    /// # Errors
    ///
    /// [`Backend`](crate::ErrorKind::Backend) if the member cannot be reached.
    async fn fetch(&self, request: ClusterPeerFetchRequest) -> CacheResult<ClusterPeerFetchResponse>;
}

/// A question to a member: do you have this key?
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ClusterPeerFetchRequest {
    member: String,
    key: String,
}

impl ClusterPeerFetchRequest {
    /// Asks the member with this node id for `key`.
    pub fn new(member: impl Into<String>, key: impl Into<String>) -> Self {
        Self { member: member.into(), key: key.into() }
    }

    /// The node id of the member.
    pub fn member(&self) -> &str {
        &self.member
    }

    /// The key.
    pub fn key(&self) -> &str {
        &self.key
    }
}

/// The answer of a member.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClusterPeerFetchResponse {
    /// The value as bytes.
    Hit(Bytes),
    /// The member has no value for this key.
    Miss,
}

impl ClusterPeerFetchResponse {
    /// Whether the member has returned a value.
    pub fn is_hit(&self) -> bool {
        matches!(self, Self::Hit(_))
    }

    /// The value, if there is one.
    pub fn into_value(self) -> Option<Bytes> {
        match self {
            Self::Hit(value) => Some(value),
            Self::Miss => None,
        }
    }
}

/// A [`ClusterPeerFetch`] that knows the values of all members itself, for tests.
///
/// ```
/// # mod hydracache { pub use hydracache_runtime as cluster; }
/// use bytes::Bytes;
/// use hydracache::cluster::{ClusterPeerFetch, ClusterPeerFetchRequest, InMemoryPeerFetch};
///
/// # async fn example() -> hydracache_runtime::CacheResult<()> {
/// let peers = InMemoryPeerFetch::new();
/// peers.put("member-a", "user:42", Bytes::from_static(b"Ada"));
/// let found = peers.fetch(ClusterPeerFetchRequest::new("member-a", "user:42")).await?;
/// assert_eq!(found.into_value().as_deref(), Some(&b"Ada"[..]));
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Default)]
pub struct InMemoryPeerFetch {
    values: PlainMutex<HashMap<ClusterPeerFetchRequest, Bytes>>,
}

impl InMemoryPeerFetch {
    /// Members without values.
    pub fn new() -> Self {
        Self::default()
    }

    /// Gives a member a value.
    pub fn put(&self, member: impl Into<String>, key: impl Into<String>, value: impl Into<Bytes>) {
        self.values.lock().insert(ClusterPeerFetchRequest::new(member, key), value.into());
    }
}

#[async_trait]
impl ClusterPeerFetch for InMemoryPeerFetch {
    async fn fetch(&self, request: ClusterPeerFetchRequest) -> CacheResult<ClusterPeerFetchResponse> {
        let value = self.values.lock().get(&request).cloned();
        Ok(value.map_or(ClusterPeerFetchResponse::Miss, ClusterPeerFetchResponse::Hit))
    }
}
